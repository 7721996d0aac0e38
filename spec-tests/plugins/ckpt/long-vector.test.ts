import { expect } from 'chai';
import { attempt } from '../../../core/base/errors.js';
import { finishSteps } from '../../../core/base/turns.js';
import { viewInSteps } from '../../../plugins/ckpt/long-vector.js';
import { WriteRequest } from '../../../plugins/ckpt/messages.proto.js';

describe('CKPT: a long vector', () => {
  const elements = Array.from({ length: 600 }, (_, offset) => ({
    id: Uint8Array.of(1),
    offset,
    data: new Uint8Array(offset % 200),
  }));
  const body = WriteRequest.encode({ handle: 300, elements });

  it('is read in steps, with the result of a node that reads it at once', () => {
    expect([...viewInSteps(WriteRequest, body)]).to.have.length(3);
    const others = [
      WriteRequest.encode({ handle: 0, elements }),
      Uint8Array.from([...body, 8, 0]),
      body.subarray(0, -1),
      body.subarray(0, 2),
      body.subarray(0, 4),
    ];
    for (const one of [body, ...others])
      expect(finishSteps(viewInSteps(WriteRequest, one))).to.deep.equal(attempt(() => WriteRequest.view!(one)));
  });
});
