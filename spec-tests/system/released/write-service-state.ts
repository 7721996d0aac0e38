// Records a release's defined service, start records and flight recording: npx tsx spec-tests/system/released/write-service-state.ts COMMIT
import { appendFileSync, copyFileSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import { transformSync } from 'esbuild';
import { TestCluster, run } from '../../core/cli/processes.js';
import { releasedDaemon } from './builds.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import sample from './sample-service.js';
import { SHORT_MS, TEN_YEARS_MS } from './sample-state.js';
import { SAMPLE_SERVICE, bootId, configureServices, runningScripts } from './service-state.js';

const commit = process.argv[2]!;
const program = releasedDaemon(commit);

async function storeServices(cluster: TestCluster): Promise<void> {
  const file = (name: string): string => join(cluster.directory, name);
  const { code } = transformSync(readFileSync(SAMPLE_SERVICE, 'utf8'), { loader: 'ts' });
  writeFileSync(file('sample.mjs'), code.replace('chorale/sdk', join(program, '../../sdk/index.js')));
  await configureServices(cluster, file('sample.mjs'), 'old');
  const daemon = cluster.start(1, [], {}, program);
  await daemon.synchronized();
  await eventually('both scripts', () => runningScripts(cluster) === 'amf-old rm-old');
  await using client = await connect({ path: join(cluster.runDirectory, 'choraled-n1.sock') });
  const service = client.service(sample);
  const store = async (name: string): Promise<void> => {
    await service.set(`sample/${name}/text`, 'grün');
    for (const timer of ['short', 'stopped']) await service.start(`sample/${name}/${timer}`, 2 * SHORT_MS);
    await service.stop(`sample/${name}/stopped`);
    await service.start(`sample/${name}/long`, TEN_YEARS_MS);
  };
  const hasSnapshot = (): boolean => readdirSync(file('state-1/sample.node1.durable')).join().includes('snapshot-');
  const grow = (): Promise<void> => service.set('ballast', ' '.repeat(1 << 19));
  // Most of the log that makes a snapshot due comes first, because the short timers must stay pending.
  for (let i = 0; i < 14; i++) await grow();
  await store('snapshot');
  expect(hasSnapshot()).to.equal(false);
  for (let i = 0; i < 1000 && !hasSnapshot(); i++) await grow();
  expect(hasSnapshot(), 'a snapshot after 500 MiB of log').to.equal(true);
  await store('log');
  const backup = await run(join(program, '../chorale.js'), ['-i', 'n1', 'backup', file('backup')], cluster.env);
  expect(backup.code, backup.stderr).to.equal(0);
  expect(await service.list('sample/'), 'this machine is too busy').to.have.length(2);
  await daemon.kill();
  writeFileSync(file('origin.json'), JSON.stringify({ directory: cluster.directory, boot: bootId() }));
}

/** Node 2 joins, a client of node 1 writes, and node 1 stops gracefully. */
async function recordFlight(target: string): Promise<void> {
  const pair = await TestCluster.make({ nodes: 2, quorum: ['provider: corosync_votequorum'] });
  try {
    appendFileSync(pair.configFile(1), 'system {\nflight_recorder: yes\n}\n');
    const daemon = pair.start(1, [], {}, program);
    await pair.start(2, [], {}, program).isWith(pair, [1, 2]);
    const client = await connect({ path: join(pair.runDirectory, 'choraled-n1.sock') });
    await client.map.set('color', 'green', { ttlMs: TEN_YEARS_MS });
    await client.close();
    daemon.child.kill('SIGTERM');
    expect(await daemon.ended()).to.equal(0);
    copyFileSync(join(pair.stateDirectory(1), 'flight-recorder'), target);
  } finally {
    await pair.close();
  }
}

const cluster = await TestCluster.make();
try {
  await storeServices(cluster);
  await recordFlight(join(cluster.directory, 'recording'));
  const archive = join(import.meta.dirname, commit, 'services.tar.gz');
  const contents = ['state-1', 'backup', 'recording', 'origin.json'];
  execFileSync('tar', ['-czf', archive, '--exclude=fdata*', '-C', cluster.directory, ...contents]);
} finally {
  await cluster.close();
}
