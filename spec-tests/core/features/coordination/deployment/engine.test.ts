import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { Operations } from '../../../../../core/features/coordination/deployment/operations.js';
import { currentIndices } from '../../../../../core/daemon/durable-state.js';
import { DEPLOYMENTS } from '../../../../../core/client/protocol/deployment.js';
import { DURABLE } from '../../../../../core/replication/durable/mode.js';
import { cfgPlugin } from '../../../../../core/services/cfg/index.js';
import { confdbPlugin } from '../../../../../core/services/confdb/index.js';
import { DeployingCluster, serviceOf } from './simulated.js';

const NODES = [1, 2, 3];
const FIRST = { name: 'a', version: 1, mark: 'first' };

describe('the deployment service', () => {
  let rig: DeployingCluster;
  const settled = <T>(work: Promise<T>): Promise<T> => rig.sim.settled(work);
  const start = async (files: ConstructorParameters<typeof DeployingCluster>[2] = []): Promise<void> => {
    rig = new DeployingCluster(NODES, 1, files);
    rig.sim.start();
    await rig.sim.formed(...NODES);
  };
  afterEach(() => rig.sim.close());

  it('takes over a service from a file with its state, also after a restart', async () => {
    await start([serviceOf({ ...FIRST, mark: 'file' }, 56)]);
    expect(await settled(rig.add(1, 'a'))).to.include({ count: 1, mark: 'file' });
    expect(await settled(rig.deploy(2, FIRST))).to.deep.include({ nodes: NODES });
    rig.sim.crash(3);
    rig.sim.start(3);
    expect(await settled(rig.add(3, 'a'))).to.include({ count: 2, mark: 'first' });
  });

  it('says on which nodes it waits for the service to start', async () => {
    await start();
    const progress = { waiting: '', end() {} };
    rig.engine(1).coordinator.submit(1000, rig.changeTo(FIRST), progress);
    await rig.sim.until(() => progress.waiting.startsWith('the service to start'), 'the service starts');
    expect(progress.waiting).to.match(/^the service to start on nodes? \d/);
  });

  it('leaves the name confdb to a service that an earlier release has deployed', async () => {
    const builtIn = [cfgPlugin({} as never, {} as never)];
    await start(builtIn);
    await settled(rig.deploy(1, { ...FIRST, name: 'confdb' }));
    rig.sim.crash(3);
    builtIn.push(confdbPlugin(() => ({ keys: {} })));
    rig.sim.start(3);
    expect(await settled(rig.add(3, 'confdb'))).to.include({ count: 1 });
  });

  it('keeps the rules of a logged epoch without bundles while its node is down', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    await settled(rig.add(3, 'a'));
    const engine = (node: number) => rig.sim.node(node).host.service('a')!.engine as DefinedEngine;
    const namesCode = (): boolean => engine(1).current.header.bundles !== undefined;
    const { replica } = engine(3)[DURABLE]!;
    const { service } = replica['copy'];
    for (const reported of [service, service.operations.own]) Object.assign(reported, { generation: 0 });
    replica.phases.requestRound();
    await rig.sim.until(() => !namesCode(), 'the earlier rules');
    rig.sim.crash(3);
    await rig.sim.formed(1, 2);
    await settled(rig.add(1, 'a'));
    expect(namesCode()).to.equal(false);
    rig.sim.start(3);
    await rig.sim.until(namesCode, 'the upgrade');
  });

  for (const isEarlier of [true, false]) {
    it(`begins a service under the rules of an absent node of ${isEarlier ? 'an earlier' : 'this'} release`, async () => {
      await start();
      await settled(rig.deploy(1, { ...FIRST, name: 'other' }));
      if (isEarlier) {
        const { replica, operations } = rig.engine(3)[DURABLE]!;
        operations.own.operations = operations.own.operations.filter((id) => id !== Operations.founded.id);
        replica.phases.requestRound();
        await rig.sim.until(() => !rig.engine(1).mayFound, 'the earlier rules');
      }
      rig.sim.crash(3);
      await rig.sim.formed(1, 2);
      await settled(rig.deploy(1, FIRST));
      await settled(rig.add(1, 'a'));
      const namesCode = (): boolean => rig.engine(1).loader.definedEngine('a')!.current.header.bundles !== undefined;
      expect(namesCode()).to.equal(!isEarlier);
      rig.sim.start(3);
      expect(await settled(rig.add(3, 'a'))).to.include({ count: 2 });
      expect(namesCode()).to.equal(true);
    });
  }

  it('lets no backup pass for complete on a node that has missed a deployment', async () => {
    await start();
    const { sim } = rig;
    sim.crash(3);
    await sim.formed(1, 2);
    await settled(rig.deploy(1, FIRST));
    await settled(rig.add(1, 'a'));
    sim.start(3);
    const { host } = sim.node(3);
    const isCatchingUp = (): boolean =>
      sim.node(3).members.length === 3 && host.service(DEPLOYMENTS)?.durability?.status.state === 'recovering';
    await sim.until(isCatchingUp, 'the catch-up');
    const missing = async () => (await settled(currentIndices(host, 60_000))).missing.map(({ service }) => service);
    expect(await missing()).to.deep.equal(['a']);
    await settled(rig.add(3, 'a'));
    expect(await missing()).to.deep.equal([]);
  });

  it('lets the file serve on if the migration of its first deployment fails', async () => {
    await start([serviceOf({ ...FIRST, mark: 'file' }, 56)]);
    await settled(rig.add(1, 'a'));
    const outcome = await settled(rig.deploy(2, { ...FIRST, version: 2, failsMigration: true }));
    expect(String(outcome)).to.include('version 1 still serves');
    for (const node of NODES) rig.sim.crash(node);
    rig.sim.start();
    await rig.sim.until(() => rig.engine(3).loader.service('a')?.serves === false, 'the outcome');
    expect(await settled(rig.add(3, 'a'))).to.include({ count: 2, mark: 'file' });
    expect(await settled(rig.deploy(2, { ...FIRST, version: 2, mark: 'second' }))).to.deep.include({ nodes: NODES });
    expect(await settled(rig.add(1, 'a'))).to.include({ count: 3, mark: 'second' });
    expect(rig.engine(1).loader.definedEngine('a')!.local.bundles).to.have.length(1);
  });

  it('fails a read that a node without the code has passed on with UNAVAILABLE', async () => {
    await start();
    const { sim } = rig;
    await settled(rig.deploy(1, FIRST));
    rig.broken.add(3);
    sim.crash(3);
    sim.start(3);
    await sim.until(() => rig.engine(3).loader.service('a')?.problem !== undefined, 'the failed import');
    const { get } = (await settled(rig.connect(3))).service(serviceOf(FIRST), { timeoutMs: 2000 });
    expect(await settled(get())).to.equal(0);
    for (const node of NODES) sim.disk(node).trouble = 'hangs';
    await settled(Promise.all([get(), get.watch().next()].map((call) => rejects(call, { code: 'UNAVAILABLE' }))));
  });

  it('does not count a founder whose service is restarted without its files', async () => {
    await start();
    const { sim } = rig;
    await settled(rig.deploy(1, FIRST));
    await settled(rig.add(3, 'a'));
    sim.crash(3);
    await settled(rig.add(1, 'a'));
    sim.crash(1);
    await sim.formed(2);
    for (const path of rig.filesOf(2, 'a')) sim.disk(2).volume.put(path, undefined);
    sim.node(2).host.restart('a');
    sim.start(3);
    const added = rig.add(3, 'a');
    await sim.run(3000);
    sim.start(1);
    expect(await settled(added)).to.include({ count: 3 });
  });

  it('keeps the replica of a bundle that does not load on a node, warns, and tries it again', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    rig.sim.crash(3);
    rig.broken.add(3);
    rig.sim.start(3);
    await rig.sim.until(() => rig.engine(3).loader.conditions.length > 0, 'the warning');
    expect(await settled(rig.add(3, 'a'))).to.include({ count: 1 });
    expect(rig.engine(1).views[0]!.members.map(({ state }) => state)).to.deep.equal(['serving', 'serving', 'failed']);
    rig.broken.clear();
    await rig.sim.until(() => rig.engine(3).loader.conditions.length === 0, 'the next attempt', 70_000);
    expect(await settled(rig.add(3, 'a'))).to.include({ count: 2 });
  });

  it('creates, changes and rolls back a service without a new ring, engine or epoch', async () => {
    await start();
    const { ringId } = rig.sim.node(1).status;
    await settled(rig.deploy(1, FIRST));
    const { engine, durability } = rig.sim.node(2).host.service('a')!;
    const { epoch } = durability!.status;
    await settled(rig.deploy(1, { ...FIRST, version: 2, mark: 'second' }));
    await settled(rig.deploy(2, { ...FIRST, version: 2, mark: 'third' }));
    await settled(rig.change(3, { kind: 'rollback', service: 'a' }));
    expect(await settled(rig.add(2, 'a'))).to.include({ mark: 'second' });
    expect(rig.sim.node(2).host.service('a')!.engine === engine).to.equal(true);
    expect([rig.sim.node(1).status.ringId, durability!.status.epoch]).to.deep.equal([ringId, epoch]);
    expect(rig.sim.node(2).host.status.find(({ service }) => service === 'a')).to.include({ version: '2' });
  });

  it('says "no such service" only from a current state', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    rig.sim.crash(3);
    const { volume } = rig.sim.disk(3);
    for (const path of [...volume.contents().keys()]) volume.put(path, undefined);
    await settled(rig.deploy(1, { ...FIRST, name: 'b' }));
    rig.sim.partition([1, 2], [3]);
    rig.sim.start(3);
    const calls = Promise.allSettled(['a', 'b', 'c'].map((name) => rig.add(3, name)));
    await rig.sim.run(5000);
    rig.sim.partition();
    const outcomes = (await settled(calls)).map((one) => ('value' in one ? one.value.count : one.reason.code));
    expect(outcomes).to.deep.equal([1, 1, 'NOT_SUPPORTED']);
  });

  it('serves on through a restart of the deployment service', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    await settled(rig.add(1, 'a'));
    rig.sim.node(1).host.restart(DEPLOYMENTS);
    await rig.sim.run(2000);
    await settled(rig.deploy(1, { ...FIRST, mark: 'second' }));
    expect(await settled(rig.add(1, 'a'))).to.include({ count: 2, mark: 'second' });
  });

  it('counts a member as catching up until it has loaded the services', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    rig.sim.node(3).host.unload(DEPLOYMENTS);
    rig.sim.node(3).host.unload('a');
    rig.engine(1).reports.delete(3);
    await rig.sim.run(2000);
    const answers = rig.sim.node(1).host.checkDeparture({ nodes: [], kind: 'stop' });
    expect(answers.find(({ service }) => service === DEPLOYMENTS)).to.deep.include({ catchingUp: [3] });
  });

  it('reserves the names at once after a restart, and then loads all services with one more ring', async () => {
    await start();
    const names = [...'abcde'];
    await settled(Promise.all(names.map((name) => rig.deploy(1, { ...FIRST, name }))));
    rig.sim.crash(3);
    await rig.sim.formed(1, 2);
    rig.sim.disk(3).volume.latencyMs = 20;
    rig.sim.start(3);
    await rig.sim.run(1);
    expect(names.filter((name) => rig.sim.node(3).host.isReserved(name))).to.deep.equal(names);
    await rig.sim.until(() => rig.sim.node(1).members.length === 3, 'the join');
    let rings = 0;
    rig.sim.node(1).onConfiguration(({ kind }) => (rings += Number(kind === 'regular')));
    await settled(rig.add(3, 'e'));
    expect(rings).to.equal(1);
  });

  it('refuses one of two deployments that replace the same code', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    const outcomes = await settled(Promise.all([1, 2].map((node) => rig.deploy(node, { ...FIRST, mark: `${node}` }))));
    expect(outcomes.filter((one) => one instanceof Error).join()).to.match(
      /^Error: nothing was changed: another[^\n]*one$/,
    );
    expect(await settled(rig.add(3, 'a'))).to.include({
      mark: `${1 + outcomes.findIndex((one) => !(one instanceof Error))}`,
    });
  });

  it('refuses a rollback without a previous bundle, and changes without quorum', async () => {
    await start();
    await settled(rig.deploy(1, FIRST));
    expect(String(await settled(rig.change(1, { kind: 'rollback', service: 'a' })))).to.include(
      'no previous deployment',
    );
    expect(String(await settled(rig.change(1, { kind: 'remove', service: 'b' })))).to.include('no service "b"');
    rig.sim.partition([1], [2, 3]);
    await rig.sim.formed(1);
    expect(String(await settled(rig.deploy(1, { ...FIRST, mark: 'x' })))).to.match(/nothing was changed.*no quorum/);
  });
});
