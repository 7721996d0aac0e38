import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import { AdminOperation, HaState, HealthCheckInvocation, RecommendedRecovery } from '../../../plugins/amf/index.js';
import { AmfCluster, component, unit, work, type ModelChanges } from './cluster.js';
import type { ComponentProgram } from './machine.js';
import { outcomeName } from '../ais/cluster.js';
import { libraries } from '../ais/libraries.js';
import type { ConformanceTable } from '../ais/rows.js';

const [P, D] = [component('P'), component('D')];

/** A proxy P with the work XP, and D, which it speaks for, with the work XD. */
export const proxied = (settings: object = {}): ModelChanges => ({
  components: {
    P: { types: ['TP'] },
    D: { types: ['TD'], category: 'proxied', proxyWork: 'XP', instantiate: '', cleanup: '', ...settings },
  },
  instances: { SP: { work: { XP: { type: 'TP' } } }, SD: { work: { XD: { type: 'TD' } } } },
});

/** What a process was told of a component. */
function toldOf({ told }: ComponentProgram, name: string): string[] {
  return told.filter((one) => one.arguments[0] === name).map((one) => one.name);
}

/** Components that others speak for. */
export function proxyRows(table: ConformanceTable): void {
  table.row(['AMF-PXY-01', 'AMF-PXY-02', 'AMF-PXY-06', 'AMF-REG-10'], 'a proxy starts what it speaks for', async () => {
    const at = await AmfCluster.of(proxied());
    const proxy = at.process('P');
    const own = proxy.told.findIndex((one) => one.name === 'csiSet' && one.arguments[0] === P);
    const start = proxy.told.findIndex((one) => one.name === 'proxiedComponentInstantiate');
    expect(start).to.be.above(own);
    expect(toldOf(proxy, D)).to.deep.equal(['proxiedComponentInstantiate', 'csiSet']);
    expect(await at.ais.settled(at.amf.haStateGet(D, work('XD', 'SD')))).to.equal(HaState.ACTIVE);
  });
  table.row('AMF-PXY-03', 'what it speaks for fails', async () => {
    const at = await AmfCluster.of(proxied());
    const proxy = at.process('P');
    await at.ais.settled(at.amf.componentErrorReport(D, 0n, RecommendedRecovery.COMPONENT_RESTART));
    await at.quiet();
    expect(toldOf(proxy, D).slice(2)).to.deep.equal([
      'proxiedComponentCleanup',
      'proxiedComponentInstantiate',
      'csiSet',
    ]);
    expect(at.process('P')).to.equal(proxy);
  });
  table.row('AMF-PXY-04', 'the proxy dies: what it speaks for goes on', async () => {
    const at = await AmfCluster.of(proxied());
    at.process('P').process.signal('SIGKILL');
    await at.quiet();
    const next = at.process('P');
    expect(toldOf(next, D)).to.deep.equal([]);
    expect(await at.ais.settled(at.amf.haStateGet(D, work('XD', 'SD')))).to.equal(HaState.ACTIVE);
    expect(await at.outcome(() => next.amf.componentRegister(D, P))).to.equal('OK');
    await at.quiet();
    expect(toldOf(next, D)).to.deep.equal([]);
  });
  table.row('AMF-PXY-05', 'its health', async () => {
    const at = await AmfCluster.of(proxied());
    const proxy = at.process('P');
    const { AMF_INVOKED } = HealthCheckInvocation;
    await at.ais.settled(proxy.amf.healthcheckStart(D, 'k', AMF_INVOKED, RecommendedRecovery.COMPONENT_RESTART));
    await at.quiet(150);
    expect(toldOf(proxy, D).at(-1)).to.equal('healthcheck');
  });
  table.row('AMF-PXY-07', 'what is started by its work', async () => {
    const at = await AmfCluster.of(proxied({ capability: 'non_preinstantiable' }));
    const [first, second] = [at.process('P'), at.process('P', 'U2')];
    expect(toldOf(first, D)).to.deep.equal(['csiSet']);
    expect(toldOf(second, component('D', 'U2')), 'a standby is not started').to.deep.equal([]);
    first.delayMs = () => (first.told.at(-1)!.arguments[0] === D ? 800 : 0);
    await at.administer(AdminOperation.LOCK, unit('U1'));
    expect(toldOf(first, D)).to.deep.equal(['csiSet', 'csiRemove']);
    expect(toldOf(second, component('D', 'U2')), 'before the first has ended').to.deep.equal([]);
    await at.quiet();
    expect(second.words.at(-1)).to.equal('ACTIVE XD');
  });
  table.row(
    ['AMF-REG-10', 'AMF-PXY-07'],
    'a proxy registers it through a second handle, when it is made active',
    async () => {
      const outcomes: string[] = [];
      const second: string[] = [];
      const began = (proxy: ComponentProgram): void => {
        const register = async (invocation: bigint): Promise<void> => {
          const note =
            (name: string) =>
            (asked: bigint): void => {
              second.push(name);
              void amf.response(asked, 'OK');
            };
          const own = { ...proxy.callbacks, csiSet: note('csiSet'), proxiedComponentCleanup: note('cleanup') };
          const amf = await libraries.amf(proxy.program, P).initialize(own, B_01_01, { dispatch: 'automatic' });
          outcomes.push(await amf.componentRegister(D, P).then(() => 'OK', outcomeName));
          await proxy.amf.response(invocation, 'OK');
        };
        proxy.answers = (callback, [name]) => {
          if (callback !== 'csiSet' || name !== P) return 'OK';
          void register(proxy.told.at(-1)!.arguments.at(-1) as bigint);
          return undefined;
        };
      };
      const prepare = ({ machines }: AmfCluster): void => void (machines.get(1)!.began = began);
      const at = await AmfCluster.of(proxied({ capability: 'non_preinstantiable' }), { prepare });
      expect(outcomes).to.deep.equal(['OK']);
      await at.ais.settled(at.amf.componentErrorReport(D, 0n, RecommendedRecovery.COMPONENT_RESTART));
      await at.quiet();
      expect(second).to.deep.equal(['csiSet', 'cleanup', 'csiSet']);
      expect(toldOf(at.process('P'), D)).to.deep.equal([]);
    },
  );
  table.row(
    ['AMF-REG-11', 'AMF-REG-12', 'AMF-REG-21', 'AMF-REG-22', 'AMF-REG-23'],
    'who registers and unregisters for others',
    async () => {
      const at = await AmfCluster.of(proxied());
      const { amf, callbacks, program } = at.process('P');
      const foreign = await at.ais.settled(libraries.amf(program, undefined).initialize(callbacks, B_01_01));
      expect(await at.outcome(() => foreign.componentRegister(D, P))).to.equal('NOT_EXIST');
      const some = { ...callbacks, proxiedComponentCleanup: undefined } as never;
      const without = await at.ais.settled(libraries.amf(program, P).initialize(some, B_01_01));
      expect(await at.outcome(() => without.componentRegister(D, P))).to.equal('INIT');
      const unregister = (name: string, proxy?: string): Promise<string> =>
        at.outcome(() => amf.componentUnregister(name, proxy));
      expect(await unregister(P)).to.equal('BAD_OPERATION');
      expect(await unregister(D, component('P', 'U2'))).to.equal('BAD_OPERATION');
      expect(await unregister(D, P)).to.equal('OK');
      await at.quiet();
      expect(await at.ais.settled(at.amf.haStateGet(D, work('XD', 'SD')))).to.equal(HaState.ACTIVE);
    },
  );
}
