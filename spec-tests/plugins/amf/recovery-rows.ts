import { expect } from 'chai';
import { SA_TIME_UNKNOWN } from 'chorale/sdk';
import { AdminOperation, RecommendedRecovery } from '../../../plugins/amf/index.js';
import { World, range } from './model/world.js';
import { AmfCluster, component, unit } from './cluster.js';
import type { ConformanceTable } from '../ais/rows.js';

const C1 = component('C1');
const {
  NO_RECOMMENDATION,
  COMPONENT_RESTART,
  COMPONENT_FAILOVER,
  NODE_SWITCHOVER,
  NODE_FAILOVER,
  NODE_FAILFAST,
  CLUSTER_RESET,
} = RecommendedRecovery;

/** Errors that are reported, what follows one after the other, and repair. */
export function recoveryRows(table: ConformanceTable): void {
  errorRows(table);
  escalationRows(table);
  repairRows(table);
}

function errorRows(table: ConformanceTable): void {
  const report = (at: AmfCluster, recovery: number, name = C1): Promise<string> =>
    at.outcome(() => at.amf.componentErrorReport(name, 0n, recovery as RecommendedRecovery));
  const roleOf = async (at: AmfCluster, name: string): Promise<string | undefined> =>
    (await at.unit(name)).assignments[0]?.ha;

  table.row(['AMF-ERR-01', 'AMF-ERR-02', 'AMF-ERR-19'], 'a component is restarted, and nobody else', async () => {
    for (const recovery of [COMPONENT_RESTART, NO_RECOMMENDATION]) {
      const at = await AmfCluster.of();
      const [one, other] = [at.process('C1'), at.process('C2')];
      at.commands();
      expect(await report(at, recovery)).to.equal('OK');
      await at.quiet();
      expect(at.commands()).to.deep.equal(['/clean C1', '/start C1']);
      expect(one.process.running).to.equal(false);
      expect(at.process('C1').words).to.deep.equal(['ACTIVE X1']);
      expect(at.process('C2')).to.equal(other);
      expect(other.words).to.deep.equal(['ACTIVE X2']);
    }
  });
  table.row('AMF-ERR-03', 'its work goes elsewhere', async () => {
    const at = await AmfCluster.of();
    expect(await report(at, COMPONENT_FAILOVER)).to.equal('OK');
    await at.quiet();
    expect([await roleOf(at, 'U1'), await roleOf(at, 'U2')]).to.deep.equal(['STANDBY', 'ACTIVE']);
  });
  table.row(['AMF-ERR-04', 'AMF-ERR-05'], 'the whole node fails', async () => {
    for (const recovery of [NODE_SWITCHOVER, NODE_FAILOVER]) {
      const at = await AmfCluster.of({ isTwofold: true, node: { autoRepair: false } });
      const other = at.process('C1', 'V1');
      expect(await report(at, recovery)).to.equal('OK');
      await at.quiet();
      expect(await roleOf(at, 'U2')).to.equal('ACTIVE');
      expect(at.process('C1', 'V2').words.at(-1)).to.equal('ACTIVE all');
      const words = recovery === NODE_SWITCHOVER ? ['ACTIVE Y1', 'QUIESCED all', 'REMOVE all'] : ['ACTIVE Y1'];
      expect(other.words).to.deep.equal(words);
      expect((await at.tree()).nodes[0]!.operational).to.equal('DISABLED');
    }
  });
  table.row(['AMF-ERR-06', 'AMF-ERR-07'], 'a node, or all, begin again', async () => {
    for (const recovery of [NODE_FAILFAST, CLUSTER_RESET]) {
      const at = await AmfCluster.of();
      const before = [at.process('C2'), at.process('C2', 'U2')];
      expect(await report(at, recovery)).to.be.oneOf(['OK', 'LIBRARY']);
      await at.quiet(1000);
      const isAll = recovery === CLUSTER_RESET;
      expect(before.map(({ process }) => process.running)).to.deep.equal([false, !isAll]);
      const roles = [await roleOf(at, 'U1'), await roleOf(at, 'U2')];
      if (!isAll) expect(roles).to.deep.equal(['STANDBY', 'ACTIVE']);
      expect([...roles].sort()).to.deep.equal(['ACTIVE', 'STANDBY']);
    }
  });
  table.row(
    ['AMF-ERR-08', 'AMF-ERR-09', 'AMF-ERR-10', 'AMF-ERR-11', 'AMF-ERR-13', 'AMF-ERR-14', 'AMF-ERR-16', 'AMF-ERR-17'],
    'what can be reported and cleared',
    async () => {
      const at = await AmfCluster.of({ units: 3 });
      for (const recovery of [0, 8]) expect(await report(at, recovery)).to.equal('INVALID_PARAM');
      expect(await report(at, 2, null as never)).to.equal('INVALID_PARAM');
      expect(await report(at, 2, 'safComp=none')).to.equal('NOT_EXIST');
      for (const operation of [AdminOperation.LOCK, AdminOperation.LOCK_INSTANTIATION]) {
        await at.administer(operation, unit('U3'));
      }
      expect(await report(at, 2, component('C1', 'U3'))).to.equal('INVALID_PARAM');
      const never = at.outcome(() => at.amf.componentErrorReport(C1, SA_TIME_UNKNOWN, COMPONENT_RESTART));
      expect(await never).to.equal('OK');
      const clear = (name: unknown): Promise<string> => at.outcome(() => at.amf.componentErrorClear(name as string));
      expect([await clear('safComp=none'), await clear(null)]).to.deep.equal(['NOT_EXIST', 'INVALID_PARAM']);
      await at.ais.settled(at.amf.finalize());
      expect([await report(at, 2), await clear(C1)]).to.deep.equal(['BAD_HANDLE', 'BAD_HANDLE']);
    },
  );
  table.row('AMF-ERR-12', 'a component of another node', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1', 'U2');
    expect(await report(at, COMPONENT_RESTART, component('C1', 'U2'))).to.equal('OK');
    await at.quiet();
    expect(at.process('C1', 'U2')).not.to.equal(one);
  });
  table.row('AMF-ERR-15', 'the error is dealt with', async () => {
    const at = await AmfCluster.of({ group: { autoRepair: false } });
    await report(at, COMPONENT_FAILOVER);
    await at.quiet();
    expect((await at.unit('U1')).operational).to.equal('DISABLED');
    expect(await at.outcome(() => at.amf.componentErrorClear(C1))).to.equal('OK');
    await at.quiet();
    expect((await at.unit('U1')).operational).to.equal('ENABLED');
    expect(await roleOf(at, 'U1')).to.equal('STANDBY');
  });
  table.row('AMF-ERR-18', 'a component is killed', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    one.process.signal('SIGKILL');
    await at.quiet(20);
    expect(at.process('C1')).not.to.equal(one);
    expect(at.process('C1').words).to.deep.equal(['ACTIVE X1']);
  });
}

/** A running group of two units in the pure model, with two components each. */
function group(more: object = {}, units = 2): World {
  const settings = { restartMax: 2, unitRestartMax: 2, ...(more as { group?: object }).group };
  const world = new World('2n', units, ['S'], { ...more, group: settings }, ['c', 'd']);
  world.nodes(...range(units));
  world.steps();
  return world;
}

/** What is done first after an error: who is restarted, or who takes over. */
function reactions(world: World, errors: readonly string[], recovery: number): string[] {
  return errors.map((name) => {
    world.error(name, recovery);
    const [first] = world.steps();
    return first!;
  });
}

function escalationRows(table: ConformanceTable): void {
  const both = 'CLEANUP c1, CLEANUP d1';
  const c1 = 'CLEANUP c1';
  const takesOver = (world: World): boolean =>
    world.log.some((line) => line.includes('U2') && line.includes('is assigned active for'));

  table.row(['AMF-ESC-01', 'AMF-ESC-02', 'AMF-ESC-03'], 'component, unit, and then another unit', () => {
    const world = group();
    const errors = Array<string>(8).fill('c1');
    expect(reactions(world, errors, COMPONENT_RESTART)).to.deep.equal([c1, c1, both, c1, c1, both, c1, c1]);
    expect(takesOver(world)).to.equal(false);
    reactions(world, ['c1'], COMPONENT_RESTART);
    expect(takesOver(world)).to.equal(true);
  });
  table.row(['AMF-ESC-04', 'AMF-ESC-18'], 'too many failovers on a node: all of it fails over', () => {
    const world = group({}, 3);
    const nodeFails = (): boolean => world.log.some((line) => line.includes('n1 fails over'));
    for (let i = 0; i < 2; i++) {
      reactions(world, ['c1'], COMPONENT_FAILOVER);
      expect(nodeFails()).to.equal(false);
    }
    expect(reactions(world, ['c1'], COMPONENT_FAILOVER)).to.deep.equal([both]);
    expect(nodeFails()).to.equal(true);
  });
  table.row('AMF-ESC-05', 'errors that are long past count no more', () => {
    const world = group();
    reactions(world, ['c1', 'c1'], COMPONENT_RESTART);
    world.expire('restarts');
    expect(reactions(world, ['c1', 'c1', 'c1'], COMPONENT_RESTART)).to.deep.equal([c1, c1, both]);
  });
  table.row(['AMF-ESC-06', 'AMF-ESC-07'], 'levels that are left out', () => {
    expect(reactions(group({ group: { restartMax: 0 } }), ['c1'], COMPONENT_RESTART)).to.deep.equal([both]);
    const world = group({ group: { restartMax: 0, unitRestartMax: 0 } });
    reactions(world, ['c1'], COMPONENT_RESTART);
    expect(takesOver(world)).to.equal(true);
  });
  table.row('AMF-ESC-08', 'errors of a unit count together', () => {
    expect(reactions(group(), ['c1', 'd1', 'c1'], COMPONENT_RESTART)).to.deep.equal([c1, 'CLEANUP d1', both]);
  });
  table.row('AMF-ESC-09', 'what cannot be restarted fails over', () => {
    const world = group({ component: { disableRestart: true } });
    reactions(world, ['c1'], COMPONENT_RESTART);
    expect(takesOver(world)).to.equal(true);
  });
  table.row('AMF-ESC-10', 'who is letting go is not restarted', () => {
    const world = group();
    world.administer(AdminOperation.SHUTDOWN, unit('U1'));
    // It has said that it finishes what it has.
    world.step(() => true);
    reactions(world, ['c1'], COMPONENT_RESTART);
    expect(takesOver(world)).to.equal(true);
  });
  table.row('AMF-ESC-11', 'a unit that fails as a whole', () => {
    const world = group({ unit: { failover: true } });
    expect(reactions(world, ['c1'], COMPONENT_FAILOVER)).to.deep.equal([both]);
  });
  table.row('AMF-ESC-16', 'it fails while it is being ended', () => {
    const world = group();
    world.administer(AdminOperation.LOCK, unit('U1'));
    world.steps();
    world.administer(AdminOperation.LOCK_INSTANTIATION, unit('U1'));
    world.error('c1', COMPONENT_FAILOVER);
    expect(world.steps()[0]).to.include('CLEANUP c1');
    expect(world.component('c1').unit.node.state.failovers).to.equal(0);
  });
  table.row('AMF-ESC-17', 'an error while its unit is restarted: no second restart', () => {
    const world = group({ group: { restartMax: 0, unitRestartMax: 1 } });
    world.error('c1', COMPONENT_RESTART);
    // It is being cleaned up, and then started.
    world.step(() => true);
    world.step(() => true);
    world.error('c1', COMPONENT_RESTART);
    world.steps();
    expect(takesOver(world)).to.equal(true);
  });
  table.row('AMF-ESC-19', 'no failover may happen on a node', () => {
    const world = group({ node: { failoverMax: 0 } });
    expect(reactions(world, ['c1'], COMPONENT_FAILOVER)).to.deep.equal([both]);
    expect(world.log.join()).to.include('n1 fails over');
  });
  table.row('AMF-ESC-20', 'an operator restarts it', () => {
    const world = group();
    const c = world.component('c1');
    world.administer(AdminOperation.RESTART, c.name);
    world.error('c1', COMPONENT_FAILOVER);
    world.steps();
    expect(takesOver(world)).to.equal(false);
    expect(c.unit.state.restarts).to.equal(0);
  });
}

function repairRows(table: ConformanceTable): void {
  const failed = (more: object): World => {
    const world = group(more);
    world.error('c1', COMPONENT_FAILOVER);
    world.steps();
    return world;
  };
  const rolesOf = (world: World): string[] =>
    [...world.model.cluster.units].map(({ assignments }) => assignments.map(([, { ha }]) => ha).join());

  table.row(['AMF-ESC-12', 'AMF-ESC-14'], 'a unit is repaired, and stands by', () => {
    expect(rolesOf(failed({}))).to.deep.equal(['2', '1']);
  });
  table.row('AMF-ESC-13', 'an operator repairs it', () => {
    const world = failed({ group: { autoRepair: false } });
    const { unit: one } = world.component('c1');
    expect([one.state.disabled, rolesOf(world)]).to.deep.equal([true, ['', '1']]);
    world.administer(AdminOperation.REPAIRED, one.name);
    world.steps();
    expect([one.state.disabled, rolesOf(world)]).to.deep.equal([undefined, ['2', '1']]);
  });
  table.row('AMF-ESC-15', 'work goes back to the best unit when it has been well for long enough', () => {
    const world = failed({ group: { autoAdjust: true } });
    expect(rolesOf(world)).to.deep.equal(['2', '1']);
    world.expire('adjust');
    expect(world.steps()[0]).to.match(/c2 QUIESCED/);
    expect(rolesOf(world)).to.deep.equal(['1', '2']);
  });
}
