import { expect } from 'chai';
import { BacklogThrottle } from '../../../core/host/queues/backlog-throttle.js';

const KIB = 1024;
const MIB = 1024 * KIB;

describe('the throttle of a client with a backlog (docs/operating/tuning.md)', () => {
  let throttle: BacklogThrottle;
  beforeEach(() => (throttle = new BacklogThrottle(64 * MIB)));

  /** Sends until the throttle closes, at most 1 MiB. Returns the KiB sent. */
  function flood(): number {
    let sent = 0;
    for (; !throttle.isClosed && sent < 1024; sent++) throttle.requested(KIB);
    return sent;
  }

  function fallBehindWhileReading(): void {
    throttle.flushed(MIB, KIB, 0);
    throttle.queued(MIB);
    expect(flood()).to.equal(129);
  }

  it('lets a client that does not read send freely up to a quarter of its limit, and slowly beyond', () => {
    throttle.flushed(15 * MIB, 0, 0);
    throttle.queued(15 * MIB);
    expect(flood()).to.equal(1024);
    throttle.queued(17 * MIB);
    expect(flood()).to.equal(129);
    throttle.flushed(17 * MIB, 0, 99);
    expect(flood()).to.equal(0);
    throttle.flushed(17 * MIB, 0, 100);
    expect(flood()).to.equal(128);
  });

  it('closes early for a client that reads more slowly than it sends, and opens when it has caught up', () => {
    fallBehindWhileReading();
    throttle.flushed(0, MIB, 1);
    throttle.queued(MIB);
    expect(flood()).to.equal(1024);
  });

  it("lets a client that stays behind another member's flood send in proportion to what it reads", () => {
    fallBehindWhileReading();
    for (let now = 1; now < 1000; now++) {
      throttle.flushed(MIB, 320 * KIB, now);
      expect(flood()).to.equal(10);
    }
  });

  it('opens for a client that stops reading while it retries a send', () => {
    fallBehindWhileReading();
    throttle.flushed(MIB, 0, 100);
    throttle.queued(2 * MIB);
    expect(flood()).to.equal(1024);
  });
});
