import { expect } from 'chai';
import { FloodPauses } from '../../../../../core/daemon/ipc/flood-pauses.js';

/** A daemon beside a client that sends so many requests whenever it has a processor. */
class Machine {
  isBusy = true;
  /** Requests that are there at each look. */
  unread = 1;
  /** The length of the last pause. */
  pauseMs = 0;
  private paused = 0;
  readonly sender = { unread: 0, waitsForRing: false };
  private readonly pauses: FloodPauses;

  constructor(public sends: number) {
    const yieldFor = (ms: number): void => {
      this.pauseMs = ms;
      this.paused++;
      this.sender.unread += this.sends;
    };
    this.pauses = new FloodPauses({ areAllBusy: () => this.isBusy, yieldFor });
  }

  pausesIn(looks: number): number {
    this.paused = 0;
    for (let i = 0; i < looks; i++) {
      this.sender.unread = this.unread;
      this.pauses.pauseIfWorthIt([this.sender]);
    }
    return this.paused;
  }
}

describe('pauses of a daemon with real-time priority (core/totem/performance.md)', () => {
  it('let the requests of a flood gather, and end with it', () => {
    const machine = new Machine(100);
    expect(machine.pausesIn(1000)).to.be.above(700);
    machine.sends = 0;
    expect(machine.pausesIn(1000)).to.be.below(25);
  });

  it('stop while the ring is full, and go on afterwards only if requests have waited behind it', () => {
    for (const unread of [0, 1]) {
      const machine = new Machine(100);
      machine.unread = unread;
      machine.sender.waitsForRing = true;
      expect(machine.pausesIn(1000)).to.equal(0);
      machine.sender.waitsForRing = false;
      expect(machine.pausesIn(10)).to.equal(10 * unread);
    }
  });

  it('hardly ever delay a program that waits for its answers, and begin when it floods', () => {
    const machine = new Machine(1);
    // With three wake-ups for each call, that is one call in a thousand.
    expect(machine.pausesIn(100_000)).to.be.below(33);
    machine.sends = 100;
    expect(machine.pausesIn(20_000)).to.be.above(15_000);
  });

  it('begin soon when a client that has waited for answers sends several requests at once', () => {
    const machine = new Machine(1);
    machine.pausesIn(100_000);
    [machine.unread, machine.sends] = [2, 100];
    expect(machine.pausesIn(1000)).to.be.above(700);
  });

  it('resume soon in a flood that has paused, however long its client had waited for answers before', () => {
    const machine = new Machine(1);
    machine.pausesIn(100_000);
    machine.sends = 100;
    machine.pausesIn(5000);
    machine.sends = 0;
    machine.pausesIn(20);
    machine.sends = 100;
    expect(machine.pausesIn(1000)).to.be.above(700);
  });

  it('delay a token once, by 0.6 ms during a flood and by 0.2 ms as a trial', () => {
    for (const sends of [2, 50, 100]) {
      const machine = new Machine(sends);
      machine.pausesIn(1000);
      expect([machine.pausesIn(1), machine.pauseMs], `${sends} requests per pause`).to.deep.equal([1, 0.6]);
    }
    const waiting = new Machine(1);
    waiting.pausesIn(1000);
    expect(waiting.pauseMs).to.equal(0.2);
  });

  it('also serve a client that floods with a few lists of messages', () => {
    expect(new Machine(2).pausesIn(10_000)).to.be.above(9000);
  });

  it('begin at once when a client that was ahead of the ring has nothing more to read', () => {
    const machine = new Machine(0);
    machine.unread = Infinity;
    expect(machine.pausesIn(1)).to.equal(0);
    machine.unread = 0;
    expect(machine.pausesIn(100)).to.equal(8);
  });

  it('are not made while a processor is free', () => {
    const machine = new Machine(100);
    machine.isBusy = false;
    expect(machine.pausesIn(10_000)).to.equal(0);
  });

  it('are not made while the daemon is behind', () => {
    const machine = new Machine(100);
    machine.unread = 200;
    expect(machine.pausesIn(10_000)).to.equal(0);
  });
});
