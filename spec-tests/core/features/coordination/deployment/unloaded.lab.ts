import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ManagedDaemons, counterSource } from './managed-daemons.js';

const BUNDLED = ['amf', 'ckpt', 'clm', 'evt', 'fence', 'lck', 'msg', 'rgmanager', 'tmr'];
const BUILT_IN = ['coordination', 'clustermap', 'cpg', 'deployments', 'maintenance', 'management'];
const COLLECTED = new URL('../../../../../dist/spec-tests/support/collected.js', import.meta.url);

/**
 * A plugin that notes these engines at the first SIGWINCH, and names those that are still in memory at each later one. Before the first,
 * V8 optimizes every function at once, because optimized code can keep objects in memory.
 */
function probeSource(services: readonly string[]): string {
  return `import { setFlagsFromString } from 'node:v8';
import { Garbage } from '${COLLECTED.href}';
function optimizeAfter(calls) {
  setFlagsFromString('--invocation-count-for-maglev=' + calls);
  setFlagsFromString('--minimum-invocations-after-ic-update=' + calls);
}
optimizeAfter(1);
const service = { id: 57, name: 'probe' };
let garbage;
export default { name: 'probe', version: '1', sdk: 1, service, create(context) {
  process.on('SIGWINCH', async () => {
    if (garbage) return console.error('survivors: ' + JSON.stringify(await garbage.survivors()));
    optimizeAfter(500);
    garbage = new Garbage();
    for (const name of ${JSON.stringify(services)}) garbage.add(name, context.service(name));
    console.error('the engines are noted');
  });
  return { ...service, priority: 10, version: 0, messages: [] };
} };`;
}

describe('a service that is no longer loaded', () => {
  let rig: ManagedDaemons;
  afterEach(() => rig.close());

  it('leaves no engine in memory', async () => {
    rig = await ManagedDaemons.make(1);
    const restarted = [...BUNDLED, ...BUILT_IN];
    const probe = rig.write(probeSource([...restarted, 'a']), 'probe.mjs');
    const { directory } = rig.cluster;
    const settings: Record<string, string> = {
      'chorale/fence': `run_dir: ${directory}\nsocket_prefix: test${process.pid}`,
      'chorale/rgmanager': `run_dir: ${directory}`,
    };
    const sections = [...BUNDLED.map((name) => `chorale/${name}`), probe].map(
      (name) => `service {\nname: ${name}\n${settings[name] ?? ''}\n}\n`,
    );
    rig.edit(1, (text) => text + sections.join(''));
    const { child, log } = (await rig.cluster.formed())[0]!;
    await rig.deploy(1, counterSource('a', 'x'));
    await rig.add(1, 'a');
    child.kill('SIGWINCH');
    await log.find(/the engines are noted/);
    await rig.run(1, 'service', 'remove', 'a', '--yes');
    for (const name of restarted) await rig.run(1, 'plugin', 'restart', name);
    // The process helper holds an engine until its programs have ended.
    let survivors = '';
    for (let attempt = 0; attempt < 5 && survivors !== 'survivors: []'; attempt++) {
      const from = log.all.length;
      child.kill('SIGWINCH');
      survivors = await log.find(/survivors: /, from);
    }
    expect(survivors).to.equal('survivors: []');
  });

  it('keeps its node from being removed, and the others from beginning empty', async () => {
    rig = await ManagedDaemons.make(3);
    const file = rig.write(counterSource('kept', 'x'));
    const daemons = await rig.cluster.formed();
    for (const node of [1, 2]) await rig.cluster.command(node, 'plugin', 'load', file);
    expect(await rig.add(1, 'kept')).to.deep.equal([1, 'x']);
    for (const node of [1, 2]) await rig.run(node, 'plugin', 'unload', 'kept', '--force');
    expect(await rig.refused(2, 'node', 'remove', '1')).to.match(/node 1 \(\S+\) stores its state without running it/);

    rmSync(join(rig.cluster.stateDirectory(2), 'kept.node2.durable'), { recursive: true });
    for (const node of [2, 3]) await rig.cluster.command(node, 'plugin', 'load', file);
    await daemons[2]!.log.find(/waiting for node 1 \(\S+\), which may store a state of this service/);
  });
});
