import { expect } from 'chai';
import type { MachineCluster } from '../../../core/sdk/testing/configured/cluster.js';
import { SimulatedCluster } from 'chorale/testing';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { Operations } from '../../../plugins/amf/protocol.js';
import { RULES } from '../../../plugins/amf/rules.js';
import type { FenceEngine } from '../../../plugins/fence/engine.js';
import { warningsOf } from '../../../plugins/fence/warnings.js';
import type { ManagerEngine } from '../../../plugins/rgmanager/engine.js';
import { amfOn } from '../../core/features/management/operated-cluster.js';

const NODES = [1, 2, 3];

interface Setup {
  readonly manager: 'amf' | 'rgmanager';
  /** The attributes of `fence_daemon`. Without them, the fence service is not loaded. */
  readonly fencing?: string;
  readonly hasLeases?: boolean;
  /** The operator has written that no takeover waits for fencing. */
  readonly isWaived?: boolean;
}

function fileOf({ manager, fencing, hasLeases, isWaived }: Setup): string {
  const nodes = NODES.map(
    (id) => `<clusternode name="n${id}" nodeid="${id}">
      <fence><method name="1"><device name="pdu" port="${id}"/></method></fence></clusternode>`,
  );
  const services = ['shop', 'other'].map(
    (name) => `<service name="${name}" domain="d"><script name="${name}" file="/etc/init.d/${name}"/></service>`,
  );
  const rm = `<rm${isWaived ? ' fencing="no"' : ''}>${services.join('')}<failoverdomains>
    <failoverdomain name="d" nofailback="1"><failoverdomainnode name="n1"/></failoverdomain></failoverdomains></rm>`;
  const fence = `<service name="chorale/fence"/><fence_daemon ${fencing}/>
    <fencedevices><fencedevice name="pdu" agent="fence_pdu"/></fencedevices>`;
  const listed = nodes.map((node) => (fencing === undefined ? node.replace(/<fence>.*<\/fence>/, '') : node));
  return `<cluster name="test" config_version="1">
    <totem token="1000" consensus="1200"${hasLeases ? ' host_timeout="500"' : ''}/>
    <clusternodes>${listed.join('')}</clusternodes>${fencing === undefined ? '' : fence}
    <service name="chorale/${manager}"/>${manager === 'rgmanager' ? rm : ''}</cluster>`;
}

function amfFileOf({ isWaived }: Setup, names: readonly string[]): string {
  const applicationOf = (name: string) => ({
    nodes: NODES.map((id) => `n${id}`),
    ...(isWaived && { fencing: false }),
    components: { [name]: { agent: `lsb:${name}`, commandTimeout: 2000 } },
  });
  return JSON.stringify({ applications: Object.fromEntries(names.map((name) => [name, applicationOf(name)])) });
}

describe('a frozen workload without quorum', function () {
  this.timeout(120_000);
  let cluster: MachineCluster;
  let setup: Setup;
  /** The nodes that run `shop`, and those that run `other`, which is not frozen. */
  let active: Record<'shop' | 'other', Set<number>>;
  /** The starts and stops of `shop`. */
  let actions: string[];
  let canFence: boolean;
  afterEach(() => cluster.close());

  const engineOf = (id: number) => cluster.node(id).host.service(setup.manager)!.engine;
  const cutAll = (): void => cluster.partition([1], [2], [3]);

  function powerOff(id: number): void {
    cluster.powerOff(id);
    for (const nodes of Object.values(active)) nodes.delete(id);
  }

  async function freeze(on: boolean, name = 'shop'): Promise<void> {
    if (setup.manager === 'amf') {
      const amf = await amfOn(cluster, 2);
      await cluster.settled(amf.perform(Operations.freeze, { application: `safApp=${name}`, on }));
    } else {
      const request = { action: on ? 'freeze' : 'unfreeze', service: name } as const;
      const result = new Promise((resolve) => (engineOf(2) as ManagerEngine).request(request, resolve));
      expect(await cluster.settled(result)).to.include({ code: 'success' });
    }
  }

  async function start(given: Setup): Promise<void> {
    [setup, actions, canFence] = [given, [], true];
    active = { shop: new Set(), other: new Set() };
    cluster = (await SimulatedCluster.fromConfiguration(fileOf(setup))) as MachineCluster;
    for (const id of NODES) {
      const machine = cluster.machine(id);
      for (const [name, nodes] of Object.entries(active)) {
        machine.writeFile(`/etc/init.d/${name}`, '#!/bin/sh');
        machine.install(`/etc/init.d/${name}`, (script) => {
          const [action] = script.command.arguments!;
          const changes = action === 'start' || (action === 'stop' && nodes.has(id));
          if (name === 'shop' && changes)
            actions.push(`${action} on ${id}${nodes.size > 0 && action === 'start' ? ' twice' : ''}`);
          if (changes) nodes[action === 'start' ? 'add' : 'delete'](id);
          script.exit(action === 'status' && !nodes.has(id) ? 3 : 0);
        });
      }
      const { control } = machine;
      const reset = (): void => {
        for (const nodes of Object.values(active)) nodes.delete(id);
        control.reset();
      };
      machine.control = { ...control, reset };
      machine.install('fence_pdu', (agent) => {
        const { input = '' } = agent.command;
        const victim = /action=(monitor|status)/.test(input) ? undefined : /^port=(\d)/m.exec(input)?.[1];
        if (victim !== undefined && canFence) powerOff(Number(victim));
        agent.exit(canFence ? 0 : 1);
      });
      machine.writeFile('amf.json', amfFileOf(setup, ['shop', 'other']));
    }
    await cluster.start();
    await cluster.until(() => active.shop.has(1) && active.other.has(1), 'the first starts');
    await cluster.run(2000);
    await freeze(true);
    await cluster.run(100);
    actions = [];
  }

  /** After an unfreeze, the cluster must take the running copy for its own, and must check it again. */
  async function assertUndisturbed(): Promise<void> {
    await cluster.formed(1, 2, 3);
    await cluster.until(() => active.other.size === 1, 'the start of the other workload');
    await freeze(false);
    await cluster.run(5000);
    expect(actions).to.deep.equal([]);
    active.shop.delete(1);
    await cluster.until(() => active.shop.size === 1, 'the recovery');
  }

  for (const given of [
    { manager: 'amf' },
    { manager: 'amf', hasLeases: true },
    { manager: 'amf', fencing: '', hasLeases: true },
    { manager: 'rgmanager', hasLeases: true },
    { manager: 'rgmanager', fencing: 'clean_start="1"' },
  ] as const) {
    describe(JSON.stringify(given), () => {
      beforeEach(() => start(given));

      it('keeps running while all links are cut, also if the other daemons restart meanwhile', async () => {
        cutAll();
        await cluster.run(20_000);
        expect([...active.other]).to.deep.equal([]);
        if (given.manager === 'amf')
          expect((engineOf(1) as AmfEngine).workloads[0]).to.include({ state: 'frozen on n1' });
        cluster.partition();
        await cluster.until(() => active.other.size === 1, 'the start of the other workload');
        cutAll();
        await cluster.run(5000);
        for (const id of [2, 3]) powerOff(id);
        await cluster.start(2, 3);
        await cluster.run(3000);
        cluster.partition();
        await assertUndisturbed();
      });

      it('starts nowhere else when the others unfreeze it, even after their restart', async () => {
        canFence = false;
        cluster.partition([1], [2, 3]);
        await cluster.run(8000);
        await freeze(false);
        await cluster.run(10_000);
        for (const id of [2, 3]) powerOff(id);
        await cluster.start(2, 3);
        await cluster.run(40_000);
        expect(actions).to.deep.equal([]);
        canFence = true;
        if (given.fencing === undefined) cluster.partition();
        else await cluster.until(() => actions.length > 0, 'the failover');
        await cluster.run(15_000);
        expect(active.shop.size).to.equal(1);
        expect(actions.join()).not.to.contain('twice');
      });

      it('is supervised again after its node alone was cut off', async () => {
        canFence = false;
        cluster.partition([1], [2, 3]);
        await cluster.run(20_000);
        cluster.partition();
        await assertUndisturbed();
      });
    });
  }

  for (const manager of ['amf', 'rgmanager'] as const)
    it(`${manager}: moves after an unfreeze only when the watchdog has reset its node`, async () => {
      await start({ manager, fencing: 'watchdog_timeout="4"' });
      canFence = false;
      cluster.partition([1], [2, 3]);
      await cluster.run(5000);
      await freeze(false);
      await cluster.until(() => actions.length > 0, 'the failover');
      expect(actions).to.deep.equal(['start on 2']);
    });

  it('outlasts links that are cut and restored one by one, while fencing is suspended', async () => {
    await start({ manager: 'amf', fencing: 'post_fail_delay="-1" post_join_delay="-1"' });
    for (const groups of [
      [[1], [2, 3]],
      [[1], [2], [3]],
      [[1], [2, 3]],
    ]) {
      cluster.partition(...groups);
      await cluster.run(12_000);
    }
    cluster.partition();
    await assertUndisturbed();
  });

  for (const given of [
    { manager: 'amf', fencing: '' },
    { manager: 'amf', fencing: 'post_fail_delay="5"' },
    { manager: 'rgmanager', fencing: '' },
    { manager: 'rgmanager', fencing: 'post_fail_delay="0" post_join_delay="3"' },
  ] as const) {
    const subject = `${given.manager} ${given.fencing}`.trim();
    it(`${subject}: gets no node fenced while all workloads are frozen, however the links go and return`, async () => {
      await start(given);
      await freeze(true, 'other');
      for (const rings of [[[1], [2, 3]], [[1], [2], [3]], [[1], [2, 3]], []]) {
        cluster.partition(...rings);
        await cluster.run(15_000);
        expect([...active.shop]).to.deep.equal([1]);
      }
      await assertUndisturbed();
    });

    it(`${subject}: gets its node fenced as soon as a workload is unfrozen`, async () => {
      await start(given);
      await freeze(true, 'other');
      cluster.partition([1], [2, 3]);
      await cluster.run(15_000);
      const { status } = cluster.node(2).host.service('fence')!.engine as FenceEngine;
      expect(warningsOf(status).join()).to.contain('all workloads are frozen');
      await freeze(false);
      await cluster.until(() => actions.length > 0, 'the failover', 5000);
      expect(actions).to.deep.equal(['start on 2']);
    });
  }

  for (const manager of ['amf', 'rgmanager'] as const)
    for (const steps of [[[3], [2]], [[2, 3]]])
      it(`${manager}: keeps running when the other daemons stop gracefully, as ${JSON.stringify(steps)}`, async () => {
        await start({ manager, fencing: '' });
        await freeze(true, 'other');
        for (const ids of steps) await Promise.all(ids.map((id) => cluster.leave(id)));
        await cluster.run(20_000);
        expect(actions).to.deep.equal([]);
        await cluster.start(2, 3);
        // AMF takes a running copy back only while it is frozen.
        await cluster.run(1000);
        await assertUndisturbed();
      });

  it('is adopted by a resource manager that restarts without quorum', async () => {
    await start({ manager: 'rgmanager', fencing: '' });
    cutAll();
    await cluster.run(5000);
    cluster.crash(1);
    await cluster.start(1);
    await cluster.run(15_000);
    cluster.partition();
    await assertUndisturbed();
  });

  it('stops without the fence service if a node runs an AMF that would not wait for an operator', async () => {
    const rules = { ...RULES };
    await start({ manager: 'amf' });
    cluster.powerOff(3);
    // An engine announces its generation when it is created.
    for (const rule of Object.keys(rules)) Reflect.set(RULES, rule, 5);
    await cluster.start(3).finally(() => Object.assign(RULES, rules));
    await cluster.formed(1, 2, 3);
    await cluster.run(2000);
    cutAll();
    await cluster.run(5000);
    expect(actions).to.deep.equal(['stop on 1']);
  });

  for (const given of [
    { manager: 'amf', isWaived: true },
    { manager: 'amf', fencing: 'clean_start="1"' },
    { manager: 'rgmanager', isWaived: true },
  ] as const)
    it(`stops if a takeover might not wait for its node: ${JSON.stringify(given)}`, async () => {
      await start(given);
      cutAll();
      await cluster.run(5000);
      expect(actions).to.deep.equal(['stop on 1']);
    });
});
