import { expect } from 'chai';
import { SimulatedCluster, type ConfiguredCluster } from 'chorale/testing';
import { loadConfig } from '../../../core/daemon/config/load.js';
import type { Environment } from '../../../core/daemon/config/environment.js';
import { defaultSource } from '../../../core/daemon/config/sources/default.js';
import { dutiesPart } from '../../../core/daemon/parts/duties.js';
import type { Part } from '../../../core/daemon/parts/part.js';
import type { MachineCluster } from '../../../core/sdk/testing/configured/cluster.js';
import { fakeHost } from '../../core/daemon/config/host.js';

const WEB = '<rm><service name="web"><script name="web" file="/srv/web"/></service></rm>';

function fileOf({ agent = 'fence_power', rm = WEB, version = 1, more = '' } = {}): string {
  const fence = (id: number): string =>
    agent && `<fence><method name="1"><device name="power" port="${id}"/></method></fence>`;
  const nodes = [1, 2, 3].map((id) => `<clusternode name="10.0.0.${id}" nodeid="${id}">${fence(id)}</clusternode>`);
  return `<cluster name="shop" config_version="${version}">
  <cman transport="udpu" disable_openais="1"/><totem token="1000" secauth="off"/><clusternodes>${nodes.join('')}</clusternodes>
  <fencedevices><fencedevice name="power" vouched="yes" agent="${agent || 'fence_power'}"/></fencedevices>${rm}${more}
</cluster>`;
}

describe('the fence devices and services of a cluster.conf', () => {
  async function loaded(text: string, host: Partial<Environment> = {}): Promise<string> {
    const source = { name: '/etc/cluster/cluster.conf', read: async () => Buffer.from(text) };
    const { config } = await loadConfig(source, { ...fakeHost(), ...host });
    return config.services.flatMap(({ name }) => /fence|rgmanager/.exec(name) ?? []).join(' ');
  }

  it('load the plugins that they need', async () => {
    expect(await loaded(fileOf())).to.equal('fence rgmanager');
    expect(await loaded(fileOf({ more: '<service name="chorale/rgmanager"/>' }))).to.equal('rgmanager fence');
    expect(await loaded(fileOf({ agent: '' }))).to.equal('rgmanager');
    expect(await loaded(fileOf({ rm: '<rm><failoverdomains/><resources/></rm>' }))).to.equal('fence');
    expect(await loaded(fileOf({ rm: WEB.replace('<rm', '<rm disabled="1"') }))).to.equal('fence');
  });

  it('are left to the original daemons and to Pacemaker, unless the file lists the plugin', async () => {
    const findProgram = (name: string): string => `/usr/sbin/${name}`;
    const withCib = (cib: string) => ({ pacemakerConfiguration: async () => cib });
    expect(await loaded(fileOf(), { findProgram })).to.equal('');
    expect(await loaded(fileOf({ more: '<service name="chorale/fence"/>' }), { findProgram })).to.equal('fence');
    expect(await loaded(fileOf({ agent: 'fence_pcmk' }))).to.equal('');
    expect(await loaded(fileOf(), withCib('<primitive id="a" class="stonith"/>'))).to.equal('rgmanager');
    expect(await loaded(fileOf(), withCib('<primitive id="a" class="ocf"/>'))).to.equal('fence');
    expect(await loaded(fileOf(), withCib('<cib><resources/></cib>'))).to.equal('fence rgmanager');
  });

  it('are found without -c on a host that has no corosync.conf', () => {
    expect(defaultSource({}, (path) => path.endsWith('cluster.conf'))).to.equal('/etc/cluster/cluster.conf');
    for (const exists of [true, false]) expect(defaultSource({}, () => exists)).to.match(/corosync\.conf$/);
  });

  describe('in a cluster', () => {
    let cluster: MachineCluster;
    let running: Set<number>;
    let fenced: number[];
    afterEach(() => cluster.close());

    async function create(text: string): Promise<void> {
      cluster = (await SimulatedCluster.fromConfiguration(text)) as ConfiguredCluster as MachineCluster;
      [running, fenced] = [new Set(), []];
      for (const id of cluster.nodeIds) {
        cluster.machine(id).install('/srv/web', (process) => {
          const action = process.command.arguments?.at(-1);
          if (action === 'start') running.add(id);
          if (action === 'stop') running.delete(id);
          process.exit(action === 'status' && !running.has(id) ? 3 : 0);
        });
        cluster.machine(id).install('/usr/sbin/fence_power', (process) => {
          const input = String(process.command.input ?? '');
          const victim = Number(/^port=(\d)/m.exec(input)?.[1]);
          if (/^action=(reboot|off)/m.test(input) || (victim > 0 && !/^action=/m.test(input))) {
            fenced.push(victim);
            running.delete(victim);
            cluster.powerOff(victim);
          }
          process.exit(0);
        });
      }
    }

    const unserved = async (): Promise<string[]> =>
      ((await dutiesPart.create(cluster.daemon(1), {})) as Part).conditions!().map(({ text }) => text);

    it('run and fail over, also if a push has added them', async () => {
      await create(fileOf({ agent: '', rm: '' }));
      await cluster.start();
      await cluster.run(3000);
      await cluster.settled(cluster.daemon(1).push(fileOf({ version: 2 })));
      await cluster.until(() => running.size > 0, 'the service');
      expect(await unserved()).to.deep.equal([]);
      const [owner] = running;
      cluster.crash(owner!);
      await cluster.until(() => running.size > 0 && !running.has(owner!), 'a failover');
      expect(fenced).to.deep.equal([owner]);
    });

    it('neither fence a member that lacks the plugins, as during an upgrade, nor start what it may run', async () => {
      await create(fileOf());
      cluster.machine(3).configuration = fileOf({ agent: 'fence_pcmk' });
      await cluster.start();
      await cluster.run(40_000);
      expect([fenced, running.size]).to.deep.equal([[], 0]);
      cluster.machine(3).configuration = fileOf();
      await cluster.leave(3);
      await cluster.start(3);
      await cluster.until(() => running.size > 0, 'the service');
    });

    it('are a critical warning if they are left to programs that do not run', async () => {
      await create(fileOf({ agent: 'fence_pcmk' }));
      await cluster.start();
      await cluster.formed(1, 2, 3);
      expect((await unserved()).map((text) => text.split(',')[0])).to.deep.equal([
        'a failed node is not fenced',
        'no service runs',
      ]);
    });
  });
});
