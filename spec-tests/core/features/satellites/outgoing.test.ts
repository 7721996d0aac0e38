import { expect } from 'chai';
import { Outgoing } from '../../../../core/features/satellites/satellite/outgoing.js';
import { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';

describe('satellites: what is sent to groups', () => {
  it('is not taken for sent because something of the life before has come in the order', () => {
    const outgoing = new Outgoing(new VirtualClock(new Scheduler(), 1));
    outgoing.run = 8;
    outgoing.send(0, [new Uint8Array(10)], false);
    outgoing.cameBack(7, 45);
    let written = 0;
    outgoing.open(0, 1, () => written++);
    expect(written).to.equal(1);
    outgoing.cameBack(8, 1);
    expect(outgoing.isSettled).to.equal(true);
  });

  it('gives room to its senders in turns, whatever the length of their messages', () => {
    const outgoing = new Outgoing(new VirtualClock(new Scheduler(), 1));
    const sent: number[] = [];
    const flood = (bytes: number): void => {
      while (outgoing.send(0, [new Uint8Array(bytes)], false)) sent.push(bytes);
      outgoing.whenRoom(() => flood(bytes));
    };
    for (const bytes of [10, 20, 1_000_000]) flood(bytes);
    sent.length = 0;
    for (const number of [1, 2, 3]) outgoing.cameBack(0, number);
    expect(sent).to.deep.equal([10, 20, 1_000_000]);
  });
});
