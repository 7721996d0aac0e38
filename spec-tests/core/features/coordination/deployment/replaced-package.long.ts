import { spawn } from 'node:child_process';
import { appendFileSync, cpSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../../../core/platform/free-port.js';
import { eventually } from '../../../../support/wait.js';
import { CHORALE, TestDaemon, processesWith, run } from '../../../cli/processes.js';
import { SATELLITE, configureSatellite, startSatellite } from '../satellite-daemon.js';
import { ManagedDaemons, counterSource } from './managed-daemons.js';

const CHECKOUT = resolve(import.meta.dirname, '../../../../..');
const TOKEN = 'correct-horse-battery-staple';
/** A daemon moves this code to a process. */
const SIGNAL = "process.kill(process.pid, 'SIGCONT');";
const MIGRATION = "version: 2, migrate({ state }) { state.set('count', 10 * state.get('count')); },";
const LIBRARY = "import { ClusterError } from 'chorale'; void new ClusterError('CONFLICT', 'unused');";
const TASK = "import { definePlugin } from 'chorale/sdk'; export default { run: () => typeof definePlugin };";
const pluginSource = (version: string, name: string, id: number, task: string): string => `
const service = { id: ${id}, name: '${name}' };
const plugin = definePlugin({
  name: '${name}', version: '${version}', sdk: 1, service, requires: ['workers'],
  create: (context) => ({
    ...service, priority: 10, version: 0, messages: [],
    start: () => context.capability('workers').run({ module: '${task}' }, 0, (result) =>
      context.log.log('notice', '${name} ${version} has got ' + JSON.stringify(result))),
  }),
});`;

/** The daemon loads sodium-native late, so that is a copy which goes with the package. */
function install(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  const filter = (path: string): boolean => !/\.(map|ts|bare)$|\/prebuilds\/(?!linux)/.test(path);
  for (const path of ['package.json', 'dist/core', 'dist/plugins', 'native/prebuilt', 'node_modules/sodium-native'])
    cpSync(join(from, path), join(to, path), { recursive: true, dereference: true, filter });
  for (const name of readdirSync(join(CHECKOUT, 'node_modules')))
    if (name !== 'sodium-native') symlinkSync(join(CHECKOUT, 'node_modules', name), join(to, 'node_modules', name));
}

/** Replaces each file with one that cannot be loaded, as a package manager would: the old one is unlinked. */
function spoil(folder: string): void {
  const files = ['dist', 'native', 'bin', 'node_modules/sodium-native']
    .flatMap((part) => readdirSync(join(folder, part), { recursive: true, withFileTypes: true }))
    .flatMap((entry) => (entry.isFile() ? join(entry.parentPath, entry.name) : []));
  for (const file of [...files, join(folder, 'package.json')]) {
    rmSync(file);
    writeFileSync(file, 'a file of another release', { mode: 0o755 });
  }
}

/** Has node 1 run a program, and returns the function that finds its processes. */
async function loadApplication(rig: ManagedDaemons): Promise<() => number[]> {
  const program = rig.write('while :; do sleep 1; done', 'program.sh');
  const shop = { nodes: ['n1'], components: { web: { command: `sh ${program}` } } };
  await rig.run(1, 'amf', 'load', rig.write(JSON.stringify({ applications: { shop } }), 'amf.json'));
  await eventually('the component', () => processesWith(program).length > 0);
  return () => processesWith(program);
}

const parentOf = (pid: number): number =>
  Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);

const CHANGES = {
  deleted: (folder: string) => rmSync(folder, { recursive: true }),
  replaced: spoil,
};

for (const [change, apply] of Object.entries(CHANGES))
  describe(`a running daemon whose package is ${change}`, function () {
    this.timeout(300_000);
    let rig: ManagedDaemons;
    let daemon: TestDaemon;
    let ports: { readonly http: number; readonly join: number };

    const file = (name: string): string => join(rig.cluster.directory, name);
    const ask = (path: string, options: RequestInit = {}): Promise<Response> =>
      fetch(`http://127.0.0.1:${ports.http}${path}`, { headers: { authorization: `Bearer ${TOKEN}` }, ...options });
    const textAt = async (path: string): Promise<string> => (await ask(path)).text();
    const addSection = (text: string): void => appendFileSync(rig.cluster.configFile(1), `${text}\n`);

    before(async () => {
      ports = { http: await freePort(['127.0.0.1']), join: await freePort(['127.0.0.1']) };
      rig = await ManagedDaemons.make(
        1,
        () => `manage_config: yes\nhttp: 127.0.0.1:${ports.http}\njoin_port: ${ports.join}`,
      );
      const { cluster } = rig;
      await configureSatellite(cluster, [1]);
      const folder = file('node_modules/chorale');
      install(CHECKOUT, folder);
      // The Debian package has its own Node.js.
      const node = join(folder, 'bin/node');
      cpSync(process.execPath, node);
      const words = [join(folder, 'dist/core/cli/choraled.js'), '-f', ...cluster.daemonArguments(1)];
      daemon = new TestDaemon(1, spawn(node, words, { env: { ...process.env, ...cluster.env } }));
      cluster.daemons.push(daemon);
      await daemon.isWith(cluster, [1]);
      apply(folder);
    });
    after(() => rig.close());

    it('deploys and calls a service in a thread, and its next version in a process', async () => {
      await rig.deploy(1, counterSource('a', 'thread', '', LIBRARY));
      expect(await rig.add(1, 'a')).to.deep.equal([1, 'thread']);
      await rig.deploy(1, counterSource('a', 'process', MIGRATION, LIBRARY + SIGNAL));
      expect(await rig.add(1, 'a')).to.deep.equal([11, 'process']);
    });

    it('admits a satellite', async () => {
      await startSatellite(rig.cluster);
      expect(await rig.add(SATELLITE, 'a')).to.deep.equal([12, 'process']);
    });

    it('loads a bundled plugin on a reload, and checks its section', async () => {
      addSection('service {\nname: chorale/amf\n}');
      await rig.run(1, 'reload');
      const text = readFileSync(rig.cluster.configFile(1), 'utf8');
      addSection('amf {\n}');
      await rig.run(1, 'reload');
      writeFileSync(rig.cluster.configFile(1), text);
      await rig.run(1, 'reload');
    });

    it('runs an AMF component, also after the death of the process helper', async () => {
      const processes = await loadApplication(rig);
      const [first] = processes();
      const subreaper = parentOf(first!);
      expect(readFileSync(`/proc/${subreaper}/comm`, 'utf8')).to.equal('chorale-subreap\n');
      const helper = parentOf(subreaper);
      expect(parentOf(helper)).to.equal(daemon.child.pid);
      process.kill(helper, 'SIGKILL');
      await eventually('its restart', () => processes().length > 0 && !processes().includes(first!));
    });

    it("serves HTTP, its page and a plugin's part of that", async () => {
      await eventually('the server', async () => (await ask('/healthz').catch(() => undefined))?.ok === true);
      const page = (path: string): string => readFileSync(join(CHECKOUT, path), 'utf8');
      expect(await textAt('/')).to.equal(page('core/daemon/monitoring/http/page/index.html'));
      expect(await textAt('/amf.js')).to.equal(page('plugins/amf/page.js'));
      expect(await textAt('/metrics')).to.match(/^chorale_node_state{state="operational"} 1$/m);
    });

    it("loads a user's plugins that import and require the SDK, their tasks, and a new version of one", async () => {
      const text = readFileSync(rig.cluster.configFile(1), 'utf8');
      const task = `file://${rig.write(TASK, 'task.mjs')}`;
      const write = (version: string): string =>
        rig.write(
          `import { definePlugin } from 'chorale/sdk';${pluginSource(version, 'own', 51, task)}export default plugin;`,
          'own.mjs',
        );
      const required = `const { definePlugin } = require('chorale/sdk');${pluginSource('1', 'old', 52, task)}module.exports = plugin;`;
      for (const path of [write('1'), rig.write(required, 'old.cjs')]) addSection(`service {\nname: ${path}\n}`);
      await rig.run(1, 'reload');
      await daemon.log.find(/old 1 has got {"output":"function"}/);
      write('2');
      await rig.run(1, 'plugin', 'restart', 'own', '--fresh');
      await daemon.log.find(/own 2 has got {"output":"function"}/);
      // A daemon that starts now would miss the package that these plugins import.
      writeFileSync(rig.cluster.configFile(1), text);
      await rig.run(1, 'reload', '--force');
    });

    it('admits a joining node', async () => {
      const { tokens } = JSON.parse(await rig.run(1, 'node', 'token', '--json')) as { tokens: string[] };
      const host = ['-i', 'n2', '-c', file('n2/corosync.conf'), '--link', '127.0.0.2', '--timeout', '60'];
      const words = ['join', `127.0.0.1:${ports.join}`, '--token', tokens[0]!, ...host];
      const { code, stderr } = await run(CHORALE, words, rig.cluster.env);
      try {
        expect(code, stderr).to.equal(0);
        expect(await rig.add(2, 'a')).to.deep.equal([13, 'process']);
      } finally {
        for (const pid of processesWith(file('n2/corosync.conf'))) process.kill(pid, 'SIGKILL');
      }
    });
  });
