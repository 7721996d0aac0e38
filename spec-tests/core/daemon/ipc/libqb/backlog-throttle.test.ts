import { expect } from 'chai';
import { BacklogThrottle } from '../../../../../core/host/queues/backlog-throttle.js';

const KIB = 1024;
const MIB = 1024 * KIB;

describe('the throttle of a client with a backlog (docs/reference/node/slow-readers.md)', () => {
  let throttle: BacklogThrottle;
  let isNearLimit: boolean;
  beforeEach(() => {
    throttle = new BacklogThrottle(2048 * MIB);
    isNearLimit = false;
  });

  /** Sends until the throttle closes, at most 1 MiB. Returns the KiB sent. */
  function flood(): number {
    let sent = 0;
    for (; !throttle.isClosed && sent < 1024; sent++) throttle.requested(KIB);
    return sent;
  }

  function fallBehindWhileReading(): void {
    throttle.flushed(MIB, KIB, isNearLimit, 0);
    throttle.queued(MIB, isNearLimit);
    expect(flood()).to.equal(129);
  }

  it('lets a client that does not read send freely until it is near its limit, and then slowly', () => {
    throttle.flushed(1200 * MIB, 0, isNearLimit, 0);
    throttle.queued(1200 * MIB, isNearLimit);
    expect(flood()).to.equal(1024);
    isNearLimit = true;
    throttle.queued(1300 * MIB, isNearLimit);
    expect(flood()).to.equal(129);
    throttle.flushed(1300 * MIB, 0, isNearLimit, 99);
    expect(flood()).to.equal(0);
    throttle.flushed(1300 * MIB, 0, isNearLimit, 100);
    expect(flood()).to.equal(128);
  });

  it('closes early for a client that reads more slowly than it sends, and opens when it has caught up', () => {
    fallBehindWhileReading();
    throttle.flushed(0, MIB, isNearLimit, 1);
    throttle.queued(MIB, isNearLimit);
    expect(flood()).to.equal(1024);
  });

  it('pauses a client that does not catch up only once, for 250 ms', () => {
    fallBehindWhileReading();
    throttle.requested(MIB);
    for (let now = 0; now < 1000; now += 10) {
      throttle.flushed(MIB, KIB, isNearLimit, now);
      throttle.queued(MIB, isNearLimit);
      expect(flood()).to.equal(now < 250 ? 0 : 1024);
    }
  });

  it('lets a client near its limit send in proportion to what it reads', () => {
    isNearLimit = true;
    fallBehindWhileReading();
    for (let now = 1; now < 1000; now++) {
      throttle.flushed(MIB, 320 * KIB, isNearLimit, now);
      expect(flood()).to.equal(10);
    }
  });

  it('opens for a client that stops reading while it retries a send', () => {
    fallBehindWhileReading();
    throttle.flushed(MIB, 0, isNearLimit, 100);
    throttle.queued(2 * MIB, isNearLimit);
    expect(flood()).to.equal(1024);
  });
});
