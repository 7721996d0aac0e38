import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { SessionClient } from '../../core/client/session/session-client.js';
import { openVotequorum } from '../../core/services/votequorum/client/index.js';
import { Entry, Stored } from '../../core/migrations/files/cluster-map.proto.js';
import { MAX_CMAP_BYTES, MAX_CMAP_KEYS, MapOperations as Keys } from '../../core/features/coordination/protocol/map.js';
import { ValueType } from '../../core/services/cmap/protocol.js';
import type { Caller } from './caller.js';
import { call, writeAll } from './coordination.js';
import { Operations as Faulty } from './faulty-service.js';
import { fill, ignored, range, row, succeeds, times, until, type Scenario } from './row.js';

/** An operator's remedies for a durable service. */
export const recovery: Scenario = {
  name: 'recovery',
  service: 'control',
  plugins: [fileURLToPath(new URL('./faulty-service.js', import.meta.url))],
  rows: () => [
    row('SKIP; a failed entry after 100,000 others', async (rig) => {
      const [one] = (await rig.callers(1, 'faulty')) as [Caller];
      await until(() => succeeds(one.call(Faulty.append, 0)));
      await times(100_000, (i) => one.call(Faulty.append, i));
      await ignored(one.call(Faulty.fail));
      const control = await rig.control();
      const { failure } = (await control.status()).services.find(({ service }) => service === 'faulty')!;
      const [, revision] = /revision (\d+)/.exec(failure!)!;
      await control.skip('faulty', Number(revision));
    }),
    fill('two nodes get 100,000 keys', async (rig) => {
      await rig.start(2);
      await writeAll((await rig.sessions(1))[0]!);
    }),
    row("REPAIR; a node takes the other's keys", async (rig) =>
      (await rig.control(2)).repair('coordination', { from: 1 }),
    ),
    row('ACKNOWLEDGE, ACCEPT_LOSS; quorum is forced on the node with the minority of votes', async (rig) => {
      await rig.stop(1);
      const [quorum] = await rig.open(() => openVotequorum(rig.optionsOf(2)), 1);
      await quorum!.setExpectedVotes(1);
      const control = await rig.control(2);
      await until(() => succeeds(control.acknowledge('1')));
      await until(() => succeeds(control.acceptLoss('coordination')));
    }),
  ],
};

const sharedKey = (i: number): string => `cluster.k${i}`;

/** The file in which earlier releases kept the shared keys of cmap, at both of its limits. */
function storedKeys(): Uint8Array {
  const value = new Uint8Array(Math.floor(MAX_CMAP_BYTES / MAX_CMAP_KEYS) - sharedKey(MAX_CMAP_KEYS).length);
  const entries = range(MAX_CMAP_KEYS).map((i) => Entry.encode({ key: sharedKey(i), type: ValueType.BINARY, value }));
  return Stored.encode({ version: { ring: 1000, revision: MAX_CMAP_KEYS, history: 1 }, entries, whole: true });
}

export const upgrade: Scenario = {
  name: 'upgrade',
  service: 'map',
  rows: () => [
    row('import; a node joins with 5000 shared keys of an earlier release, 4 MiB in all', async (rig) => {
      const state = join(rig.homeOf(2), 'state');
      mkdirSync(state, { recursive: true });
      writeFileSync(join(state, 'clustermap.keys-turns'), storedKeys());
      const [one] = (await rig.sessions(1)) as [SessionClient];
      await rig.start(2);
      await until(async () => (await call(one, Keys.read, { key: sharedKey(MAX_CMAP_KEYS - 1) })).items.length > 0);
    }),
  ],
};
