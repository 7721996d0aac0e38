// Records the files that a release writes: npx tsx spec-tests/system/released/write-state.ts BUILT_CHECKOUT spec-tests/system/released/VERSION.tar.gz
import { spawn } from 'node:child_process';
import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import type * as Chorale from 'chorale';
import { TestCluster, TestDaemon } from '../../core/cli/processes.js';
import { execFileSync } from '../../support/commands.js';
import { libraryOf } from './builds.js';
import { SHORT_MS, storeSample, type Sample } from './sample-state.js';

const [checkout, archive] = process.argv.slice(2) as [string, string];
const built = (file: string): string => resolve(checkout, 'dist/core', file);
// tsx would resolve the name of the package to today's sources.
const { connect, startNode } = (await import(libraryOf(checkout))) as typeof Chorale;

/** Stores one sample before the first snapshot, which is due after about 15 MiB of log, and one after it. */
async function storeSamples(client: Chorale.Cluster, stateDirectory: string): Promise<Sample[]> {
  const grow = async (): Promise<void> => {
    await client.queue('ballast').add(new Uint8Array(1 << 19));
    await client.queue('ballast').clear();
  };
  const hasSnapshot = (): boolean => readdirSync(stateDirectory, { recursive: true }).join().includes('snapshot-');
  for (let i = 0; i < 28; i++) await grow();
  expect(hasSnapshot()).to.equal(false);
  const first = await storeSample(client, 'snapshot');
  for (let i = 0; i < 1000 && !hasSnapshot(); i++) await grow();
  expect(hasSnapshot(), 'a snapshot after 500 MiB of log').to.equal(true);
  return [first, await storeSample(client, 'log')];
}

async function expectNoExpiry({ map }: Chorale.Cluster): Promise<void> {
  expect((await map.get('snapshot/short-ttl')).value, 'this machine is too busy').to.equal(1);
}

const cluster = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum'] });
const file = (name: string): string => join(cluster.directory, name);
const env = { ...process.env, ...cluster.env };
try {
  for (const id of [1, 2]) {
    const child = spawn(process.execPath, [built('cli/choraled.js'), '-f', ...cluster.daemonArguments(id)], { env });
    cluster.daemons.push(new TestDaemon(id, child));
  }
  await cluster.daemons[0]!.synchronized();
  await using client = await connect({
    path: join(cluster.runDirectory, 'choraled-n1.sock'),
    sessionTimeoutMs: SHORT_MS,
  });
  const daemons = await storeSamples(client, cluster.stateDirectory(1));
  execFileSync(process.execPath, [built('cli/chorale.js'), '-i', 'n1', 'backup', file('backup')], { env });
  await expectNoExpiry(client);
  await Promise.all(cluster.daemons.map((daemon) => daemon.kill()));

  // With the default MTU, the lone node of 9951e65b cannot store large values.
  await using lone = await startNode({ stateDir: file('running'), totem: { netmtu: 1500 } });
  await using second = await connect(lone.node, { sessionTimeoutMs: SHORT_MS });
  const embedded = await storeSamples(second, file('running'));
  cpSync(file('running'), file('embedded'), { recursive: true });
  await expectNoExpiry(second);

  writeFileSync(file('samples.json'), JSON.stringify({ daemons, embedded }));
  const contents = ['state-1', 'state-2', 'backup', 'embedded', 'samples.json'];
  execFileSync('tar', ['-czf', resolve(archive), '--exclude=fdata*', '-C', cluster.directory, ...contents]);
  // Each sample leaves a job unfinished.
  await Promise.all([client, second].map((one) => one.close({ graceMs: 0 })));
} finally {
  await cluster.close();
}
