import { chmodSync, existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { findPluginCommand } from '../../../core/cli/commands/plugin-commands.js';
import { freePort } from '../../../core/platform/free-port.js';
import { programFile } from '../../support/program-file.js';
import { eventually } from '../../support/wait.js';
import { TestCluster } from './processes.js';
import { testProgram } from './program.js';

const COUNTER = programFile(resolve(import.meta.dirname, '../../../examples/counter/index.ts')).at(-1)!;
const READER = 'correct-horse-battery-reader';
const ADMIN = 'correct-horse-battery-admin';

/** A plugin whose hooks fail in different ways. Its name makes one of its metrics collide with one of the daemon's. */
const FAULTY = `
const metric = (name, samples) => ({ name, type: 'gauge', help: 'two\\nlines', samples });
export default {
  name: 'faulty', version: '1', sdk: 1, service: { id: 51, name: 'build' },
  create: () => ({ name: 'build', id: 51, priority: 10, version: 0, messages: [], dump() { const a = {}; return (a.a = a); } }),
  commands: { faulty: new URL('./commands.mjs', import.meta.url), status: new URL('./commands.mjs', import.meta.url) },
  monitoring: {
    status: async () => { throw new Error('late'); },
    metrics: [
      metric('throwing', () => { throw new Error('no\\u001b[2J samples'); }),
      metric('label', () => [[{ 'a"} 1': 'b' }, 1]]),
      metric('value', () => [[{}, '1\\nforged 1']]),
      metric('info', () => [7]),
      metric('good', () => [[{ part: 'a' }, 1]]),
    ],
    operations: { FAIL() { throw new Error('it refuses'); } },
    page: new URL('./missing.js', import.meta.url),
  },
};`;
const COMMANDS = `
import { writeFileSync } from 'node:fs';
writeFileSync(new URL('./imported', import.meta.url), '');
export default (program, { io }) => {
  const faulty = program.command('faulty').option('-s').action(() => io.out('ran'));
  faulty.command('replay').action(() => void setTimeout(() => io.out('later')));
};`;

describe("cli: a third-party plugin's commands, status, metrics and HTTP operations", () => {
  let cluster: TestCluster;
  let place: string;
  const file = (name: string): string => join(cluster.directory, name);
  const ask = (path: string, token = READER, body?: object): Promise<Response> =>
    fetch(`http://${place}${path}`, {
      headers: { authorization: `Bearer ${token}` },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
  const textOf = async (path: string): Promise<string> => (await ask(path)).text();
  const chorale = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.command(1, ...args);
    expect(code, stderr).to.equal(0);
    return stdout;
  };

  before(async () => {
    place = `127.0.0.1:${await freePort(['127.0.0.1'])}`;
    const system = ['sched_rr: no', `http: ${place}`];
    cluster = await TestCluster.make({ system, services: [COUNTER] });
    system.push(`state_dir: ${cluster.stateDirectory(1)}`);
    system.push(`http_token_file: ${file('reader')}`, `http_admin_token_file: ${file('admin')}`);
    const files = { reader: READER, admin: ADMIN, 'faulty.mjs': FAULTY, 'commands.mjs': COMMANDS };
    for (const [name, text] of Object.entries(files)) writeFileSync(file(name), text);
    cluster.configure(1);
    const [daemon] = await cluster.formed();
    await daemon!.log.find(/HTTP is served at/);
  });

  after(() => cluster.close());

  it('the example has all of them, and the text of its users stays text', async () => {
    const name = 'a"} 1\n\u001b[2J';
    expect(await chorale('counter', 'add', 'hits', '41')).to.equal('hits 41\n');
    expect((await ask('/counter', READER, { operation: 'INCREMENT', name })).status).to.equal(403);
    expect((await ask('/counter', 'wrong', { operation: 'INCREMENT', name })).status).to.equal(401);
    expect((await ask('/counter', ADMIN, { operation: 'constructor', name })).status).to.equal(409);
    expect((await ask('/counter', ADMIN, { operation: 'INCREMENT', name })).status).to.equal(202);
    const status = await chorale('status');
    expect(status).to.match(/^counter\n {2}a"} 1\\x0a\\x1b\[2J +1\n {2}hits +41$/m);
    expect(status, "the operation's connection").to.not.match(/^counter +\d/m);
    expect((await textOf('/metrics')).split('\n')).to.include.members([
      'chorale_counter_value{counter="hits"} 41',
      'chorale_counter_value{counter="a\\"} 1\\n\\\\x1b[2J"} 1',
    ]);
    expect(await (await ask('/cluster.json')).json()).to.deep.include({
      sections: ['counter'],
      counter: { hits: 41, [name]: 1 },
    });
    expect(await textOf('/counter.js')).to.contain('export default');
    expect(await chorale('help', 'counter')).to.contain('Reads and increments');
  });

  it('without a daemon, the command is found through the configuration', async () => {
    const family = await findPluginCommand(
      'counter',
      ['-i', 'n1', '-s', file('none'), 'counter'],
      cluster.configFile(1),
    );
    const { program } = testProgram([family!]);
    expect(program.commands.map((command) => command.name())).to.deep.equal(['counter']);
  });

  it('hooks that fail cost only their own results, and are reported', async () => {
    await chorale('plugin', 'load', file('faulty.mjs'));
    await eventually('its metrics', async () => (await textOf('/metrics')).includes('chorale_build_good{part="a"} 1'));
    const metrics = await textOf('/metrics');
    expect(metrics.match(/^(chorale_build|forged|lines)\w*/gm)).to.deep.equal([
      'chorale_build_info',
      'chorale_build_good',
    ]);
    expect(metrics).to.contain('chorale_counter_value');
    await eventually('its warning', async () => (await textOf('/cluster.json')).includes('failed (status)'));
    expect(await (await ask('/cluster.json')).json()).to.deep.include({ sections: ['counter'] });
    const refused = await ask('/build', ADMIN, { operation: 'FAIL', name: 'x' });
    expect([refused.status, await refused.text()]).to.deep.equal([409, 'it refuses\n']);
    expect((await ask('/build.js')).status).to.equal(500);
    const status = await chorale('status');
    const hooks = [...status.matchAll(/^! a monitoring hook of service build failed \((.*?)\)/gm)].map(
      ([, hook]) => hook,
    );
    expect(hooks).to.have.members(['status', 'dump', 'metric throwing', 'metric label', 'metric value']);
    expect(status).to.contain('no\\x1b[2J samples').and.not.contain('has failed');
  });

  it('only the command itself loads its code, and not from a file that others can change', async () => {
    await chorale('--help');
    chmodSync(file('commands.mjs'), 0o666);
    const { code, stderr } = await cluster.command(1, 'faulty');
    expect([code, existsSync(file('imported'))]).to.deep.equal([1, false]);
    expect(stderr).to.contain(`another user can change ${file('commands.mjs')}`);
    chmodSync(file('commands.mjs'), 0o644);
    expect(await chorale('faulty', '-s')).to.equal('ran\n');
    expect(await chorale('faulty', 'replay'), 'only the built-in replay exits after its action').to.equal('later\n');
  });

  it('all of it goes when the plugin is unloaded', async () => {
    await chorale('plugin', 'unload', 'build');
    expect((await cluster.command(1, 'faulty')).stderr).to.contain("unknown command 'faulty'");
    await eventually('its script to go', async () => (await ask('/build.js')).status === 404);
    expect(await textOf('/metrics')).to.not.contain('chorale_build_good');
  });
});
