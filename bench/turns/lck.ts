import { setTimeout as delay } from 'node:timers/promises';
import { AIS_LIMITS } from '../../core/base/ais-limits.js';
import { LockFlags, LockMode, Operations as Lck } from '../../plugins/lck/protocol.js';
import type { Caller } from './caller.js';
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
  type Scenario,
} from './row.js';

const MAX_LOCKS = AIS_LIMITS.lck.max_resource_locks.default;
const LOCKS = 100_000;
const { PR, EX } = LockMode;

const open = (client: Caller, resource: number, name: string, process: string) =>
  client.call(Lck.open, { resource, name: bytes(name), create: true, process });

export const lck: Scenario = {
  name: 'lck',
  service: 'lck',
  plugins: ['chorale/lck'],
  rows() {
    let owner: Caller;
    let all: Caller[];
    const clientOf = (index: number): Caller => all[index % AT_ONCE]!;
    return [
      fill('open, lock; 100,000 locks of one client', async (rig) => {
        [owner, ...all] = (await rig.callers(1 + AT_ONCE)) as [Caller];
        await times(LOCKS, (i) => open(owner, i, `r${i}`, 'owner'));
        await times(LOCKS, (i) => owner.call(Lck.lock, { resource: i, lock: i, mode: EX }));
      }),
      row('lock, unlock, close, purge; 4096 processes on one resource, 300 of them holders', async () => {
        await times(MAX_LOCKS, (i) => open(clientOf(i), i, 'shared', `p${i}`));
        await atOnce((i) => clientOf(i).call(Lck.lock, { resource: i, lock: i, mode: PR, flags: LockFlags.ORPHAN }));
        for (const i of range(MAX_LOCKS).slice(AT_ONCE))
          void ignored(clientOf(i).call(Lck.lock, { resource: i, lock: i, mode: i < 3 * AT_ONCE ? EX : PR }));
        await atOnce((i) => clientOf(i).call(Lck.unlock, { lock: AT_ONCE + i }));
        await atOnce((i) => clientOf(i).call(Lck.close, { resource: i }));
        await atOnce((i) => clientOf(i).call(Lck.purge, { resource: AT_ONCE + i }));
      }),
      row('lock; 300 checks for a deadlock with that client', () =>
        atOnce(async (i) => {
          await open(clientOf(i), LOCKS, `r${i}`, `q${i}`);
          for (const lock of [LOCKS, LOCKS + 1])
            void ignored(clientOf(i).call(Lck.lock, { resource: LOCKS, lock, mode: EX }));
          await clientOf(i).call(Lck.purge, { resource: LOCKS });
        }),
      ),
      row('acknowledge; 300 clients answer a lease', () =>
        atOnce((i) => {
          // It has no reply.
          void ignored(clientOf(i).call(Lck.acknowledge, { clockMs: 1 }));
          return open(clientOf(i), LOCKS + 1, `r${i}`, `q${i}`);
        }),
      ),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('300 clients exit', async () => all.forEach((client) => client.close())),
      row('the holder of 100,000 locks exits, while the ring changes', (rig) =>
        rig.reformDuring(async () => {
          owner.close();
          await delay(500);
        }),
      ),
    ];
  },
};
