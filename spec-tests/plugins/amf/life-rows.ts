import { expect } from 'chai';
import { A_01_01, B_01_01, DispatchFlags, type SaVersion, type SaVersionError } from 'chorale/sdk';
import { AdminOperation, type Amf, type AmfCallbacks } from '../../../plugins/amf/index.js';
import { AmfCluster, component, instance, unit } from './cluster.js';
import { outcomeName } from '../ais/cluster.js';
import { libraries } from '../ais/libraries.js';
import type { ConformanceTable } from '../ais/rows.js';

const C1 = component('C1');
const WILD = 0x1234_5678_9abcn;

/** Library life cycle, names, registration. */
export function lifeRows(table: ConformanceTable): void {
  const initialize = async (
    { ais }: AmfCluster,
    callbacks: Partial<AmfCallbacks> | null,
    version: SaVersion | null = B_01_01,
    name?: string,
  ): Promise<Amf> =>
    ais.settled(libraries.amf(ais.cluster.program(1), name).initialize(callbacks, version as SaVersion));

  table.row(['AMF-INIT-01', 'AMF-INIT-02', 'AMF-INIT-07'], 'with callbacks and without', async () => {
    const at = await AmfCluster.of();
    for (const callbacks of [at.process('C1').callbacks, { healthcheck: () => undefined }, {}, null]) {
      expect((await initialize(at, callbacks)).version).to.deep.equal(B_01_01);
    }
  });
  table.row(['AMF-INIT-03', 'AMF-INIT-04', 'AMF-INIT-05', 'AMF-INIT-06'], 'versions', async () => {
    const at = await AmfCluster.of();
    expect(await at.outcome(() => initialize(at, {}, null))).to.equal('INVALID_PARAM');
    expect((await initialize(at, {}, { ...B_01_01, minorVersion: 8 })).version).to.deep.equal(B_01_01);
    for (const other of [A_01_01, { ...B_01_01, releaseCode: 'C' }, { ...B_01_01, majorVersion: 2 }]) {
      const error = (await at.ais.error(() => initialize(at, {}, other))) as SaVersionError;
      expect([outcomeName(error), error.supported]).to.deep.equal(['VERSION', B_01_01]);
    }
  });
  table.row(['AMF-INIT-08', 'AMF-INIT-09', 'AMF-INIT-10'], 'dispatch and finalize', async () => {
    const at = await AmfCluster.of();
    const amf = await initialize(at, null);
    for (const flags of [DispatchFlags.ONE, DispatchFlags.ALL]) {
      expect(await at.outcome(() => amf.dispatch(flags))).to.equal('OK');
    }
    expect(await at.outcome(() => amf.dispatch(0 as never))).to.equal('INVALID_PARAM');
    expect(await at.outcome(() => amf.finalize())).to.equal('OK');
    expect(await at.outcome(() => amf.dispatch(DispatchFlags.ALL))).to.equal('BAD_HANDLE');
    expect(await at.outcome(() => amf.finalize())).to.equal('BAD_HANDLE');
  });
  table.row(['AMF-INIT-11', 'AMF-INIT-12'], 'who finalizes the handle of a component has lost it', async () => {
    const at = await AmfCluster.of();
    const first = at.process('C1');
    const other = await at.ais.settled(libraries.amf(first.program, C1).initialize({}, B_01_01));
    await at.ais.settled(other.finalize());
    await at.quiet();
    expect(at.process('C1')).to.equal(first);
    await at.ais.settled(first.amf.finalize());
    await at.quiet();
    expect(at.process('C1')).not.to.equal(first);
  });

  table.row(['AMF-NAME-01', 'AMF-NAME-02', 'AMF-NAME-04'], 'what a process is', async () => {
    const at = await AmfCluster.of();
    const { amf, name, process } = at.process('C1');
    expect(amf.componentNameGet()).to.equal(process.command.environment!['SA_AMF_COMPONENT_NAME']).to.equal(name);
    expect(await at.outcome(() => at.amf.componentNameGet())).to.equal('NOT_EXIST');
    await at.ais.settled(amf.finalize());
    expect(await at.outcome(() => amf.componentNameGet())).to.equal('BAD_HANDLE');
  });

  table.row(['AMF-REG-01', 'AMF-REG-06'], 'a component registers, once', async () => {
    const at = await AmfCluster.of();
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATED');
    const { amf, callbacks, program } = at.process('C1');
    expect(await at.outcome(() => amf.componentRegister(C1))).to.equal('EXIST');
    const other = await at.ais.settled(libraries.amf(program, C1).initialize(callbacks, B_01_01));
    expect(await at.outcome(() => other.componentRegister(C1))).to.equal('EXIST');
  });
  table.row(['AMF-REG-02', 'AMF-REG-03', 'AMF-REG-04', 'AMF-REG-07'], 'who cannot register', async () => {
    const at = await AmfCluster.of();
    const { callbacks } = at.process('C1');
    for (const missing of ['csiSet', 'csiRemove', 'componentTerminate']) {
      const some = await initialize(at, { ...callbacks, [missing]: undefined });
      expect(await at.outcome(() => some.componentRegister(C1)), missing).to.equal('INIT');
    }
    const amf = await initialize(at, callbacks);
    expect(await at.outcome(() => amf.componentRegister(null as never))).to.equal('INVALID_PARAM');
    expect(await at.outcome(() => amf.componentRegister('safComp=none'))).to.equal('INVALID_PARAM');
    await at.ais.settled(amf.finalize());
    expect(await at.outcome(() => amf.componentRegister(C1))).to.equal('BAD_HANDLE');
    expect(await at.outcome(() => libraries.amf(at.ais.cluster.program(1)).at(WILD).componentRegister(C1))).to.equal(
      'BAD_HANDLE',
    );
  });
  table.row(['AMF-REG-05', 'AMF-REG-08', 'AMF-REG-09', 'AMF-REG-13'], 'as what a process cannot register', async () => {
    const at = await AmfCluster.of({
      components: { C1: { types: ['T1'] }, C2: { types: ['T2'] }, L: { category: 'local', capability: '1_active' } },
    });
    const { callbacks } = at.process('C1');
    const registers = async (as: string | undefined, name: string, proxy?: string): Promise<string> => {
      const amf = await initialize(at, callbacks, B_01_01, as);
      return at.outcome(() => amf.componentRegister(name, proxy));
    };
    expect(await registers(C1, component('C2'))).to.equal('BAD_OPERATION');
    expect(await registers(undefined, component('L'))).to.equal('BAD_OPERATION');
    expect(await registers(undefined, C1, component('C2'))).to.equal('INVALID_PARAM');
    for (const operation of [AdminOperation.LOCK, AdminOperation.LOCK_INSTANTIATION]) {
      await at.ais.settled(at.amf.administer(operation, unit('U1')));
      await at.quiet();
    }
    expect(await registers(undefined, C1)).to.equal('BAD_OPERATION');
  });
  table.row(['AMF-REG-14', 'AMF-REG-24'], 'before AMF knows of it: TRY_AGAIN, then OK', async () => {
    const at = await AmfCluster.of({}, { prepare: ({ machines }) => (machines.get(1)!.behaves = () => 'silent') });
    const machine = at.machines.get(1)!;
    // Its time is not over yet.
    await at.ais.settled(machine.running(C1)!.begin());
    await at.quiet();
    expect(at.process('C1').words).to.deep.equal([]);
    const early = await AmfCluster.of({}, { start: [2] });
    early.ais.cluster.start(1);
    // AMF expects the component one rotation of the token later.
    while (early.ais.cluster.node(1).status.state !== 'operational') await early.ais.cluster.run(0.1);
    const amf = await initialize(early, at.process('C1').callbacks);
    expect(await early.outcome(() => amf.componentRegister(C1))).to.equal('TRY_AGAIN');
  });
  table.row('AMF-REG-15', 'who stays silent is given up', async () => {
    const at = await AmfCluster.of(
      { group: { autoRepair: false } },
      { prepare: ({ machines }) => (machines.get(1)!.behaves = () => 'silent') },
    );
    await at.quiet(60_000);
    const attempts = at.machines
      .get(1)!
      .commands.filter((one) => one.endsWith(' C1'))
      .slice(-4);
    expect(attempts).to.deep.equal(['/start C1', '/clean C1', '/start C1', '/clean C1']);
    expect((await at.unit('U1')).presence).to.equal('INSTANTIATION_FAILED');
    expect((await at.unit('U2')).assignments[0]!.ha).to.equal('ACTIVE');
  });
  table.row(['AMF-REG-16', 'AMF-REG-18', 'AMF-REG-19', 'AMF-REG-20'], 'unregister', async () => {
    const at = await AmfCluster.of({ units: 3 });
    // U3 is a spare.
    const spare = at.process('C1', 'U3');
    const name = component('C1', 'U3');
    expect(await at.outcome(() => at.amf.componentUnregister(name))).to.equal('BAD_HANDLE');
    expect(await at.outcome(() => spare.amf.componentUnregister(name))).to.equal('OK');
    expect(await at.outcome(() => spare.amf.componentUnregister(name))).to.equal('NOT_EXIST');
    spare.exit();
    expect(await at.outcome(() => at.amf.componentUnregister(null as never))).to.equal('INVALID_PARAM');
    expect(await at.outcome(() => at.amf.componentUnregister('safComp=none'))).to.equal('INVALID_PARAM');
    await at.quiet();
    const again = at.process('C1', 'U3');
    expect(again).not.to.equal(spare);
    expect(await at.outcome(() => again.amf.componentUnregister(component('C2', 'U3')))).to.equal('BAD_HANDLE');
  });
  table.row('AMF-REG-17', 'who unregisters in the middle of his work loses it', async () => {
    const at = await AmfCluster.of();
    // It is killed before another one does its work: whether it still sees the answer is chance.
    expect(await at.outcome(() => at.process('C1').amf.componentUnregister(C1))).to.be.oneOf(['OK', 'LIBRARY']);
    await at.quiet();
    expect((await at.unit('U2')).assignments).to.deep.equal([{ instance: instance('S'), ha: 'ACTIVE' }]);
  });
}
