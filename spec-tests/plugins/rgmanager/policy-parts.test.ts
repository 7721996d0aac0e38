import { expect } from 'chai';
import type { Logger } from '../../../core/base/logger.js';
import { History, type PastEvent } from '../../../core/sdk/supervision/history.js';
import { deadLinkOf, parseLinks } from '../../../core/sdk/supervision/links.js';

describe('the carrier of a floating address', () => {
  const links = parseLinks(`lo               UNKNOWN        127.0.0.1/8 10.1.2.9/32 ::1/128
eth0             UP             10.1.0.1/16 metric 100 fe80::1/64
eth1.7@eth1      LOWERLAYERDOWN 10.1.2.1/24 2001:db8::1/64 203.0.113.5/32
eth2             DOWN
tun0             UNKNOWN        10.8.0.1 peer 10.8.0.2/32
`);
  for (const [address, link, dead] of [
    ['10.1.3.9', undefined, undefined],
    ['10.1.2.9/24', undefined, 'eth1.7'],
    ['10.1.2.9', 'eth0', undefined],
    ['10.1.3.9', 'eth2', 'eth2'],
    ['203.0.113.5', 'eth0', 'eth1.7'],
    ['2001:DB8:0::A', undefined, 'eth1.7'],
    ['2001:db8:1::a', undefined, undefined],
    ['10.8.0.2', undefined, undefined],
    ['no address', undefined, undefined],
  ] as const)
    it(`${address} on ${link ?? 'any interface'} is ${dead ? `lost on ${dead}` : 'not lost'}`, () => {
      expect(deadLinkOf({ address, link }, links)).to.equal(dead);
    });
});

describe('the history of a manager', () => {
  function open(file: string) {
    const lines: string[] = [];
    const history = new History<PastEvent>({
      nodeId: 1,
      clock: { now: () => 0, timer: () => ({ start() {}, stop() {}, running: true }) },
      log: { log: (_severity, text) => void lines.push(text) } as Logger,
      store: { load: () => Buffer.from(file), save() {} },
      idOf: ({ timeMs }) => `${timeMs}`,
      workloadOf: ({ text }) => text,
      send() {},
    });
    history.load();
    return { history, lines };
  }

  it('keeps the events of a quiet workload beside a crash loop', () => {
    const { history } = open('[{"timeMs":0,"text":"db"}]');
    for (let timeMs = 1; timeMs <= 2000; timeMs++) history.add({ timeMs, text: 'report' });
    history.flush();
    const times = history.events.map(({ timeMs }) => timeMs);
    expect([times.length, times[0], times.at(-1)]).to.deep.equal([500, 0, 2000]);
  });

  it('warns of a damaged file, and goes on', () => {
    for (const file of ['', '[{"timeMs":1', '{}', '[null]', '[{"text":"a"}]']) {
      const { history, lines } = open(file);
      expect([history.events.length, lines.length], file).to.deep.equal([0, 1]);
    }
  });
});
