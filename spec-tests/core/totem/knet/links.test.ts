import { expect } from 'chai';
import { routeTo, type LinkMode } from '../../../../core/totem/knet/link-choice.js';
import { LinkHealth } from '../../../../core/totem/knet/link-health.js';
import { PacketType } from '../../../../core/totem/knet/packet.js';
import type { LinkChange } from '../../../../core/totem/knet/status.js';
import { bringUp, listener } from './listener.js';

/** Corosync's for a token timeout of 1650 ms. */
const TIMING = { pingIntervalMs: 412, pingTimeoutMs: 825, pongCount: 2, precision: 2048 };
const TICK_MS = 200;
const LATENCY_MS = 1;

/** Runs until the link changes; the milliseconds that it took. `answers`: the other host's network works. */
function changes(link: LinkHealth, from: number, answers: boolean): number {
  for (let now = from; now < from + 60_000; now += TICK_MS) {
    if (link.tick(now)) return now - from;
    if (link.pingIsDue(now) && answers && link.pong(now + LATENCY_MS, now)) return now - from;
  }
  return Infinity;
}

describe('knet: a frame for one node', () => {
  it('is unchanged after the flush, so that a resent token has the same digest in a recording and its replay', () => {
    const { node, frames } = listener();
    const frame = frames.allocate(64);
    const bytes = frames.bytes.subarray(frames.offsetOf(frame), frames.offsetOf(frame) + 64).fill(7);
    for (const nodeId of [2, 3]) node.unicast(frame, 64, nodeId);
    node.flush();
    expect([...bytes]).to.deep.equal(Array(64).fill(7));
  });
});

describe('knet: the state of a link', () => {
  it('is up with the third answer, as soon as that can be there', () => {
    expect(changes(new LinkHealth(TIMING), 0, true)).to.equal(2 * TICK_MS);
  });

  it('is down a second after the last answer once it has been up for a while', () => {
    const link = new LinkHealth(TIMING);
    changes(link, 0, true);
    expect(changes(link, 2000, true)).to.equal(Infinity);
    // The last answer is up to 600 ms old by then.
    expect(changes(link, 62_000, false)).to.be.within(300, 1200);
    expect(link.isUp).to.equal(false);
    expect(changes(link, 70_000, true)).to.equal(2 * TICK_MS);
  });

  it('rests after an answer, and then has as many attempts as without a rest', () => {
    const pingsUntilDown = (restMs: number): number[] => {
      const link = new LinkHealth({ ...TIMING, pingIntervalMs: 400, pingTimeoutMs: 1500, restMs });
      changes(link, 0, true);
      changes(link, 2000, true);
      link.pingIsDue(70_000);
      link.pong(70_000 + LATENCY_MS, 70_000);
      const pings: number[] = [];
      for (let ms = TICK_MS; !link.tick(70_000 + ms); ms += TICK_MS) if (link.pingIsDue(70_000 + ms)) pings.push(ms);
      return pings;
    };
    expect([0, 2000].map(pingsUntilDown)).to.deep.equal([
      [400, 800, 1200],
      [2400, 2800, 3200],
    ]);
  });

  it('stays up after a pause of this node, unless the next PING has no answer', () => {
    const link = new LinkHealth(TIMING);
    changes(link, 0, true);
    expect(changes(link, 100_000, true)).to.equal(Infinity);
    expect(changes(link, 200_000, false)).to.equal(TICK_MS);
  });

  it('is given up slowly when it has just come up', () => {
    const link = new LinkHealth(TIMING);
    const upAt = changes(link, 0, true);
    expect(changes(link, upAt + TICK_MS, false)).to.be.within(3000, 6000);
  });

  it('is down at the next tick when the network says that nobody is there', () => {
    const link = new LinkHealth(TIMING);
    const upAt = changes(link, 0, true);
    link.refused();
    expect(link.tick(upAt + TICK_MS)).to.equal(true);
  });

  it('is pinged at every tick just after it has failed, and later at the configured interval', () => {
    const link = new LinkHealth(TIMING);
    const upAt = changes(link, 0, true);
    link.refused();
    const pings: number[] = [];
    for (let now = upAt + TICK_MS; now < 20_000; now += TICK_MS) {
      link.tick(now);
      if (link.pingIsDue(now)) pings.push(now);
    }
    expect(pings[20]! - pings[0]!).to.equal(20 * TICK_MS);
    expect(pings.at(-1)! - pings.at(-2)!).to.equal(3 * TICK_MS);
  });

  it('is not brought up by answers that come too late, or have a time that cannot be', () => {
    const link = new LinkHealth(TIMING);
    for (const sentAt of [NaN, -Infinity, Infinity, 5000, 0]) {
      for (let i = 0; i < 5; i++) expect(link.pong(2000, sentAt)).to.equal(false);
    }
    expect(link.latency.samples).to.equal(0);
  });
});

describe('knet: a host that has just started', () => {
  /** A node that has asked host 2 in vain, and would not ask again for 350 ms. */
  function waiting() {
    const { node, clock, take } = listener();
    clock.advance(50);
    const pings = (): number => node.links.hosts.get(2)!.links[0]!.traffic.sent.ping.packets;
    const pingsUpon = (type: number): number => {
      const before = pings();
      const packet = new Uint8Array(26);
      packet.set([1, type, 0, 2]);
      take(packet, 0);
      clock.advance(1);
      return pings() - before;
    };
    return pingsUpon;
  }

  it('is asked as soon as it asks, but not each time', () => {
    const pingsUpon = waiting();
    expect([pingsUpon(PacketType.PING), pingsUpon(PacketType.PING)]).to.deep.equal([1, 0]);
  });

  it('is asked again as soon as it has answered for the first time', () => {
    expect(waiting()(PacketType.PONG)).to.equal(1);
  });
});

describe('knet: who follows the links', () => {
  it('is told when a host is reached, and when it no longer is', () => {
    const { node, clock, take } = listener();
    const changes: LinkChange[] = [];
    node.links.onChange((change) => changes.push(change));
    bringUp(take, 3);
    expect(changes).to.deep.equal([{ nodeId: 3, link: 0, isUp: true }]);
    for (let i = 0; i < 100; i++) clock.advance(100);
    expect(changes.slice(1)).to.deep.equal([{ nodeId: 3, link: 0, isUp: false }]);
  });
});

describe('knet: which links a message takes', () => {
  const links = [
    { link: 0, priority: 1, isUp: true, isSuspect: false },
    { link: 1, priority: 5, isUp: true, isSuspect: false },
    { link: 2, priority: 5, isUp: true, isSuspect: false },
    { link: 3, priority: 9, isUp: false, isSuspect: false },
  ];
  const taken = (mode: LinkMode, from = links): number[] => routeTo(mode, from).map(({ link }) => link);

  it('passive: the one with the highest priority, of equals the first', () =>
    expect(taken('passive')).to.deep.equal([1]));
  it('active and rr: those that are up', () => {
    expect(taken('active')).to.deep.equal([0, 1, 2]);
    expect(taken('rr')).to.deep.equal([0, 1, 2]);
  });
  it('one whose answer is late is spared while there is another', () => {
    const doubtful = links.map((one) => ({ ...one, isSuspect: one.link === 1 }));
    expect(taken('passive', doubtful)).to.deep.equal([2]);
    expect(taken('passive', doubtful.slice(1, 2))).to.deep.equal([1]);
  });
  it('none is up: the host cannot be reached', () => expect(taken('active', links.slice(3))).to.deep.equal([]));
});
