import { expect } from 'chai';
import { checkConfiguration } from '../../../plugins/amf/configuration/index.js';
import { AdminOperation, readConfiguration } from '../../../plugins/amf/index.js';
import { AmfCluster, component, instance, modelM, unit } from './cluster.js';
import type { AmfMachine } from './machine.js';

const [D, P] = [component('D'), 'safComp=P,safSu=U1,safSg=G,safApp=B'];

/** The application A with the proxied component D, and B with the proxy P. */
function fileOf(settings: object): string {
  const modelOf = (name: string, own: object) =>
    modelM({
      units: 1,
      components: { [name]: { types: ['T'], ...own } },
      instances: { S: { work: { [`X${name}`]: { type: 'T' } } } },
    }) as { applications: { A: object } };
  const model = modelOf('D', { category: 'proxied', capability: 'non_preinstantiable', instantiate: '', ...settings });
  return JSON.stringify({ ...model, applications: { ...model.applications, B: modelOf('P', {}).applications.A } });
}

async function started(settings: object, behaves?: AmfMachine['behaves']) {
  const prepare = ({ machines }: AmfCluster): void =>
    void Object.assign(machines.get(1)!, { configuration: fileOf(settings) }, behaves && { behaves });
  const at = await AmfCluster.of({ units: 1 }, { prepare });
  const proxy = at.machines.get(1)!.running(P)!;
  const register = async (): Promise<void> => {
    await at.ais.settled(proxy.amf.componentRegister(D, P));
    await at.quiet();
  };
  return { at, register, told: () => proxy.told.filter((one) => one.arguments[0] === D).map(({ name }) => name) };
}

describe('AMF: a proxy in another application', () => {
  for (const proxyWork of ['XP', 'safCsi=XP,safSi=S,safApp=B', '']) {
    for (const [capability, ...first] of [
      ['non_preinstantiable'],
      ['x_active_and_y_standby', 'proxiedComponentInstantiate'],
    ]) {
      it(`starts a component with ${capability} and proxyWork "${proxyWork}"`, async () => {
        checkConfiguration(fileOf({ proxyWork }), 'amf.json');
        const { register, told } = await started({ proxyWork, capability });
        if (proxyWork === '') await register();
        expect(told()).to.deep.equal([...first, 'csiSet']);
      });
    }
  }

  it('must have the CSI that proxyWork names, but a daemon still reads such a file', () => {
    const file = fileOf({ proxyWork: 'none' });
    expect(() => checkConfiguration(file, 'amf.json')).to.throw('A/G/U1/D: proxyWork "none" names no CSI');
    readConfiguration(file, 'amf.json');
  });

  it('is awaited visibly, by an SU and an SI that can be locked', async () => {
    const { at } = await started({});
    for (const name of [unit('U1'), instance('S')]) {
      expect((await at.unit('U1')).waitsForProxy).to.equal(true);
      await at.administer(AdminOperation.LOCK, name);
      expect(await at.ais.settled(at.amf.isDone(AdminOperation.LOCK, name))).to.equal(true);
      expect((await at.unit('U1')).assignments).to.deep.equal([]);
      await at.administer(AdminOperation.UNLOCK, name);
    }
  });

  for (const how of ['exit', 'hang'] as const) {
    it(`hears nothing of a precautionary cleanup that ${how === 'exit' ? 'fails' : 'times out'}`, async () => {
      const settings = { cleanup: '/bad', cleanupTimeout: 3000 };
      const { at, register, told } = await started(settings, ({ program }) => (program === '/bad' ? how : 'well'));
      await register();
      await at.quiet(3000);
      expect(told()).to.deep.equal(['csiSet']);
      expect(at.machines.get(1)!.machine.processes.map(({ command }) => command.program)).to.deep.equal(['/start']);
    });
  }
});
