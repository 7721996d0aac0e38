import { definePlugin, type Plugin } from '../../../core/sdk/index.js';
import { cpgPlugin } from '../../../core/services/cpg/index.js';
import { CpgClient, type CpgMembershipEvent } from '../../../core/services/cpg/client/client.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const GROUP = 'group';
const STEPS = 14;

/** A process that is in the group, or was. */
interface Member {
  readonly nodeId: number;
  readonly pid: number;
  readonly client: CpgClient;
  alive: boolean;
  /** The group's membership according to its events. */
  view: string;
}

/**
 * A cluster whose nodes run CPG, and some another service, with processes that join and leave under partitions and crashes. Every
 * process's events must be consistent, and in the end all must agree on the group's members.
 */
export function runServices(seed: number): Promise<ServiceRunResult> {
  return new ServiceRun(seed).play('3.1 services come to an end');
}

class ServiceRun extends ClusterRun {
  private readonly random: Random;
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly down = new Set<number>();
  private members: Member[] = [];
  private lastPid = 100;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'services');
    const { random } = this;
    this.nodeIds = Array.from({ length: random.between(3, 5) }, (_, i) => i + 1);
    const withOther = new Set(random.shuffled(this.nodeIds).slice(0, random.between(1, this.nodeIds.length - 1)));
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (nodeId) => (withOther.has(nodeId) ? [cpgPlugin(), this.otherService(nodeId)] : [cpgPlugin()]),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    for (const nodeId of nodeIds) this.enter(nodeId);
    await cluster.run(500);
    for (let step = 0; step < STEPS; step++) {
      this.disturb();
      await cluster.run(random.logUniform(1, 3000));
    }
    cluster.partition();
    cluster.start(...this.down);
    await cluster.formed(...nodeIds);
    await cluster.run(3000);
    await this.checkEnd();
  }

  private disturb(): void {
    const { random, cluster, nodeIds } = this;
    const up = nodeIds.filter((nodeId) => !this.down.has(nodeId));
    const nodeId = random.pick(up);
    switch (random.weighted({ enter: 3, end: 2, partition: 2, heal: 2, crash: 1, start: 2 })) {
      case 'enter':
        this.enter(nodeId);
        return;
      case 'end': {
        const member = this.members.find((one) => one.alive && one.nodeId === nodeId);
        if (member === undefined) return;
        member.alive = false;
        member.client.close();
        return;
      }
      case 'partition':
        this.part(nodeIds.filter(() => random.chance(0.5)));
        return;
      case 'heal':
        cluster.partition();
        return;
      case 'crash':
        if (up.length < 2) return;
        cluster.crash(nodeId);
        this.down.add(nodeId);
        for (const member of this.members) if (member.nodeId === nodeId) member.alive = false;
        return;
      case 'start':
        for (const other of this.down) cluster.start(other);
        this.down.clear();
    }
  }

  /** A new process joins the group, if the node takes clients now. */
  private enter(nodeId: number): void {
    const node = this.cluster.node(nodeId);
    if (node.state !== 'operational') return;
    const pid = ++this.lastPid;
    const client = new CpgClient(node.connect('cpg'), { pid, clock: { now: () => this.cluster.now, timer: noTimer } });
    const member: Member = { nodeId, pid, client, alive: true, view: '' };
    this.members.push(member);
    client.listen((event) => {
      if (event.kind === 'membership' && member.alive) this.changed(member, event);
    });
    client.join(GROUP).catch(() => (member.alive = false));
  }

  private changed(member: Member, event: CpgMembershipEvent): void {
    const who = `process ${member.nodeId}:${member.pid}`;
    const text = named(event.members);
    const sorted = [...event.members].sort((a, b) => a.nodeId - b.nodeId || a.pid - b.pid);
    if (text !== named(sorted)) this.violate('cpg: members are in order', `${who} was told of ${text}`);
    if (member.view !== '') {
      const expected = new Set(member.view.split(' '));
      for (const gone of event.left) expected.delete(named([gone]));
      for (const come of event.joined) expected.add(named([come]));
      if ([...expected].sort().join(' ') !== text.split(' ').sort().join(' ')) {
        const change = `${named(event.joined)} joined and ${named(event.left)} left`;
        this.violate(
          'cpg: changes lead to the members',
          `${who} knew ${member.view}; ${change}; it was told of ${text}`,
        );
      }
    }
    member.view = text;
    const inRing = this.cluster.node(member.nodeId).members;
    for (const { nodeId, pid, reason } of event.left) {
      if (reason !== 'process down' || inRing.includes(nodeId)) continue;
      const text = `${who} was told that only process ${nodeId}:${pid} is down, but the ring is ${inRing.join(' ')}`;
      this.violate('cpg: reasons are true', text);
    }
    for (const { nodeId } of event.members) {
      if (!inRing.includes(nodeId) && this.cluster.node(member.nodeId).state === 'operational') {
        this.violate('cpg: members are in the ring', `${who} was told of ${text}, the ring is ${inRing.join(' ')}`);
      }
    }
  }

  private async checkEnd(): Promise<void> {
    const { cluster, nodeIds } = this;
    const alive = this.members.filter((member) => member.alive);
    const actual = named([...alive].sort((a, b) => a.nodeId - b.nodeId || a.pid - b.pid));
    for (const nodeId of nodeIds) {
      const asker = new CpgClient(cluster.node(nodeId).connect('cpg'), {
        pid: 1,
        clock: { now: () => cluster.now, timer: noTimer },
      });
      const told = named(await cluster.settled(asker.members(GROUP)));
      if (told !== actual)
        this.violate('cpg: everybody agrees on the members', `node ${nodeId} has ${told}; it is ${actual}`);
    }
    for (const { nodeId, pid, view } of alive) {
      if (view === actual) continue;
      this.violate(
        'cpg: everybody agrees on the members',
        `process ${nodeId}:${pid} was told ${view}; it is ${actual}`,
      );
    }
  }

  /** A service that only some of the nodes have. */
  private otherService(nodeId: number): Plugin {
    let running = false;
    const violate = (text: string): void =>
      this.violate('synchronization is called in order', `node ${nodeId}: ${text}`);
    return definePlugin({
      name: 'other',
      version: '1.0.0',
      sdk: 1,
      service: { id: 40, name: 'other' },
      create: () => ({
        name: 'other',
        id: 40,
        priority: 40,
        version: 1,
        messages: [],
        sync: {
          id: 40,
          name: 'other',
          syncInit: () => {
            if (running) violate('a synchronization begins, but the one before was neither activated nor aborted');
            running = true;
          },
          syncProcess: () => running,
          syncActivate: () => {
            if (!running) violate('activated without a synchronization');
            running = false;
          },
          syncAbort: () => {
            if (!running) violate('aborted without a synchronization');
            running = false;
          },
        },
      }),
    });
  }
}

function named(members: readonly { readonly nodeId: number; readonly pid: number }[]): string {
  return members.length === 0 ? 'nobody' : members.map(({ nodeId, pid }) => `${nodeId}:${pid}`).join(' ');
}

/** Retries a busy service at once, because time passes only in the simulated cluster. */
function noTimer(onExpiry: () => void): { running: boolean; start(): void; stop(): void } {
  return { running: false, start: onExpiry, stop: () => undefined };
}
