// Records a release's deployed service and stored applications: npx tsx spec-tests/released/write-deployed-state.ts COMMIT
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { run } from '../cli/processes.js';
import { releasedDaemon } from '../long/releases.js';
import { execFileSync } from '../support/commands.js';
import { deploymentNode } from './deployed-state.js';

const commit = process.argv[2]!;
const program = releasedDaemon(commit);
const cluster = await deploymentNode();
const file = (name: string): string => join(cluster.directory, name);

async function chorale(...words: string[]): Promise<void> {
  const { code, stderr } = await run(join(program, '../chorale.js'), ['-i', 'n1', ...words], cluster.env);
  expect(code, stderr).to.equal(0);
}

async function deploy(label: string): Promise<void> {
  const source = `import { defineService } from 'chorale/sdk';
export default defineService({
  name: 'deployed',
  changes: { set: ({ state }) => void state.set('color', 'grün') },
  reads: { get: ({ state }) => '${label} ' + state.get('color') },
});
`;
  writeFileSync(file('deployed.mjs'), source);
  await chorale('service', 'deploy', file('deployed.mjs'));
}

try {
  const daemon = cluster.start(1, [], {}, program);
  await daemon.synchronized();
  await deploy('previous');
  await chorale('service', 'call', 'deployed', 'set');
  await deploy('current');
  const application = { nodes: ['n1'], components: { work: { command: '/bin/sleep 1000' } } };
  writeFileSync(file('loaded.json'), JSON.stringify({ applications: { first: application, second: application } }));
  await chorale('amf', 'load', file('loaded.json'));
  await chorale('amf', 'lock', 'safApp=second');
  await chorale('backup', file('backup'));
  await daemon.kill();
  const archive = join(import.meta.dirname, commit, 'deployed.tar.gz');
  execFileSync('tar', ['-czf', archive, '--exclude=fdata*', '-C', cluster.directory, 'state-1', 'backup']);
} finally {
  await cluster.close();
}
