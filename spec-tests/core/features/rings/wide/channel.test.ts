import { expect } from 'chai';
import { concat } from '../../../../../core/base/bytes.js';
import { Channel } from '../../../../../core/features/rings/wide/channel.js';
import { PIECE_BYTES, RING_WINDOW_BYTES } from '../../../../../core/features/rings/wide/limits.js';

/** The pieces that a channel with endless messages has queued at each token visit, on a ring that carries `perVisit` of them. */
function queuedAtVisits(perVisit: readonly number[]): number[] {
  const queue: Uint8Array[] = [];
  const listeners: (() => void)[] = [];
  const channel = new Channel({
    nodeId: 1,
    windowBytes: () => RING_WINDOW_BYTES,
    multicast: (piece) => queue.push(concat(piece)),
    afterOthers: (listener) => listeners.push(listener),
    pull: () => ({ kind: 0, parts: [new Uint8Array(PIECE_BYTES)] }),
    receive: () => undefined,
  });
  channel.pump();
  return perVisit.map((pieces) => {
    const queued = queue.length;
    for (const piece of queue.splice(0, pieces)) channel.delivered(piece, 1);
    for (const listener of listeners.splice(0)) listener();
    return queued;
  });
}

describe("wide groups: a node's window on its ring", () => {
  it('grows to 512 KiB while one token visit carries it', () => {
    expect(queuedAtVisits([99, 99, 99, 99, 99])).to.deep.equal([2, 4, 8, 16, 16]);
  });

  it('stays at 64 KiB on a ring that carries less, and shrinks when a ring slows down', () => {
    expect(queuedAtVisits([1, 1, 1, 1, 1])).to.deep.equal([2, 1, 2, 1, 2]);
    expect(queuedAtVisits([99, 99, 4, 4, 4])).to.deep.equal([2, 4, 8, 4, 4]);
  });
});
