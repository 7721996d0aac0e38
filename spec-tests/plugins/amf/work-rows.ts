import { expect } from 'chai';
import { TrackFlags } from 'chorale/sdk';
import {
  AdminOperation,
  CsiFlags,
  GroupChange,
  HaState,
  RecommendedRecovery,
  Transition,
  type Amf,
  type CsiDescriptor,
  type ProtectionGroupBuffer,
} from '../../../plugins/amf/index.js';
import { AmfCluster, component, instance, unit, work } from './cluster.js';
import type { ComponentProgram, Told } from './machine.js';
import type { ConformanceTable } from '../ais/rows.js';

const { ACTIVE, STANDBY, QUIESCED, QUIESCING } = HaState;
const { LOCK, UNLOCK, SHUTDOWN, LOCK_INSTANTIATION } = AdminOperation;
const U1 = unit('U1');
const C1 = component('C1');
const X1 = work('X1');

interface Set {
  readonly at: number;
  readonly ha: HaState;
  readonly descriptor: CsiDescriptor;
  readonly invocation: bigint;
}

/** What a component was given, in order. */
function sets({ told }: ComponentProgram): Set[] {
  const isSet = ({ name }: Told): boolean => name === 'csiSet';
  return told.filter(isSet).map(({ at, arguments: [, ha, descriptor, invocation] }) => ({
    at,
    ha: ha as HaState,
    descriptor: descriptor as CsiDescriptor,
    invocation: invocation as bigint,
  }));
}

/** Assignment callbacks, the query of HA states, and protection groups. */
export function workRows(table: ConformanceTable): void {
  assignmentRows(table);
  answerRows(table);
  quiescingRows(table);
  endRows(table);
  stateRows(table);
  groupRows(table);
}

function assignmentRows(table: ConformanceTable): void {
  table.row(['AMF-CSI-01', 'AMF-CSI-02', 'AMF-CSI-03', 'AMF-CSI-04'], 'the first assignment', async () => {
    const attributes = { currency: ['EUR'], countries: ['DE', 'FR'] };
    const at = await AmfCluster.of({
      instances: { S: { work: { X1: { type: 'T1', attributes }, X2: { type: 'T2' } } } },
    });
    const [active] = sets(at.process('C1'));
    expect(active!.ha).to.equal(ACTIVE);
    const csiAttr = [
      { name: 'currency', value: 'EUR' },
      { name: 'countries', value: 'DE' },
      { name: 'countries', value: 'FR' },
    ];
    expect(active!.descriptor).to.deep.equal({
      csiFlags: CsiFlags.ADD_ONE,
      csiName: X1,
      activeCompName: '',
      transitionDescriptor: Transition.NEW_ASSIGN,
      standbyRank: 0,
      csiAttr,
    });
    const [standby] = sets(at.process('C1', 'U2'));
    expect(standby!.ha).to.equal(STANDBY);
    expect(standby!.descriptor).to.deep.include({ csiName: X1, activeCompName: C1, standbyRank: 1, csiAttr });
    expect(standby!.at).to.be.above(Math.max(active!.at, sets(at.process('C2'))[0]!.at));
  });
  table.row(
    ['AMF-CSI-14', 'AMF-CSI-29'],
    'after a failure: by component, who was quiesced and who was not',
    async () => {
      const at = await AmfCluster.of();
      await at.ais.settled(at.amf.componentErrorReport(C1, 0n, RecommendedRecovery.COMPONENT_FAILOVER));
      await at.quiet();
      const { NOT_QUIESCED, QUIESCED: WAS_QUIESCED } = Transition;
      for (const [name, transition] of [
        ['C1', NOT_QUIESCED],
        ['C2', WAS_QUIESCED],
      ] as const) {
        const { ha, descriptor } = sets(at.process(name, 'U2')).at(-1)!;
        expect(ha).to.equal(ACTIVE);
        expect(descriptor.transitionDescriptor, name).to.equal(transition);
        expect(descriptor.activeCompName).to.equal(component(name));
      }
    },
  );
  table.row(['AMF-CSI-15', 'AMF-CSI-24', 'AMF-CSI-25'], 'a switchover', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    await at.administer(LOCK, U1);
    expect(one.words).to.deep.equal(['ACTIVE X1', 'QUIESCED all', 'REMOVE all']);
    const next = sets(at.process('C1', 'U2')).at(-1)!;
    expect([next.ha, next.descriptor.transitionDescriptor]).to.deep.equal([ACTIVE, Transition.QUIESCED]);
    expect(next.at).to.be.above(sets(one).at(-1)!.at);
    expect(one.told.at(-1)!.at).to.be.above(next.at);
    expect(await at.outcome(() => at.amf.haStateGet(C1, X1))).to.equal('NOT_EXIST');
  });
  table.row('AMF-CSI-23', 'work that depends on other work', async () => {
    const dependent = { type: 'T2', dependencies: ['X1'] };
    const at = await AmfCluster.of({ instances: { S: { work: { X1: { type: 'T1' }, X2: dependent } } } });
    const [one, two] = [at.process('C1'), at.process('C2')];
    // An immediate answer may take no simulated time.
    one.delayMs = two.delayMs = () => 10;
    await at.administer(LOCK, instance('S'));
    await at.administer(UNLOCK, instance('S'));
    expect(sets(two).at(-1)!.at).to.be.above(sets(one).at(-1)!.at + 9);
    await at.administer(LOCK, U1);
    const quiescedAt = (program: ComponentProgram): number => sets(program).findLast(({ ha }) => ha === QUIESCED)!.at;
    expect(quiescedAt(one)).to.be.above(quiescedAt(two) + 9);
  });
  table.row('AMF-CSI-30', 'several instances change together: one callback for each component', async () => {
    const both = { work: { X1: { type: 'T1' }, X2: { type: 'T2' } } };
    const at = await AmfCluster.of({ instances: { S: both, S2: both } });
    await at.administer(LOCK, U1);
    const changes = sets(at.process('C1', 'U2')).filter(({ ha }) => ha === ACTIVE);
    expect(changes.map(({ descriptor }) => descriptor.csiFlags)).to.deep.equal([CsiFlags.TARGET_ALL]);
  });
  table.row('AMF-CSI-31', 'after a restart: as before, with nobody named', async () => {
    const at = await AmfCluster.of();
    at.process('C1').exit(1);
    await at.quiet();
    const [{ ha, descriptor }, ...more] = sets(at.process('C1')) as [Set, ...Set[]];
    expect(more).to.deep.equal([]);
    expect(ha).to.equal(ACTIVE);
    expect(descriptor).to.deep.include({ csiFlags: CsiFlags.ADD_ONE, csiName: X1, activeCompName: '' });
    expect(descriptor.transitionDescriptor).to.equal(Transition.NEW_ASSIGN);
  });
}

function answerRows(table: ConformanceTable): void {
  /** Gives the work of S again, with a component that answers otherwise. */
  const given = async (at: AmfCluster, answer: 'ERR_FAILED_OPERATION' | undefined): Promise<ComponentProgram> => {
    await at.administer(LOCK, instance('S'));
    const one = at.process('C1');
    one.answers = (name) => (name === 'csiSet' ? answer : 'OK');
    await at.administer(UNLOCK, instance('S'));
    return one;
  };
  table.row(
    ['AMF-CSI-05', 'AMF-CSI-11', 'AMF-CSI-12', 'AMF-HA-02', 'AMF-HA-07'],
    'what is answered is in effect',
    async () => {
      const at = await AmfCluster.of();
      const one = await given(at, undefined);
      expect(await at.outcome(() => at.amf.haStateGet(C1, X1))).to.equal('NOT_EXIST');
      const { invocation } = sets(one).at(-1)!;
      const state = one.amf.response(invocation, 'OK').then(() => one.amf.haStateGet(C1, X1));
      expect(await at.ais.settled(state)).to.equal(ACTIVE);
    },
  );
  table.row(['AMF-CSI-06', 'AMF-CSI-07'], 'it refuses, or says nothing', async () => {
    for (const answer of ['ERR_FAILED_OPERATION', undefined] as const) {
      const at = await AmfCluster.of();
      const one = await given(at, answer);
      await at.quiet(10_000);
      expect(at.process('C1')).not.to.equal(one);
      expect((await at.unit('U1')).assignments[0]!.ha).to.equal('ACTIVE');
    }
  });
  table.row(['AMF-CSI-08', 'AMF-CSI-09', 'AMF-CSI-10', 'AMF-CSI-13'], 'answers that nobody waits for', async () => {
    const at = await AmfCluster.of();
    const { amf, told } = at.process('C1');
    const given = told.at(-1)!.arguments.at(-1) as bigint;
    for (const invocation of [given, 999n, 0n, 2n ** 50n]) {
      expect(await at.outcome(() => amf.response(invocation, 'OK')), `${invocation}`).to.equal('INVALID_PARAM');
    }
    expect(await at.outcome(() => amf.response(given, 'ERR_BUSY' as never))).to.equal('INVALID_PARAM');
    await at.ais.settled(amf.finalize());
    expect(await at.outcome(() => amf.response(given, 'OK'))).to.equal('BAD_HANDLE');
  });
}

function quiescingRows(table: ConformanceTable): void {
  const finishing = async (): Promise<{
    readonly at: AmfCluster;
    readonly one: ComponentProgram;
    readonly asked: bigint;
  }> => {
    const at = await AmfCluster.of({ components: { C1: { types: ['T1', 'T2'] } } });
    await at.administer(SHUTDOWN, U1);
    const one = at.process('C1');
    const { ha, invocation } = sets(one).at(-1)!;
    expect(ha).to.equal(QUIESCING);
    return { at, one, asked: invocation };
  };
  table.row(
    ['AMF-CSI-16', 'AMF-CSI-17', 'AMF-CSI-18', 'AMF-CSI-19', 'AMF-CSI-20'],
    'accepted work is finished',
    async () => {
      const { at, one, asked } = await finishing();
      const complete = (invocation: bigint, result: unknown = 'OK'): Promise<string> =>
        at.outcome(() => one.amf.csiQuiescingComplete(invocation, result as never));
      expect((await at.unit('U2')).assignments[0]!.ha).to.equal('STANDBY');
      expect(await at.ais.settled(one.amf.haStateGet(C1, X1))).to.equal(QUIESCING);
      const other = sets(at.process('C1', 'U2')).at(-1)!.invocation;
      expect([await complete(other), await complete(0n), await complete(999n)]).to.deep.equal(
        Array(3).fill('INVALID_PARAM'),
      );
      expect(await complete(asked, 'ERR_BUSY')).to.equal('INVALID_PARAM');
      expect([await complete(asked), await complete(asked)]).to.deep.equal(['OK', 'INVALID_PARAM']);
      await at.quiet();
      expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
      expect((await at.unit('U1')).admin).to.equal('LOCKED');
    },
  );
  table.row(['AMF-CSI-21', 'AMF-CSI-22'], 'it cannot finish, or never says so', async () => {
    for (const says of [true, false]) {
      const { at, one, asked } = await finishing();
      if (says) {
        const answer = at.outcome(() => one.amf.csiQuiescingComplete(asked, 'ERR_FAILED_OPERATION'));
        expect(await answer).to.be.oneOf(['OK', 'LIBRARY']);
      }
      await at.quiet(says ? 500 : 10_500);
      expect(one.process.running).to.equal(false);
      expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
    }
  });
}

function endRows(table: ConformanceTable): void {
  table.row('AMF-CSI-26', 'it does not let go', async () => {
    for (const answer of ['ERR_FAILED_OPERATION', undefined] as const) {
      const at = await AmfCluster.of();
      const one = at.process('C1');
      one.answers = (name) => (name === 'csiRemove' ? answer : 'OK');
      await at.administer(LOCK, U1);
      await at.quiet(10_000);
      expect(one.process.running).to.equal(false);
      expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
    }
  });
  table.row(['AMF-CSI-27', 'AMF-CSI-28'], 'it is asked to end, and does or is ended', async () => {
    for (const answer of ['OK', undefined] as const) {
      const at = await AmfCluster.of();
      const one = at.process('C1');
      one.answers = (name) => (name === 'componentTerminate' ? answer : 'OK');
      await at.administer(LOCK, U1);
      at.commands();
      await at.administer(LOCK_INSTANTIATION, U1);
      await at.quiet(10_000);
      expect(one.words.at(-1)).to.equal('componentTerminate');
      expect(one.process.running).to.equal(false);
      expect(at.commands()).to.deep.equal(answer === 'OK' ? [] : ['/clean C1']);
      expect((await at.unit('U1')).presence).to.equal('UNINSTANTIATED');
    }
  });
}

function stateRows(table: ConformanceTable): void {
  table.row(['AMF-HA-01', 'AMF-HA-03', 'AMF-HA-04', 'AMF-HA-05', 'AMF-HA-06'], 'who has which state', async () => {
    const at = await AmfCluster.of();
    expect(await at.ais.settled(at.amf.haStateGet(C1, X1))).to.equal(ACTIVE);
    expect(await at.ais.settled(at.amf.haStateGet(component('C1', 'U2'), X1))).to.equal(STANDBY);
    const outcome = (one: unknown, other: unknown): Promise<string> =>
      at.outcome(() => at.amf.haStateGet(one as string, other as string));
    expect(await outcome(component('C2'), X1)).to.equal('NOT_EXIST');
    expect(await outcome(C1, 'safCsi=none')).to.equal('NOT_EXIST');
    expect(await outcome('safComp=none', X1)).to.equal('NOT_EXIST');
    expect([await outcome(null, X1), await outcome(C1, null)]).to.deep.equal(['INVALID_PARAM', 'INVALID_PARAM']);
    await at.ais.settled(at.amf.finalize());
    expect(await outcome(C1, X1)).to.equal('BAD_HANDLE');
  });
}

function groupRows(table: ConformanceTable): void {
  const { CURRENT, CHANGES, CHANGES_ONLY } = TrackFlags;
  const { NO_CHANGE, ADDED, REMOVED, STATE_CHANGE } = GroupChange;
  const follower = async (
    at: AmfCluster,
  ): Promise<{ readonly amf: Amf; readonly seen: (readonly [string, number])[] }> => {
    const seen: (readonly [string, number])[] = [];
    const amf = await at.client({
      protectionGroupTrack: (csiName, { notification }, numberOfMembers, error) => {
        expect([csiName, error]).to.deep.equal([X1, undefined]);
        const words = notification.map(
          ({ member, change }) => `${/U\d/.exec(member.compName)![0]} ${member.haState} ${change}`,
        );
        seen.push([words.join(), numberOfMembers]);
      },
    });
    return { amf, seen };
  };
  table.row(['AMF-PG-01', 'AMF-PG-02', 'AMF-PG-03', 'AMF-PG-04'], 'the members, in a buffer', async () => {
    const at = await AmfCluster.of();
    for (const room of [{ capacity: 8 }, {}]) {
      const buffer: ProtectionGroupBuffer = { ...room, numberOfItems: 0, notification: [] };
      await at.ais.settled(at.amf.protectionGroupTrack(X1, CURRENT, buffer));
      const member = (of: string, haState: HaState, rank: number) => ({
        member: { compName: component('C1', of), haState, rank },
        change: NO_CHANGE,
      });
      expect(buffer.notification).to.deep.equal([member('U1', ACTIVE, 0), member('U2', STANDBY, 1)]);
    }
    const short = { capacity: 1, numberOfItems: 0, notification: [] };
    expect(await at.outcome(() => at.amf.protectionGroupTrack(X1, CURRENT, short))).to.equal('NO_SPACE');
    expect(short.numberOfItems).to.equal(2);
    const none = { capacity: 0, numberOfItems: 0, notification: [] };
    expect(await at.outcome(() => at.amf.protectionGroupTrack(X1, CURRENT, none))).to.equal('INVALID_PARAM');
  });
  table.row(
    ['AMF-PG-05', 'AMF-PG-06', 'AMF-PG-07', 'AMF-PG-08', 'AMF-PG-09', 'AMF-PG-10', 'AMF-PG-11'],
    'by the callback, and what cannot be tracked',
    async () => {
      const at = await AmfCluster.of();
      const { amf, seen } = await follower(at);
      await at.ais.settled(amf.protectionGroupTrack(X1, CURRENT));
      await at.quiet();
      expect(seen).to.deep.equal([[`U1 ${ACTIVE} ${NO_CHANGE},U2 ${STANDBY} ${NO_CHANGE}`, 2]]);
      const outcome = (by: Amf, name: unknown, flags: number): Promise<string> =>
        at.outcome(() => by.protectionGroupTrack(name as string, flags));
      for (const flags of [CURRENT, CHANGES, CHANGES_ONLY]) expect(await outcome(at.amf, X1, flags)).to.equal('INIT');
      for (const flags of [CHANGES | CHANGES_ONLY, 0]) expect(await outcome(amf, X1, flags)).to.equal('BAD_FLAGS');
      expect(await outcome(amf, 'safCsi=none', CURRENT)).to.equal('NOT_EXIST');
      expect(await outcome(amf, null, CURRENT)).to.equal('INVALID_PARAM');
      await at.ais.settled(amf.finalize());
      expect(await outcome(amf, X1, CURRENT)).to.equal('BAD_HANDLE');
    },
  );
  table.row(['AMF-PG-12', 'AMF-PG-13', 'AMF-PG-14'], 'changes', async () => {
    const at = await AmfCluster.of({ group: { autoRepair: false } });
    const [all, some] = [await follower(at), await follower(at)];
    await at.ais.settled(all.amf.protectionGroupTrack(X1, CHANGES));
    await at.ais.settled(some.amf.protectionGroupTrack(X1, CHANGES_ONLY));
    const { COMPONENT_FAILOVER } = RecommendedRecovery;
    await at.ais.settled(at.amf.componentErrorReport(component('C1', 'U2'), 0n, COMPONENT_FAILOVER));
    await at.quiet();
    expect(some.seen.splice(0)).to.deep.equal([[`U2 ${STANDBY} ${REMOVED}`, 1]]);
    expect(all.seen.splice(0)).to.deep.equal([[`U1 ${ACTIVE} ${NO_CHANGE},U2 ${STANDBY} ${REMOVED}`, 1]]);
    await at.administer(AdminOperation.REPAIRED, unit('U2'));
    expect(some.seen.splice(0)).to.deep.equal([[`U2 ${STANDBY} ${ADDED}`, 2]]);
    all.seen.length = 0;
    await at.administer(AdminOperation.SI_SWAP, instance('S'));
    expect(all.seen[0]).to.deep.equal([`U1 ${QUIESCED} ${STATE_CHANGE},U2 ${STANDBY} ${NO_CHANGE}`, 2]);
    expect(all.seen.at(-1)).to.deep.equal([`U1 ${STANDBY} ${STATE_CHANGE},U2 ${ACTIVE} ${NO_CHANGE}`, 2]);
  });
  table.row(['AMF-PG-15', 'AMF-PG-16', 'AMF-PG-17'], 'an end of tracking', async () => {
    const at = await AmfCluster.of();
    const { amf, seen } = await follower(at);
    const stop = (name: unknown): Promise<string> => at.outcome(() => amf.protectionGroupTrackStop(name as string));
    expect([await stop(X1), await stop('safCsi=none')]).to.deep.equal(['NOT_EXIST', 'NOT_EXIST']);
    await at.ais.settled(amf.protectionGroupTrack(X1, CHANGES));
    expect([await stop(X1), await stop(X1), await stop(null)]).to.deep.equal(['OK', 'NOT_EXIST', 'INVALID_PARAM']);
    await at.administer(LOCK, U1);
    expect(seen).to.deep.equal([]);
    await at.ais.settled(amf.finalize());
    expect(await stop(X1)).to.equal('BAD_HANDLE');
  });
}
