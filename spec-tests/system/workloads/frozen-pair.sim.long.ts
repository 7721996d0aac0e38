import { expect } from 'chai';
import { KNOWN_GROUPS } from '../../../core/base/known-groups.js';
import { conditionsIn } from '../../../core/client/protocol/condition-views.js';
import { faultsOf } from '../../../core/client/protocol/faults.js';
import { pluginViews } from '../../../core/daemon/monitoring/overview/plugin-views.js';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { openFence } from '../../../plugins/fence/client.js';
import type { FenceEngine } from '../../../plugins/fence/engine.js';
import { warningsOf } from '../../../plugins/fence/warnings.js';
import type { ManagerEngine } from '../../../plugins/rgmanager/engine.js';
import type { ManagerRequest } from '../../../plugins/rgmanager/types.js';
import { amfOn } from '../../core/features/management/operated-cluster.js';
import {
  FENCE_SERVICE,
  POWER_SWITCH,
  TWO_NODE,
  WatchedCluster,
  fileOf,
} from '../../core/host/authority/pair-cluster.js';
import { Checker } from '../../plugins/fence/search/checker.js';
import { parseHistory } from '../../plugins/fence/search/history.js';
import { recover } from '../../plugins/fence/search/liveness.js';
import { narrowWorld } from '../../plugins/fence/search/narrow-world.js';
import { perform } from '../../plugins/fence/search/steps.js';

const NODES = [1, 2];
/** Longer than a failure's detection, the race of a pair and a fencing. */
const FAILOVER_MS = 30_000;

interface Setup {
  readonly manager: 'amf' | 'rgmanager';
  /** Unlike cman's, votequorum's `two_node` implies `wait_for_all`. */
  readonly provider: 'cman' | 'votequorum';
  /** The node that runs `shop`. */
  readonly owner: number;
}

function configurationOf({ manager, provider, owner }: Setup): string {
  if (provider === 'votequorum')
    return fileOf(2, TWO_NODE, FENCE_SERVICE, POWER_SWITCH, 'service {\nname: chorale/amf\n}\n');
  const nodes = NODES.map(
    (id) => `<clusternode name="n${id}" nodeid="${id}">
      <fence><method name="1"><device name="pdu" port="${id}"/></method></fence></clusternode>`,
  );
  const rm = `<rm>
    <failoverdomains><failoverdomain name="d" nofailback="1"><failoverdomainnode name="n${owner}"/></failoverdomain></failoverdomains>
    <service name="shop" domain="d"><script name="shop" file="/etc/init.d/shop"/></service>
    <service name="spare" autostart="0"><script name="spare" file="/etc/init.d/spare"/></service></rm>`;
  return `<cluster name="pair" config_version="1">
    <cman transport="udpu" two_node="1" expected_votes="1"/><totem token="1000" secauth="off"/>
    <clusternodes>${nodes.join('')}</clusternodes><fence_daemon post_fail_delay="0" post_join_delay="3"/>
    <fencedevices><fencedevice name="pdu" agent="fence_pdu"/></fencedevices>
    ${manager === 'amf' ? '<service name="chorale/amf"/>' : rm}</cluster>`;
}

describe('a frozen workload of a pair whose halves both keep quorum', function () {
  this.timeout(120_000);
  let cluster: WatchedCluster;
  let setup: Setup;
  /** By workload: the nodes that run it. */
  let active: Record<'shop' | 'spare', Set<number>>;
  /** The starts, the stops and the power cuts. */
  let actions: string[];
  afterEach(() => cluster.simulated.close());

  const engineOf = (id: number, name: string) => cluster.simulated.node(id).host.service(name)!.engine;
  const warningsOn = (id: number): string => warningsOf((engineOf(id, 'fence') as FenceEngine).status).join();

  function request(id: number, action: ManagerRequest['action'], service = 'shop'): Promise<unknown> {
    const engine = engineOf(id, 'rgmanager') as ManagerEngine;
    return cluster.simulated.settled(new Promise((resolve) => engine.request({ action, service }, resolve)));
  }

  async function freeze(id: number, on: boolean): Promise<void> {
    const { simulated } = cluster;
    if (setup.manager === 'rgmanager')
      expect(await request(id, on ? 'freeze' : 'unfreeze')).to.include({ code: 'success' });
    else {
      const amf = await amfOn(simulated, id);
      await simulated.settled(amf.perform(Operations.freeze, { application: 'safApp=shop', on }));
    }
  }

  function install(id: number): void {
    const { simulated } = cluster;
    const machine = simulated.machine(id);
    for (const [name, nodes] of Object.entries(active)) {
      machine.writeFile(`/etc/init.d/${name}`, '#!/bin/sh');
      machine.install(`/etc/init.d/${name}`, (script) => {
        const [action] = script.command.arguments!;
        if (action === 'start') actions.push(`start ${name} on ${id}${nodes.size > 0 ? ' twice' : ''}`);
        if (action === 'start') nodes.add(id);
        if (action === 'stop' && nodes.delete(id)) actions.push(`stop ${name} on ${id}`);
        script.exit(action === 'status' && !nodes.has(id) ? 3 : 0);
      });
    }
    machine.install('fence_pdu', (agent) => {
      const { input = '' } = agent.command;
      if (/action=(metadata|monitor|status)/.test(input)) return agent.exit(0);
      const victim = Number(/^port=(\d)/m.exec(input)![1]);
      const complete = (): void => {
        actions.push(`off ${victim}`);
        simulated.powerOff(victim);
        for (const nodes of Object.values(active)) nodes.delete(victim);
        if (machine.hasPower) agent.exit(0);
      };
      // The device completes a command whose sender has lost power.
      simulated.machine(victim).after(1000, complete);
    });
    const nodes = [setup.owner, 3 - setup.owner].map((node) => `n${node}`);
    const shop = { nodes, components: { shop: { agent: 'lsb:shop', commandTimeout: 2000 } } };
    machine.writeFile('amf.json', JSON.stringify({ applications: { shop } }));
  }

  async function start(given: Setup): Promise<void> {
    [setup, actions, active] = [given, [], { shop: new Set(), spare: new Set() }];
    cluster = await WatchedCluster.create(configurationOf(setup));
    NODES.forEach(install);
    await cluster.heal();
    expect([...active.shop]).to.deep.equal([setup.owner]);
    expect(await cluster.write(1)).to.equal(true);
    await freeze(1, true);
    await cluster.run(100);
    actions = [];
  }

  async function cut(): Promise<void> {
    cluster.simulated.partition([1], [2]);
    await cluster.run(FAILOVER_MS);
    expect(actions).to.deep.equal([]);
  }

  /** After the heal and an unfreeze, the cluster must take the running copy for its own, and must check it again. */
  async function assertUndisturbed(): Promise<void> {
    expect(await cluster.lostWrites()).to.deep.equal([]);
    await freeze(1, false);
    await cluster.run(5000);
    expect(actions).to.deep.equal([]);
    active.shop.clear();
    await cluster.simulated.until(() => active.shop.size === 1, 'the recovery');
  }

  /** The half of `winner` has fenced the other one, and has the only copy. */
  async function assertTakeover(winner: number): Promise<void> {
    await cluster.run(FAILOVER_MS);
    const moves = winner === setup.owner ? [] : [`start shop on ${winner}`];
    expect(actions).to.deep.equal([`off ${3 - winner}`, ...moves]);
    expect(await cluster.write(winner)).to.equal(true);
    expect(await cluster.lostWrites()).to.deep.equal([]);
    expect(active.shop.size).to.equal(1);
  }

  for (const owner of NODES) {
    for (const given of [
      { manager: 'rgmanager', provider: 'cman', owner },
      { manager: 'amf', provider: 'cman', owner },
      { manager: 'amf', provider: 'votequorum', owner },
    ] as const) {
      describe(JSON.stringify(given), () => {
        const other = 3 - owner;
        beforeEach(() => start(given));

        it('keeps running while the link is cut, again and again, and no half takes a write', async () => {
          for (let round = 0; round < 2; round++) {
            await cut();
            for (const id of NODES) expect(await cluster.write(id)).to.equal(false);
            for (const id of NODES) expect(warningsOn(id)).to.contain('all workloads are frozen');
            await cluster.heal();
            expect(await cluster.write(other)).to.equal(true);
          }
          await assertUndisturbed();
        });

        for (const end of ['crash', 'leave'] as const)
          it(`keeps running if the other daemon starts again after a ${end} during the cut`, async () => {
            const { simulated } = cluster;
            await cut();
            await simulated[end](other);
            await simulated.start(other);
            await cluster.run(3 * FAILOVER_MS);
            await assertUndisturbed();
          });

        it('has one copy if its own daemon restarts during the cut', async () => {
          await cut();
          cluster.simulated.crash(owner);
          await cluster.simulated.start(owner);
          await cluster.run(FAILOVER_MS);
          expect(await cluster.lostWrites()).to.deep.equal([]);
          await freeze(1, false);
          await cluster.run(5000);
          expect(active.shop.size).to.equal(1);
          expect(actions.join()).not.to.match(/twice|off/);
        });

        it('moves when an operator has fenced its node, and has unfrozen it', async () => {
          const { simulated } = cluster;
          await cut();
          const fence = await simulated.settled(openFence(simulated.program(other)));
          await simulated.settled(fence.fence(owner));
          await cluster.run(5000);
          await freeze(other, false);
          await assertTakeover(other);
        });

        if (given.manager === 'amf')
          for (const id of NODES)
            it(`has one copy if it is unfrozen during the cut on node ${id}`, async () => {
              await cut();
              await freeze(id, false);
              await assertTakeover(id);
            });
      });
    }

    describe(`of the resource manager on node ${owner}`, () => {
      beforeEach(() => start({ manager: 'rgmanager', provider: 'cman', owner }));

      for (const id of NODES) {
        it(`has one copy if node ${id} unfreezes it during the cut`, async () => {
          await cut();
          await freeze(id, false);
          await assertTakeover(id);
        });

        it(`lets node ${id} start another service only after the fencing`, async () => {
          await cut();
          await request(id, 'enable', 'spare');
          await cluster.run(FAILOVER_MS);
          expect(actions).to.deep.equal([`off ${3 - id}`, `start spare on ${id}`]);
        });
      }
    });
  }

  it("shows AMF's wait as a consequence of the delayed fencing", async () => {
    await start({ manager: 'amf', provider: 'cman', owner: 1 });
    await cut();
    const { host } = cluster.simulated.node(1);
    const views = pluginViews(['fence', 'amf'].map((name) => host.service(name)!));
    const faults = faultsOf(views.flatMap((view) => conditionsIn(view)));
    const { consequences } = faults.find(({ cause }) => cause.code === 'fence-pending')!;
    expect(consequences.map(({ code }) => code)).to.include('amf-starts-nothing');
  });

  for (const lagMs of [0, 2000, 4500, 5000, 5500, 7000, 10_000])
    it(`costs one node its power if node 2 unfreezes it, and node 1 does ${lagMs} ms later`, async () => {
      await start({ manager: 'rgmanager', provider: 'cman', owner: 1 });
      await cut();
      await freeze(2, false);
      await cluster.run(lagMs);
      if (cluster.simulated.machine(1).hasPower) await freeze(1, false);
      await cluster.run(FAILOVER_MS);
      expect(actions.filter((one) => one.startsWith('off'))).to.have.length(1);
      expect(active.shop.size).to.equal(1);
    });

  for (const group of ['pacemakerController', 'pacemakerFencer', 'dlm', 'fenced'] as const)
    it(`does not delay a fencing on which ${group} may rely`, async () => {
      await start({ manager: 'amf', provider: 'votequorum', owner: 1 });
      const { simulated } = cluster;
      for (const id of NODES)
        await simulated.settled(openCpg(simulated.program(id)).then((cpg) => cpg.join(KNOWN_GROUPS[group])));
      simulated.partition([1], [2]);
      await cluster.run(FAILOVER_MS);
      expect(actions).to.include('off 2');
    });
});

describe('a frozen workload of a pair whose halves both go on', () => {
  it('does not delay the fencing that ends the split brain', async () => {
    // These nodes cannot store their voters, like a node beside Corosync.
    const world = await narrowWorld(parseHistory('cman_pair 2 off rgmanager 20 1: split 2 1').setting);
    const { cluster, hosts } = world;
    try {
      await recover(world, (world.observer = new Checker(world)));
      const engine = cluster.node(1).host.service('rgmanager')!.engine as ManagerEngine;
      const request = { action: 'freeze', service: engine.status.services[0]!.name } as const;
      const result = new Promise((resolve) => engine.request(request, resolve));
      expect(await cluster.settled(result)).to.include({ code: 'success' });
      perform(world, 'split', world.host(2));
      await cluster.run(FAILOVER_MS);
      expect(hosts.filter(({ hasPower }) => hasPower)).to.have.length(1);
    } finally {
      cluster.close();
    }
  });
});
