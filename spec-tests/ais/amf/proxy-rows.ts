import { expect } from 'chai';
import { B_01_01 } from 'chorale/sdk';
import { HaState, HealthCheckInvocation, RecommendedRecovery } from '../../../plugins/amf/index.js';
import { AmfCluster, component, work } from './cluster.js';
import type { ModelChanges } from './cluster.js';
import type { ComponentProgram } from './machine.js';
import { libraries } from '../libraries.js';
import type { ConformanceTable } from '../rows.js';

const [P, D] = [component('P'), component('D')];

/** A proxy P with the work XP, and D, which it speaks for, with the work XD. */
const proxied = (settings: object = {}): ModelChanges => ({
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
    expect(toldOf(at.process('P'), D)).to.deep.equal(['csiSet']);
  });
  table.row(
    ['AMF-REG-11', 'AMF-REG-12', 'AMF-REG-21', 'AMF-REG-22', 'AMF-REG-23'],
    'who registers and unregisters for others',
    async () => {
      const at = await AmfCluster.of(proxied());
      const { amf, callbacks, program } = at.process('P');
      const stranger = await at.ais.settled(libraries.amf(program, P).initialize(callbacks, B_01_01));
      expect(await at.outcome(() => stranger.componentRegister(D, P))).to.equal('NOT_EXIST');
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
