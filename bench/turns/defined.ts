import { fileURLToPath } from 'node:url';
import type { SessionClient } from '../../core/client/session/session-client.js';
import {
  DefinedOperations as Defined,
  hashOf,
  invocationOf,
} from '../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../core/features/coordination/protocol/idempotency.js';
import { MAX_STEPS } from '../../core/features/coordination/protocol/map.js';
import { decodeValue, encodeValue } from '../../core/features/coordination/protocol/values.js';
import { call, useAllKeys } from './coordination.js';
import { DUMP, MEMBERSHIP, STATUS, atOnce, fill, row, times, until, type Scenario } from './row.js';

const invocation = (name: string, ...args: unknown[]) => ({ name, args: args.map((one) => encodeValue(one)) });

export const defined: Scenario = {
  name: 'defined',
  service: 'defined',
  plugins: [fileURLToPath(new URL('./inventory-service.js', import.meta.url))],
  rows() {
    let one: SessionClient;
    const count = invocation('count', 'k1');
    return [
      fill('change; 88,000 keys, which leaves room for the timers', async (rig) => {
        [one] = (await rig.sessions(1, 'inventory')) as [SessionClient];
        await times(88, (i) => call(one, Defined.change, invocation('fill', `k${i}/`, MAX_STEPS)));
      }),
      row('read; 300 over 11,000 keys', () => atOnce(() => call(one, Defined.read, count))),
      row('wait; 300 watches over 11,000 keys', async () => {
        const known = hashOf(await call(one, Defined.read, count));
        const watches = atOnce(() => call(one, Defined.wait, { ...count, known }));
        await call(one, Defined.read, count);
        await Promise.all([watches, call(one, Defined.change, invocation('fill', 'k1x', 1))]);
      }),
      row('failedTimers, repairTimer; 300 of each, while none has failed', () =>
        atOnce(async (i) => {
          await call(one, Defined.failedTimers, { after: '' });
          await call(one, Defined.repairTimer, { key: `k${i}`, drops: true });
        }),
      ),
      row('inspect; 300 pages of keys', () =>
        atOnce((i) =>
          call(one, Defined.inspect, { prefix: '', after: `k${i % 88}`, limit: 0, timers: false, omitsValues: false }),
        ),
      ),
      row('progress; 300 queries', () => atOnce(() => call(one, Defined.progress, {}))),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('10,000 timers expire', async () => {
        await times(10, (i) => call(one, Defined.change, invocation('expireLater', `k${i}/`, MAX_STEPS)));
        await until(async () => decodeValue(await call(one, Defined.read, invocation('count', 'k9/'))) === 0);
      }),
      row('keyed.change; 100,000 idempotency keys come and expire', () =>
        useAllKeys((idempotency) =>
          one.call(KeyedOperations.change, { ...invocationOf('fill', ['', 0]), idempotency }),
        ),
      ),
    ];
  },
};
