import { B_01_01 } from '../../../core/sdk/index.js';
import { Random } from '../../../core/sdk/testing/random.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import amfPlugin, {
  AdminOperation,
  AmfLibrary,
  HaState,
  type AmfTree,
  type RecommendedRecovery,
} from '../../../plugins/amf/index.js';
import { AmfMachine, type ComponentProgram } from './machine.js';
import { quorumPlugins } from '../ais/quorum-plugins.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const STEPS = 16;
/** The longest time that a killed process takes to exit. */
const MAX_EXIT_MS = 20;
/** Longer than any timeout for a component, a command or a node. */
const CALM_MS = 120_000;
const MODELS = ['2n', 'nplusm', 'nway', 'noredundancy'] as const;

/**
 * Nodes with quorum run applications whose processes die, fail and hang, while nodes crash and the network partitions. No CSI may ever
 * have two active owners, and all are assigned once the faults end.
 */
export function runApplications(seed: number): Promise<ServiceRunResult> {
  return new ApplicationRun(seed).play('amf: nothing breaks');
}

class ApplicationRun extends ClusterRun {
  private readonly random: Random;
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  private readonly machines = new Map<number, AmfMachine>();
  private readonly down = new Set<number>();
  /** No more faults are injected. */
  private isCalm = false;

  constructor(private readonly seed: number) {
    super();
    const random = (this.random = new Random(seed, 'applications'));
    this.nodeIds = Array.from({ length: random.pick([3, 3, 4, 5]) }, (_, at) => at + 1);
    const configuration = this.configuration();
    for (const nodeId of this.nodeIds) {
      const machine = new AmfMachine(nodeId, () => this.cluster, configuration);
      machine.behaves = () => (this.isCalm || random.chance(0.9) ? 'well' : random.pick(['silent', 'exit']));
      machine.began = (program) => this.began(program);
      machine.dyingMs = () => random.between(0, MAX_EXIT_MS);
      this.machines.set(nodeId, machine);
    }
    const votes = new Map(this.nodeIds.map((nodeId) => [nodeId, 1]));
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (nodeId) => [...quorumPlugins(nodeId, votes), amfPlugin],
      capabilities: (nodeId) => this.machines.get(nodeId)!.boot(),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    await cluster.run(500);
    if (this.seed % 10 === 3) await this.moveQuorum();
    for (let step = 0; step < STEPS; step++) {
      this.disturb();
      await cluster.run(random.logUniform(1, 8000));
    }
    this.isCalm = true;
    cluster.partition();
    cluster.start(...this.down);
    await cluster.formed(...nodeIds);
    await cluster.run(CALM_MS);
    await this.repair();
    this.checkEnd();
  }

  /** A restarted node makes the minority quorate before the majority has missed it. Random faults seldom do that. */
  private async moveQuorum(): Promise<void> {
    const { cluster, nodeIds } = this;
    const majority = nodeIds.slice(0, Math.floor(nodeIds.length / 2) + 1);
    this.part(majority);
    await cluster.run(8000);
    const last = majority.at(-1)!;
    cluster.crash(last);
    this.part(majority.slice(0, -1));
    cluster.start(last);
    await cluster.run(4000);
  }

  private configuration(): string {
    const { random, nodeIds } = this;
    const instances = Array.from({ length: random.between(1, 3) }, (_, at) => `S${at}`);
    const component = {
      category: 'sa_aware',
      capability: 'x_active_and_y_standby',
      instantiate: '/start',
      cleanup: '/clean',
      callbackTimeout: 500,
      instantiateTimeout: 500,
      recovery: random.pick(['component_restart', 'component_failover']),
      // Retried for the whole test.
      delayedAttempts: 1000,
      attemptDelay: 200,
    };
    const work = { x: { type: 'c' } };
    return JSON.stringify({
      startupTimeout: 2000,
      // Hosts report no failures here, so an isolated node may stay quorate this long after the others have re-formed.
      takeoverDelay: QUICK_RING.tokenMs + QUICK_RING.consensusMs + 100,
      applications: {
        A: {
          model: random.pick(MODELS),
          maxActive: instances.length,
          nodes: nodeIds.map((nodeId) => `10.0.0.${nodeId}`),
          components: { c: component },
          instances: Object.fromEntries(instances.map((name) => [name, { work }])),
        },
      },
    });
  }

  /** A started process responds at random. */
  private began(program: ComponentProgram): void {
    const { random } = this;
    program.delayMs = () => (random.chance(0.5) ? 0 : random.between(1, 100));
    program.answers = () => {
      this.checkOwners();
      if (this.isCalm || random.chance(0.95)) return 'OK';
      return random.pick(['ERR_FAILED_OPERATION', undefined]);
    };
  }

  /** Each of these redundancy models allows only one active unit per CSI. */
  private checkOwners(): void {
    const owners = new Map<string, string>();
    for (const { programs } of this.machines.values()) {
      for (const { process, works, name } of programs) {
        if (!process.running) continue;
        for (const [work, state] of works) {
          if (state !== HaState.ACTIVE && state !== HaState.QUIESCING) continue;
          const other = owners.get(work);
          if (other !== undefined) this.violate('amf: work has one owner', `${work}: ${other} and ${name}`);
          owners.set(work, name);
        }
      }
    }
  }

  private disturb(): void {
    const { random, cluster, nodeIds } = this;
    const up = nodeIds.filter((nodeId) => !this.down.has(nodeId));
    const nodeId = random.pick(up);
    const running = this.machines.get(nodeId)!.programs.filter(({ process }) => process.running);
    switch (
      random.weighted({ kill: 4, report: 3, operate: 4, partition: 3, heal: 2, crash: 2, start: 2, changeSides: 2 })
    ) {
      case 'kill':
        if (running.length > 0) random.pick(running).exit(1);
        return;
      case 'report': {
        const { name, amf } = running.length > 0 ? random.pick(running) : { name: '', amf: undefined };
        const recovery = random.between(2, 6) as RecommendedRecovery;
        void amf?.componentErrorReport(name, 0n, recovery).catch(() => undefined);
        return;
      }
      case 'operate': {
        const units = this.nodeIds.map((other) => `safSu=10.0.0.${other},safSg=A,safApp=A`);
        const { LOCK, UNLOCK, SI_SWAP } = AdminOperation;
        const operation = random.pick([LOCK, UNLOCK, UNLOCK, SI_SWAP, SI_SWAP]);
        const name = operation === SI_SWAP ? 'safSi=S0,safApp=A' : random.pick(units);
        void running[0]?.amf?.administer(operation, name).catch(() => undefined);
        return;
      }
      case 'partition':
        this.part(nodeIds.filter(() => random.chance(0.5)));
        return;
      case 'changeSides':
        // The restarted node has forgotten its partition, which may stay quorate for a while.
        cluster.crash(nodeId);
        this.part(nodeIds.filter((other) => other === nodeId || random.chance(0.5)));
        cluster.start(nodeId);
        return;
      case 'heal':
        cluster.partition();
        return;
      case 'crash':
        if (up.length < 2) return;
        cluster.crash(nodeId);
        this.down.add(nodeId);
        return;
      case 'start':
        for (const other of this.down) cluster.start(other);
        this.down.clear();
    }
  }

  /** Acts as the operator who repairs units that failed to terminate. */
  private async repair(): Promise<void> {
    const { cluster } = this;
    const library = new AmfLibrary(cluster.program(1), undefined);
    const amf = await cluster.settled(library.initialize({}, B_01_01));
    const operate = async (operation: AdminOperation, name: string): Promise<void> => {
      await cluster.settled(amf.administer(operation, name));
      await cluster.run(1000);
    };
    const { units } = this.trees()[0]!.applications[0]!.groups[0]!;
    // Such a unit blocks all other operations in its SG.
    for (const { name, operational } of units)
      if (operational === 'DISABLED') await operate(AdminOperation.REPAIRED, name);
    for (const { name, admin } of units) if (admin !== 'UNLOCKED') await operate(AdminOperation.UNLOCK, name);
    await cluster.run(CALM_MS);
  }

  private trees(): AmfTree[] {
    return this.nodeIds.map((nodeId) => this.cluster.node(nodeId).host.service('amf')!.engine.dump!() as AmfTree);
  }

  private checkEnd(): void {
    const trees = this.trees();
    for (const tree of trees.slice(1)) {
      if (JSON.stringify(tree) !== JSON.stringify(trees[0])) {
        this.violate('amf: all nodes agree', `${JSON.stringify(tree)} and ${JSON.stringify(trees[0])}`);
      }
    }
    this.checkOwners();
    const [{ instances, groups }] = trees[0]!.applications as [AmfTree['applications'][number]];
    for (const { name, active } of instances) {
      if (active.length === 0) this.violate('amf: what can be done is done', `nobody works on ${name}`);
    }
    for (const { name, readiness } of groups[0]!.units) {
      if (readiness !== 'IN_SERVICE') this.violate('amf: what can be repaired is repaired', `${name} is ${readiness}`);
    }
  }
}
