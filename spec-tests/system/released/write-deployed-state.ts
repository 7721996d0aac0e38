// Records a release's deployed service, applications, idempotency results, deadlines and effects:
// npx tsx spec-tests/system/released/write-deployed-state.ts COMMIT
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { connect } from 'chorale';
import { run } from '../../core/cli/processes.js';
import { releasedDaemon } from './builds.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { DEADLINE_MS, deploymentNode, effectIdsIn, sendKeyedChanges } from './deployed-state.js';
import { SHORT_MS, TEN_YEARS_MS } from './sample-state.js';

const commit = process.argv[2]!;
const program = releasedDaemon(commit);
const api = await deploymentNode();
const { cluster } = api;
const file = (name: string): string => join(cluster.directory, name);

async function chorale(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(join(program, '../chorale.js'), ['-i', 'n1', ...words], cluster.env);
  expect(code, stderr).to.equal(0);
  return stdout;
}

async function deploy(label: string): Promise<void> {
  const source = `import { defineService } from 'chorale/sdk';
export default defineService({
  name: 'deployed',
  changes: {
    set: ({ state }) => void state.set('color', 'grün'),
    count({ state }) {
      state.set('count', (state.get('count') ?? 0) + 1);
      return state.get('count');
    },
    fail({ state }) {
      throw new Error('failed at ' + (state.get('count') ?? 0));
    },
    start: ({ timers }, key, delayMs) => timers.start(key, delayMs, 'expire', key),
    stop: ({ timers }, key) => timers.stop(key),
    work: ({ timers }, key, delayMs) => timers.start(key, delayMs, 'stamp', key),
    accept: ({ state }) => void state.set('accepts', true),
  },
  effects: {
    stamp: {
      attempts: 1,
      run: async () => Date.now(),
      done({ state }, timeMs, key) {
        if (!state.get('accepts')) throw new Error('not accepted');
        state.set(key, timeMs);
      },
    },
  },
  timers: { expire: ({ state }, key) => state.set(key, true) },
  reads: {
    get: ({ state }) => '${label} ' + state.get('color'),
    hasExpired: ({ state }, key) => state.get(key) === true,
    stampOf: ({ state }, key) => state.get(key),
  },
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
  const answers = await sendKeyedChanges(api);
  expect(answers.map(({ status }) => status)).to.deep.equal([200, 422, 200]);
  writeFileSync(file('answers.json'), JSON.stringify(answers));
  await using client = await connect({ path: join(cluster.runDirectory, 'choraled-n1.sock') });
  await chorale('amf', 'add', 'third', 'ocf:heartbeat:Dummy', `state=${file('third')}`);
  await chorale('amf', 'freeze', 'third');
  await client.call('deployed', 'work', ['pending', TEN_YEARS_MS]);
  await client.call('deployed', 'work', ['kept', 0]);
  const timers = (): Promise<string> => chorale('service', 'timers', 'deployed', '--json');
  await eventually('the kept result', async () => (await timers()).includes('not accepted'));
  writeFileSync(file('effects.json'), JSON.stringify({ ids: effectIdsIn(await timers()), timeMs: Date.now() }));
  for (const [key, ttlMs] of Object.entries({ near: DEADLINE_MS, far: TEN_YEARS_MS })) {
    await client.call('deployed', 'start', [key, ttlMs]);
    await client.map.set(key, 1, { ttlMs });
  }
  await sleep(DEADLINE_MS - SHORT_MS);
  await chorale('backup', file('backup'));
  expect(await client.call('deployed', 'hasExpired', ['near']), 'this machine is too busy').to.equal(false);
  await daemon.kill();
  const archive = join(import.meta.dirname, commit, 'deployed.tar.gz');
  execFileSync('tar', [
    '-czf',
    archive,
    '--exclude=fdata*',
    '-C',
    cluster.directory,
    'state-1',
    'backup',
    'answers.json',
    'effects.json',
  ]);
} finally {
  await cluster.close();
}
