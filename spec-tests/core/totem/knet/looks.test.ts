import { expect } from 'chai';
import { PacketType, writePing } from '../../../../core/totem/knet/packet.js';
import { bringUp, HOSTS, listener, TIMING } from './listener.js';

const OTHERS = Array.from({ length: HOSTS }, (_, i) => i + 2);

describe('knet: when the ring begins', () => {
  it('as soon as all hosts are reached', () => {
    const { clock, take, ring } = listener();
    for (const host of OTHERS) bringUp(take, host);
    clock.advance(1);
    expect(ring.hasBegun).to.equal(true);
  });

  it('after 100 ms if one is not', () => {
    const { clock, take, ring } = listener();
    for (const host of OTHERS.slice(1)) bringUp(take, host);
    clock.advance(99);
    expect(ring.hasBegun).to.equal(false);
    clock.advance(1);
    expect(ring.hasBegun).to.equal(true);
  });
});

describe('knet: looks at links that are well', () => {
  /** A minute in which `hosts` answer all at once: the times between two looks in its second half, and who is reached at its end. */
  function minute(timing: typeof TIMING, hosts = OTHERS) {
    const { node, clock, take } = listener(timing, 1500);
    const links = hosts.map((host) => node.links.hosts.get(host)!.links[0]!);
    const pongs = new Map(links.map((link) => [link, 0]));
    const looks: number[] = [];
    const tick = node.links.tick.bind(node.links);
    node.links.tick = (now, seq) => (looks.push(now), tick(now, seq));
    while (clock.now() < 60_000) {
      for (const link of links) {
        if (pongs.get(link) === link.traffic.sent.ping.packets) continue;
        pongs.set(link, link.traffic.sent.ping.packets);
        const pong = new Uint8Array(26);
        writePing(new DataView(pong.buffer), 0, {
          host: link.host.nodeId,
          link: 0,
          sentAt: clock.now(),
          seq: 0,
          timed: true,
        });
        pong[1] = PacketType.PONG;
        take(pong, link.index);
      }
      clock.advance(1);
    }
    const gaps = looks.flatMap((at, i) => (at > 30_000 ? [at - looks[i - 1]!] : []));
    return { gaps, changes: links.map(({ upCount, isUp }) => [upCount, isUp]) };
  }

  it('are up to 400 ms apart', () => {
    expect(new Set(minute({ ...TIMING, pingIntervalMs: 750, pingTimeoutMs: 1500 }).gaps)).to.deep.equal(new Set([400]));
  });

  it('are 200 ms apart while a host is missing', () => {
    expect(new Set(minute(TIMING, OTHERS.slice(1)).gaps)).to.deep.equal(new Set([200]));
  });

  for (const [pingIntervalMs, pingTimeoutMs] of [
    [100, 250],
    [200, 400],
    [250, 500],
    [412, 825],
    [1000, 1100],
  ] as const) {
    it(`lose no link with a heartbeat of ${pingIntervalMs} ms and a timeout of ${pingTimeoutMs}`, () => {
      expect(minute({ ...TIMING, pingIntervalMs, pingTimeoutMs }).changes).to.deep.equal(OTHERS.map(() => [1, true]));
    });
  }
});
