import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { execute } from '../../../../core/features/coordination/daemon/http/thread/execute.js';
import { DefinedOperations, NOT_HERE } from '../../../../core/features/coordination/protocol/defined.js';
import { ClusterError } from '../../../../core/client/protocol/cluster-error.js';
import { recordedOperation } from '../../../../core/migrations/log-rules/recorded-texts.js';
import { unknownOperation } from '../../../../core/replication/sessions/client-end.js';
import { lastErrorOf } from '../../../../plugins/rgmanager/model/reasons.js';

describe('decisions by recorded texts', () => {
  it('tell which operation a service lacks', async () => {
    const command = {
      kind: 'call',
      service: 'a',
      invocation: { name: 'b', args: [], validated: [], delayMs: 0, known: 0 },
    };
    const call = (error: Error) =>
      execute(command as never, {
        key: { key: 'k', file: 'f', token: 't', retentionMs: 1 },
        call: (_service, operation: unknown) =>
          Promise.reject(operation === DefinedOperations.read ? new ClusterError(NOT_HERE, 'it is a change') : error),
      });
    await rejects(call(new ClusterError('NOT_SUPPORTED', 'service a has no operation "b"')), {
      code: 'NO_SUCH_OPERATION',
    });
    expect(recordedOperation(unknownOperation(40).message)).to.equal(40);
  });

  it("read the words of a service's reason only if a released node has written it", () => {
    const [failed, other] = ['it has failed on n1', 'it broke'];
    expect(lastErrorOf({ reason: other, cause: { reason: other, isFailure: true } })).to.equal(other);
    expect(lastErrorOf({ reason: failed, cause: { reason: failed, isFailure: false } })).to.equal(undefined);
    expect(lastErrorOf({ reason: failed, cause: { reason: other, isFailure: false } })).to.equal(failed);
    expect(lastErrorOf({ reason: other, cause: { reason: failed, isFailure: true } })).to.equal(undefined);
  });
});
