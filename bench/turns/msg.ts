import { AIS_LIMITS } from '../../core/base/ais-limits.js';
import { Content } from '../../plugins/msg/messages.proto.js';
import { GroupPolicy, MAX_MESSAGE_BYTES, Operations as Msg, OpenFlags } from '../../plugins/msg/protocol.js';
import { filled, type Caller } from './caller.js';
import {
  AT_ONCE,
  DUMP,
  MEMBERSHIP,
  STATUS,
  atOnce,
  bytes,
  fill,
  ignored,
  range,
  row,
  times,
  until,
  type Scenario,
} from './row.js';

const MAX_QUEUES = AIS_LIMITS.msg.max_queues.default;
const MAX_MEMBERS = AIS_LIMITS.msg.max_group_queues.default;
/** A full queue of 1,048,576 takes minutes to fill and to transfer. */
const MESSAGES = Number(process.env['CHORALE_TURNS_MESSAGES'] ?? 65_536);
const GROUPS = 1024;
const FULL_GROUPS = 32;
const queue = (index: number): Uint8Array => bytes(`q${index}`);
const group = (index: number): Uint8Array => bytes(`g${index}`);

export const msg: Scenario = {
  name: 'msg',
  service: 'msg',
  plugins: ['chorale/msg'],
  rows() {
    let one: Caller;
    let all: Caller[];
    const content = filled(Content, { data: new Uint8Array(8) });
    const large = filled(Content, { data: new Uint8Array(MAX_MESSAGE_BYTES) });
    const member = (i: number) => ({ name: group(Math.floor(i / MAX_MEMBERS)), queue: queue(2 + (i % MAX_MEMBERS)) });
    return [
      fill(`open, groupCreate, groupInsert, send; 4096 queues, 1024 groups, ${MESSAGES} messages`, async (rig) => {
        [one, ...all] = (await rig.callers(1 + AT_ONCE)) as [Caller];
        await times(MAX_QUEUES, (i) => {
          const create = { flags: Number(i === 0), size: [i < 2 ? 2 ** 28 : 4096, 0, 0, 0], retention: 0n };
          return one.call(Msg.open, { queue: i, name: queue(i), create });
        });
        await times(GROUPS, (i) => one.call(Msg.groupCreate, { name: group(i), policy: GroupPolicy.BROADCAST }));
        await times(FULL_GROUPS * MAX_MEMBERS, (i) => one.call(Msg.groupInsert, member(i)));
        await times(MESSAGES, () => one.call(Msg.send, { destination: queue(0), content }).then(() => undefined));
      }),
      row('take; a reader of the long queue exits with 1024 unconfirmed messages', async (rig) => {
        const [reader] = (await rig.callers(1)) as [Caller];
        await one.call(Msg.close);
        await reader.call(Msg.open, { name: queue(0) });
        await times(1024, () => reader.call(Msg.take, { confirms: true }));
        reader.close();
        await until(async () => (await ignored(one.call(Msg.open, { name: queue(0) }))) !== undefined);
      }),
      row('take, giveBack; 1024 unconfirmed messages', async () => {
        const taken = await times(1024, () => one.call(Msg.take, { confirms: true }));
        await atOnce((i) => one.call(Msg.giveBack, { message: taken[i]!.message! }));
      }),
      row('wait, deliver, got, sendReceive, reply; 300 of 512 KiB', () =>
        atOnce(async (i) => {
          const answer = all[i]!.call(Msg.sendReceive, { destination: queue(1), content: large });
          const { taken = await one.call(Msg.take, { queue: 1 }) } = await one.call(Msg.wait, {
            queue: 1,
            wait: i,
            takes: true,
          });
          void ignored(one.call(Msg.got, { queue: 1, read: taken.message! }));
          await Promise.all([one.call(Msg.reply, { senderId: taken.message!.senderId, content }), answer]);
        }),
      ),
      row('unwait, giveUp, status, retentionSet; 300 of each', () =>
        atOnce(async (i) => {
          await Promise.all([one.call(Msg.wait, { queue: 1, wait: i }), one.call(Msg.unwait, { queue: 1, wait: i })]);
          void ignored(all[i]!.call(Msg.sendReceive, { destination: queue(2), content }));
          await all[i]!.call(Msg.giveUp);
          await all[i]!.call(Msg.status, { name: queue(0) });
          await one.call(Msg.retentionSet, { queue: 2000 + i, retention: 1_000_000n });
        }),
      ),
      row('track, groupRemove, trackStop; 300 trackers of a full group', async () => {
        await atOnce((i) => all[i]!.call(Msg.track, { name: group(1), changes: true }));
        await Promise.all(range(3).map((i) => one.call(Msg.groupRemove, member(MAX_MEMBERS + i))));
        await atOnce((i) => all[i]!.call(Msg.trackStop, { name: group(1) }));
        await atOnce((i) => one.call(Msg.groupRemove, member(2 * MAX_MEMBERS + i)));
      }),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('send; 300 broadcasts to 1024 queues', () =>
        atOnce((i) => all[i]!.call(Msg.send, { destination: group(0), content })),
      ),
      row('close, unlink, groupDelete; 300 of each, and a full queue is emptied', async () => {
        await atOnce((i) => one.call(Msg.close, { queue: i }));
        await one.call(Msg.open, { name: queue(0), flags: OpenFlags.EMPTY });
        await atOnce((i) => one.call(Msg.unlink, { name: queue(AT_ONCE + i) }));
        await atOnce((i) => one.call(Msg.groupDelete, { name: group(FULL_GROUPS / 2 + i) }));
      }),
      row('closedNow; all clients exit', async () => [one, ...all].forEach((client) => client.close())),
    ];
  },
};
