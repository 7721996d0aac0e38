import { setTimeout as delay } from 'node:timers/promises';
import { AIS_LIMITS, OVERHEAD_BYTES } from '../../core/base/ais-limits.js';
import { FilterType, Limits, Operations as Evt } from '../../plugins/evt/protocol.js';
import type { Caller } from './caller.js';
import { AT_ONCE, DUMP, MEMBERSHIP, STATUS, atOnce, bytes, fill, range, row, times, type Scenario } from './row.js';

const MAX_CHANNELS = AIS_LIMITS.evt.max_channels.default;
const MAX_RETAINED = AIS_LIMITS.evt.max_channel_overhead.default / OVERHEAD_BYTES.event;
const HOUR_NS = 3600n * 10n ** 9n;
const open = (client: Caller, channel: number) =>
  client.call(Evt.open, { channel, name: bytes(`c${channel}`), flags: 7 });

export const evt: Scenario = {
  name: 'evt',
  service: 'evt',
  plugins: ['chorale/evt'],
  rows() {
    let one: Caller;
    let all: Caller[];
    let oldest: { id: bigint };
    let events: { id: bigint }[];
    const retain = (channel: number, retention: () => bigint, count = 10_000) =>
      times(count, (i) =>
        one.call(Evt.retain, {
          channel,
          retention: retention(),
          patterns: [bytes(`d${i % AT_ONCE}`)],
          data: new Uint8Array(100),
        }),
      );
    return [
      fill('open, retain; 4096 channels, one with 131,072 events and 3 with 10,000', async (rig) => {
        [one, ...all] = (await rig.callers(1 + AT_ONCE)) as [Caller];
        await times(MAX_CHANNELS, (i) => open(one, i));
        oldest = (await retain(3, () => HOUR_NS, MAX_RETAINED))[0]!;
        for (const channel of [2, 1, 0]) events = await retain(channel, () => HOUR_NS);
      }),
      row('subscribe, taken, unsubscribe; 300 filters of one handle', async () => {
        await atOnce((i) =>
          one.call(Evt.subscribe, { subscription: i, filters: [{ type: FilterType.EXACT, pattern: bytes(`d${i}`) }] }),
        );
        const priorities = [{ priority: 0, events: 128, bytes: 2 ** 20 }];
        await atOnce((i) => one.call(Evt.taken, { priorities, undelivered: [{ channel: 0, event: events[i]!.id }] }));
        await atOnce((i) => one.call(Evt.unsubscribe, { subscription: i }));
      }),
      row('subscribe; 300 clients, of which 30 get all 10,000 events', () =>
        atOnce(async (i) => {
          await open(all[i]!, 0);
          await all[i]!.call(Evt.subscribe, {
            filters: i < 30 ? [] : [{ type: FilterType.EXACT, pattern: bytes('d0') }],
          });
        }),
      ),
      row('subscribe, unsubscribe; the full channel', async () => {
        await one.call(Evt.subscribe, { channel: 3, subscription: 1000 });
        await one.call(Evt.unsubscribe, { subscription: 1000 });
      }),
      row('subscribe; 300 more, while the ring changes', (rig) =>
        rig.reformDuring(() =>
          atOnce((i) =>
            one.call(Evt.subscribe, {
              channel: 1,
              subscription: AT_ONCE + i,
              filters: [{ type: FilterType.EXACT, pattern: bytes('none') }],
            }),
          ),
        ),
      ),
      row('publish; the largest events and filters, to 300 clients', async () => {
        const patterns = range(Limits.PATTERNS).map(() => new Uint8Array(Limits.PATTERN));
        const filters = patterns.map((pattern) => ({ type: FilterType.EXACT, pattern }));
        await atOnce((i) => open(all[i]!, 4));
        await atOnce((i) => all[i]!.call(Evt.subscribe, { channel: 4, subscription: 1, filters }));
        await one.call(Evt.publish, { channel: 4, priority: 1, patterns, data: new Uint8Array(Limits.DATA) });
        await atOnce(() =>
          one.call(Evt.publish, { patterns: [bytes('d0')], priority: 2, data: new Uint8Array(Limits.DATA) }),
        );
      }),
      row('clear; 300 events', () => atOnce((i) => one.call(Evt.clear, { event: events[i]!.id }))),
      row('10,000 events expire together', async () => {
        await retain(5, () => 10n ** 9n);
        await delay(1000);
      }),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('a node merges, after the other has replaced an event of the full channel', async (rig) => {
        await one.call(Evt.subscribe, { channel: 3, subscription: 1000 });
        await rig.start(2);
        await rig.splitAndMerge(async () => {
          await one.call(Evt.clear, { channel: 3, event: oldest.id });
          await retain(3, () => HOUR_NS, 1);
        });
        await one.call(Evt.unsubscribe, { subscription: 1000 });
        await rig.keepLongestTurn();
        await rig.stop(2);
      }),
      row('unlink, close; all channels with their events', async () => {
        await times(MAX_CHANNELS, (i) => one.call(Evt.unlink, { name: bytes(`c${i}`) }));
        await atOnce((i) => one.call(Evt.close, { channel: 3 + i }));
      }),
      row('all clients exit', async () => [one, ...all].forEach((client) => client.close())),
    ];
  },
};
