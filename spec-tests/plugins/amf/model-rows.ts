import { expect } from 'chai';
import { AdminOperation, HaState } from '../../../plugins/amf/index.js';
import { Presence } from '../../../plugins/amf/states.js';
import { World, range } from './model/world.js';
import { unit } from './cluster.js';
import { outcomeName } from '../ais/cluster.js';
import type { ConformanceTable } from '../ais/rows.js';

const { LOCK, UNLOCK, LOCK_INSTANTIATION, UNLOCK_INSTANTIATION, SHUTDOWN, RESTART, SI_SWAP } = AdminOperation;
const [U1, U2, U3] = [unit('U1'), unit('U2'), unit('U3')];
const S1 = 'safSi=S1,safApp=A';
const FAILOVER = 3;

/** A group in the pure model, whose nodes are all there and whose work is given. */
function running(model: string, units: number, instances: number, more: object = {}, components?: string[]): World {
  const world = new World(
    model,
    units,
    range(instances).map((i) => `S${i}`),
    more,
    components,
  );
  world.nodes(...range(units));
  world.steps();
  return world;
}

/** What each unit does: `a1 s2` works on S1 and stands by for S2. */
function roles({ model }: World): string[] {
  const letters = { [HaState.ACTIVE]: 'a', [HaState.STANDBY]: 's', [HaState.QUIESCED]: 'q', [HaState.QUIESCING]: 'e' };
  return [...model.cluster.units].map(({ assignments }) =>
    assignments
      .map(([name, { ha }]) => `${letters[ha]}${/S(\d)/.exec(name)![1]}`)
      .sort()
      .join(' '),
  );
}

/** Steps without what the components are told besides. */
function word(steps: readonly string[]): string[] {
  return steps.map((step) => step.replace(/ \([^)]*\)/g, ''));
}

function outcome(act: () => void): string {
  try {
    act();
    return 'OK';
  } catch (thrown) {
    return outcomeName(thrown);
  }
}

/** Redundancy models, and what operators can do. */
export function modelRows(table: ConformanceTable): void {
  twoNRows(table);
  nPlusMRows(table);
  otherModelRows(table);
  operatorRows(table);
}

function twoNRows(table: ConformanceTable): void {
  table.row('AMF-2N-01', 'one works on all, one stands by', () => {
    expect(roles(running('2n', 2, 2))).to.deep.equal(['a1 a2', 's1 s2']);
  });
  table.row('AMF-2N-02', 'a node that is late', () => {
    const world = new World('2n', 2, ['S1']);
    world.nodes(2);
    world.steps();
    expect(roles(world)).to.deep.equal(['', '']);
    world.expire('start');
    world.steps();
    expect(roles(world)).to.deep.equal(['', 'a1']);
    world.nodes(1, 2);
    world.steps();
    expect(roles(world)).to.deep.equal(['s1', 'a1']);
  });
  table.row('AMF-2N-03', 'a node fails', () => {
    const world = running('2n', 2, 2);
    world.nodes(2);
    expect(word(world.steps())).to.deep.equal(['c2 ACTIVE S1 S2']);
    expect(roles(world)).to.deep.equal(['', 'a1 a2']);
  });
  table.row(['AMF-2N-04', 'AMF-2N-05'], 'a spare stands by for who fails', () => {
    const [first, second] = [running('2n', 3, 1), running('2n', 3, 1)];
    first.error('c1', FAILOVER);
    first.steps();
    expect(roles(first)).to.deep.equal(['', 'a1', 's1']);
    second.error('c2', FAILOVER);
    second.steps();
    expect(roles(second)).to.deep.equal(['a1', '', 's1']);
  });
  table.row('AMF-2N-06', 'all instances of a unit move together', () => {
    const world = running('2n', 2, 2, {}, ['c', 'd']);
    world.error('d1', FAILOVER);
    world.steps();
    expect(roles(world)).to.deep.equal(['s1 s2', 'a1 a2']);
  });
  table.row(['AMF-2N-07', 'AMF-2N-08'], 'an exchange', () => {
    const world = running('2n', 2, 2);
    world.administer(SI_SWAP, S1);
    expect(outcome(() => world.administer(SI_SWAP, S1))).to.equal('TRY_AGAIN');
    expect(word(world.steps())).to.deep.equal(['c1 QUIESCED S1 S2', 'c2 ACTIVE S1 S2', 'c1 STANDBY S1 S2']);
    world.nodes(2);
    world.steps();
    expect(outcome(() => world.administer(SI_SWAP, S1))).to.equal('BAD_OPERATION');
  });
}

function nPlusMRows(table: ConformanceTable): void {
  const group = { active: 2, standby: 1, maxActive: 2, maxStandby: 4 };
  const of = (units: number, instances = 4, more = {}): World =>
    running('nplusm', units, instances, { group: { ...group, ...more } });

  table.row(['AMF-NPM-01', 'AMF-NPM-06'], 'who works does not stand by', () => {
    expect(roles(of(3))).to.deep.equal(['a1 a2', 'a3 a4', 's1 s2 s3 s4']);
  });
  table.row(['AMF-NPM-02', 'AMF-NPM-07'], 'less room than is wanted', () => {
    expect(roles(of(2))).to.deep.equal(['a1 a2', 'a3 a4']);
    expect(roles(of(1, 4))).to.deep.equal(['a1 a2']);
  });
  table.row(['AMF-NPM-03', 'AMF-NPM-04', 'AMF-NPM-05'], 'units fail', () => {
    const world = of(3, 4, { autoRepair: false });
    world.error('c1', FAILOVER);
    expect(word(world.steps())).to.deep.equal(['CLEANUP c1', 'c3 REMOVE S3, c3 REMOVE S4', 'c3 ACTIVE S1 S2']);
    expect(roles(world)).to.deep.equal(['', 'a3 a4', 'a1 a2']);
    const spare = of(4);
    spare.error('c1', FAILOVER);
    spare.steps();
    expect(roles(spare)).to.deep.equal(['', 'a3 a4', 'a1 a2', 's1 s2 s3 s4']);
    const standby = of(4, 4, { autoRepair: false });
    standby.error('c3', FAILOVER);
    standby.steps();
    expect(roles(standby)).to.deep.equal(['a1 a2', 'a3 a4', '', 's1 s2 s3 s4']);
  });
  table.row('AMF-NPM-08', 'an exchange with several', () => {
    const world = running('nplusm', 4, 2, { group: { active: 1, standby: 3, maxActive: 2, maxStandby: 1 } });
    expect(roles(world)).to.deep.equal(['a1 a2', 's1', 's2', '']);
    expect(outcome(() => world.administer(SI_SWAP, S1))).to.equal('BAD_OPERATION');
  });
}

function otherModelRows(table: ConformanceTable): void {
  const nWay = (): World =>
    running('nway', 3, 3, { group: { maxActive: 2, maxStandby: 4 }, everyInstance: { standby: 2 } });
  const ranks = ({ model }: World, instance: string): string[] =>
    [...model.cluster.units].flatMap(({ configuration, state }) => {
      const rank = state.assignments[`safSi=${instance},safApp=A`]?.rank ?? 0;
      return rank > 0 ? [`${configuration.name} ${rank}`] : [];
    });
  table.row('AMF-NW-01', 'one works, two stand by in order', () => {
    const world = nWay();
    expect(roles(world)).to.deep.equal(['a1 s2 s3', 'a2 s1 s3', 'a3 s1 s2']);
    expect(ranks(world, 'S1')).to.deep.equal(['U2 1', 'U3 2']);
  });
  table.row('AMF-NW-02', 'the first that stands by takes over', () => {
    const world = nWay();
    world.nodes(2, 3);
    world.steps();
    expect(roles(world)).to.deep.equal(['', 'a1 a2 s3', 'a3 s1 s2']);
    expect(ranks(world, 'S1')).to.deep.equal(['U3 1']);
  });
  table.row(['AMF-NW-03', 'AMF-NW-04'], 'several work', () => {
    const world = new World('nwayactive', 3, ['S1'], { everyInstance: { active: 3 } });
    world.nodes(1, 2);
    world.steps();
    world.expire('start');
    world.steps();
    world.nodes(1, 2, 3);
    // Who comes later hears that others work already.
    expect(world.steps().at(-1)).to.match(/^c3 ACTIVE S1 \(ADD_ONE, STILL_ACTIVE, c1\)$/);
    world.nodes(1, 3);
    expect(world.steps()).to.deep.equal([]);
    expect(roles(world)).to.deep.equal(['a1', '', 'a1']);
    const [instance] = world.model.cluster.instances.values();
    expect(world.model.assignmentOf(instance!)).to.equal(3);
  });
  table.row(['AMF-NW-05', 'AMF-NW-06'], 'a unit for each instance, and a spare', () => {
    const world = running('noredundancy', 3, 2);
    expect(roles(world)).to.deep.equal(['a1', 'a2', '']);
    world.nodes(2, 3);
    expect(world.steps()).to.deep.equal(['c3 ACTIVE S1 (ADD_ONE, NEW_ASSIGN)']);
  });
  table.row(['AMF-NW-07', 'AMF-NW-08'], 'an instance depends on another one', () => {
    const dependencies = { instance: { S2: { dependencies: { S1: { tolerance: 500 } } } } };
    const world = new World('2n', 2, ['S1', 'S2'], dependencies);
    world.nodes(1, 2);
    const steps = world.steps().filter((step) => step.includes('ACTIVE'));
    expect(word(steps)).to.deep.equal(['c1 ACTIVE S1', 'c1 ACTIVE S2']);
    for (const isBack of [true, false]) {
      world.administer(LOCK, S1);
      world.steps();
      expect(roles(world)[0]).to.equal('a2');
      if (isBack) world.administer(UNLOCK, S1);
      world.steps();
      world.expire('tolerance');
      world.steps();
      expect(roles(world)[0]).to.equal(isBack ? 'a1 a2' : '');
    }
  });
}

function operatorRows(table: ConformanceTable): void {
  table.row(['AMF-ADM-01', 'AMF-ADM-08'], 'lock a unit, or its node', () => {
    for (const name of [U1, 'safAmfNode=n1']) {
      const world = running('2n', 2, 1);
      world.administer(LOCK, name);
      expect(word(world.steps())).to.deep.equal(['c1 QUIESCED S1', 'c2 ACTIVE S1', 'c1 REMOVE S1']);
      expect(world.component('c1').unit.isInService).to.equal(false);
    }
  });
  table.row(['AMF-ADM-02', 'AMF-ADM-03'], 'lock and unlock an instance', () => {
    const world = running('2n', 2, 1);
    world.administer(LOCK, S1);
    expect(word(world.steps())).to.deep.equal(['c1 QUIESCED S1', 'c1 REMOVE S1, c2 REMOVE S1']);
    const [instance] = world.model.cluster.instances.values();
    expect(world.model.assignmentOf(instance!)).to.equal(1);
    world.administer(UNLOCK, S1);
    world.steps();
    expect(roles(world)).to.deep.equal(['a1', 's1']);
  });
  table.row(['AMF-ADM-04', 'AMF-ADM-11'], 'shut down a unit, and do not wait for it', () => {
    const world = running('2n', 2, 1);
    world.administer(SHUTDOWN, U1);
    world.step(() => true);
    expect(roles(world)).to.deep.equal(['e1', 's1']);
    world.administer(LOCK, U1);
    expect(word(world.steps())).to.deep.equal(['c1 QUIESCED S1', 'c2 ACTIVE S1', 'c1 REMOVE S1']);
    const other = running('2n', 2, 1);
    other.administer(SHUTDOWN, U1);
    other.steps();
    expect(roles(other)).to.deep.equal(['', 'a1']);
    expect(other.component('c1').unit.state.admin).to.equal(2);
  });
  table.row(['AMF-ADM-05', 'AMF-ADM-06', 'AMF-ADM-07'], 'lock the instantiation', () => {
    const world = running('2n', 2, 1);
    expect(outcome(() => world.administer(LOCK_INSTANTIATION, U1))).to.equal('BAD_OPERATION');
    world.administer(LOCK, U1);
    world.steps();
    world.administer(LOCK_INSTANTIATION, U1);
    expect(word(world.steps())).to.deep.equal(['TERMINATE c1']);
    expect(world.component('c1').unit.presence).to.equal(Presence.UNINSTANTIATED);
    expect(outcome(() => world.administer(UNLOCK, U1))).to.equal('BAD_OPERATION');
    world.administer(UNLOCK_INSTANTIATION, U1);
    expect(word(world.steps())).to.deep.equal(['INSTANTIATE c1']);
  });
  table.row('AMF-ADM-09', 'restart a component', () => {
    const world = running('2n', 2, 1);
    const { name, unit: own } = world.component('c1');
    world.administer(RESTART, name);
    expect(word(world.steps())).to.deep.equal(['CLEANUP c1', 'INSTANTIATE c1', 'c1 ACTIVE S1']);
    expect(own.state.restarts).to.equal(0);
  });
  table.row('AMF-ADM-10', 'while work moves', () => {
    const world = running('2n', 3, 1);
    world.error('c1', FAILOVER);
    for (const name of [U2, U3, S1]) expect(outcome(() => world.administer(LOCK, name))).to.equal('TRY_AGAIN');
  });
  table.row('AMF-ADM-12', 'lock a group', () => {
    const world = running('2n', 2, 1);
    world.administer(LOCK, 'safSg=G,safApp=A');
    expect(word(world.steps())).to.deep.equal(['c1 QUIESCED S1', 'c1 REMOVE S1, c2 REMOVE S1']);
  });
}
