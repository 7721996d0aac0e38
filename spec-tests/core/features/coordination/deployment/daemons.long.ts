import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { CHORALE, run, type TestDaemon } from '../../../cli/processes.js';
import { range } from '../../../../support/effort.js';
import { eventually } from '../../../../support/wait.js';
import { ManagedDaemons, counterSource } from './managed-daemons.js';

const NODES = [1, 2, 3];
const MIGRATION = `version: 2, migrate: ({ state }) => state.set('count', state.get('count') + 100),`;

describe('chorale service deploy on three daemons', () => {
  let rig: ManagedDaemons;
  let daemons: TestDaemon[];
  const recording = (): string => join(rig.cluster.directory, 'node-1.rec');
  const hasState = (node: number, service: string): boolean =>
    existsSync(join(rig.cluster.stateDirectory(node), `${service}.node${node}.durable`));
  const startAgain = (node: number): Promise<void> => (daemons[node - 1] = rig.cluster.start(node)).synchronized();

  before(async () => {
    rig = await ManagedDaemons.make(3);
    rig.edit(1, (text) => text.replace('system {', `$&\nflight_recorder: ${recording()}`));
    rig.write(counterSource('moved', 'file', 'id: 56,'), 'moved.mjs');
    for (const node of NODES) rig.edit(node, (text) => `${text}service {\nname: ./moved.mjs\n}\n`);
    daemons = await rig.cluster.formed();
  });
  after(() => rig.close());

  it('changes nothing with a bundle that does not load, or is no service', async () => {
    for (const [source, cause] of [
      [counterSource('a', 'x', '', 'throw new Error("no licence");'), 'no licence'],
      [counterSource('a', 'x', '', 'process.exit(3);'), 'process.exit(3)'],
      ['export default 7;', 'not the unchanged result of defineService'],
      [counterSource('cpg', 'x'), 'Chorale has a service "cpg"'],
    ] as const)
      expect(await rig.refused(1, 'service', 'deploy', rig.write(source)))
        .to.include('nothing was changed')
        .and.include(cause);
    expect(await rig.list(1)).to.deep.equal([
      { service: 'moved', version: 1, source: 'file', members: [{ nodeId: 1, state: 'serving' }] },
    ]);
  });

  it('serves on all members, rolls back, and logs the user', async () => {
    expect(await rig.deploy(1, counterSource('a', 'first'))).to.match(/serves version 1 \(\w{12}\) on nodes 1, 2, 3/);
    await daemons[0]!.log.find(new RegExp(`uid ${process.getuid!()} .* has deployed version 1 .* of service a`));
    expect(await rig.add(2, 'a')).to.deep.equal([1, 'first']);
    await rig.deploy(2, counterSource('a', 'second'));
    expect(await rig.add(3, 'a')).to.deep.equal([2, 'second']);
    expect(await rig.deploy(3, counterSource('a', 'second'))).to.include('deployed already');
    await rig.run(3, 'service', 'rollback', 'a');
    expect(await rig.add(1, 'a')).to.deep.equal([3, 'first']);
    expect(await rig.refused(1, 'plugin', 'unload', 'a')).to.include('is deployed');
  });

  it('changes nothing if only another member cannot load the bundle', async () => {
    const source = counterSource(
      'a',
      'picky',
      '',
      `if (process.pid === ${daemons[2]!.child.pid}) throw new Error('not here');`,
    );
    expect(await rig.refused(1, 'service', 'deploy', rig.write(source))).to.match(
      /nothing was changed.* node 3.*not here/,
    );
    expect(await rig.add(3, 'a')).to.deep.equal([4, 'first']);
  });

  it('keeps the old version after a failed migration, and does not wait for a node that is down', async () => {
    const failing = counterSource('a', 'failing', `version: 2, migrate() { throw new Error('bad data'); },`);
    expect(await rig.refused(1, 'service', 'deploy', rig.write(failing))).to.match(/bad data.*version 1 still serves/);
    expect(await rig.add(2, 'a')).to.deep.equal([5, 'first']);
    await daemons[2]!.kill();
    expect(await rig.deploy(1, counterSource('a', 'migrated', MIGRATION))).to.include('on nodes 1, 2.');
    await startAgain(3);
    expect(await rig.add(3, 'a')).to.deep.equal([106, 'migrated']);
    expect(await rig.refused(2, 'service', 'rollback', 'a')).to.include('the state has version 2');
  });

  it('takes a service over from its file, under load', async () => {
    const clients = await Promise.all(NODES.map((node) => rig.connect(node)));
    const results: [number, string][] = [];
    let isRunning = true;
    const load = Promise.all(
      clients.map(async (client) => {
        while (isRunning) results.push((await client.call('moved', 'add')) as [number, string]);
      }),
    );
    await eventually('a call', () => results.length > 0);
    expect(await rig.deploy(1, counterSource('moved', 'deployed', 'id: 56,'))).to.include(
      'remove its "service" section',
    );
    await rig.run(2, 'reload');
    rig.edit(2, (text) => text.replace(/service \{[^}]*\}/, ''));
    await rig.run(2, 'reload');
    isRunning = false;
    await load;
    expect(results.map(([count]) => count).sort((a, b) => a - b)).to.deep.equal(range(1, results.length));
    expect(await rig.add(2, 'moved')).to.deep.equal([results.length + 1, 'deployed']);
  });

  it('starts a daemon whose stored bundle does not load, with a warning', async () => {
    const marker = join(rig.cluster.directory, 'broken');
    const check = `if (process.getBuiltinModule('fs').existsSync('${marker}')) throw new Error('it is broken');`;
    await rig.deploy(1, counterSource('b', 'x', '', check));
    await daemons[2]!.kill();
    writeFileSync(marker, '');
    await startAgain(3);
    await daemons[2]!.log.find(/deployed service b does not run on node 3.*it is broken/);
    expect((await rig.cluster.command(3, 'status')).stdout).to.match(/deployed service b does not run/);
    rmSync(marker);
    expect(await rig.add(3, 'a')).to.deep.equal([107, 'migrated']);
    expect(await rig.add(3, 'b')).to.deep.equal([1, 'x']);
  });

  it('removes a state from every node, also from one that was down', async () => {
    expect(await rig.refused(1, 'service', 'remove', 'a')).to.include('--yes');
    await daemons[2]!.kill();
    expect(await rig.run(1, 'service', 'remove', 'a', '--yes')).to.include('Its state remains on node 3');
    expect(NODES.map((node) => hasState(node, 'a'))).to.deep.equal([false, false, true]);
    await rig.deploy(2, counterSource('a', 'again'));
    await startAgain(3);
    await daemons[2]!.log.find(/has deleted the state of the removed service a/);
    expect(await rig.add(3, 'a')).to.deep.equal([1, 'again']);
  });

  it('lets the clients of a returning node wait for a service that it has missed', async () => {
    await daemons[2]!.kill();
    await rig.deploy(1, counterSource('missed', 'x'));
    await daemons[1]!.kill();
    daemons[0]!.child.kill('SIGSTOP');
    await startAgain(3);
    const client = await rig.connect(3);
    const codeOf = (service: string, timeoutMs: number): Promise<unknown> =>
      client.call(service, 'add', [], { timeoutMs }).catch(({ code }) => code);
    const early = await codeOf('missed', 1500);
    daemons[0]!.child.kill('SIGCONT');
    expect(early).to.equal('UNAVAILABLE');
    expect(await client.call('missed', 'add')).to.deep.equal([1, 'x']);
    expect(await codeOf('unknown', 60_000)).to.equal('NOT_SUPPORTED');
  });

  it('is replayed from a recording, without the code', async () => {
    await rig.run(1, 'leave');
    await daemons[0]!.ended();
    const { code, stdout, stderr } = await run(CHORALE, ['replay', '--plugins', '--verify', recording()]);
    expect(code, `${stdout.slice(-2000)}${stderr}`).to.equal(0);
  });
});

describe('chorale service deploy beside a node without system.manage_config', () => {
  it('is refused on that node and on the others', async () => {
    const rig = await ManagedDaemons.make(2, (node) => (node === 1 ? 'manage_config: yes' : ''));
    try {
      await rig.cluster.formed();
      const file = rig.write(counterSource('a', 'x'));
      expect(await rig.refused(1, 'service', 'deploy', file)).to.match(
        /node 2 \(\S+\) cannot run deployed .*manage_config/,
      );
      expect(await rig.refused(2, 'service', 'deploy', file)).to.include('this node accepts no deployments');
      expect(await rig.refused(2, 'service', 'remove', 'a', '--yes')).to.include('this node accepts no deployments');
    } finally {
      await rig.close();
    }
  });
});
