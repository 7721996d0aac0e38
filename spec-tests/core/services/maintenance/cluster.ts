import type { Capabilities } from '../../../../core/host/contract/capabilities.js';
import type { DepartureAnswer } from '../../../../core/host/contract/departure.js';
import { definePlugin, type Plugin, type PluginContext } from '../../../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../../../core/host/contract/service-engine.js';
import { maintenanceOf } from '../../../../core/services/maintenance/contract.js';
import type { MaintenanceEngine } from '../../../../core/services/maintenance/engine.js';
import { maintenancePlugin } from '../../../../core/services/maintenance/index.js';
import { monitoring } from '../../../../core/services/maintenance/monitoring.js';
import { votequorumPlugins, type QuorumKeys } from '../../replication/durable/journal-cluster.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';

export const MOVE_MS = 500;

/** A service whose answer the test sets, with a workload that takes a while to move. */
export class Workload implements ServiceEngine {
  readonly name = 'workload';
  readonly id = 60;
  readonly priority = 10;
  readonly version = 0;
  readonly messages = [];
  checkDeparture = (): DepartureAnswer => ({});
  handoverStep: string | undefined;
  moveMs = MOVE_MS;
  problem: string | undefined;
  isDrained = false;

  constructor(private readonly context: PluginContext) {}

  drainNode(done: (problem?: string) => void): void {
    this.isDrained = true;
    this.context.clock.timer(() => done(this.problem)).start(this.moveMs);
  }

  resumeNode(): void {
    this.isDrained = false;
  }
}

export interface Command {
  waiting: string;
  /** `drained`, or the refusal. */
  result?: string;
  cancel?: () => void;
}

export interface Options {
  readonly size: number;
  readonly seed?: number;
  readonly quorum?: QuorumKeys;
  readonly votes?: readonly number[];
  /** Nodes without the maintenance service. */
  readonly old?: readonly number[];
  readonly plugins?: (node: number) => readonly Plugin[];
  readonly latencyMs?: number;
  readonly capabilities?: () => Capabilities;
}

export class MaintainedCluster extends MinimalCluster {
  readonly nodeIds: number[];

  constructor({ size, quorum = {}, votes, old = [], plugins, ...rest }: Options) {
    const nodes = Array.from({ length: size }, (_, at) => at + 1);
    const manifest = { name: 'workload', version: '1', sdk: 1, service: { id: 60, name: 'workload' } };
    super({
      ...rest,
      nodes,
      parameters: QUICK_RING,
      plugins: (node) => [
        ...votequorumPlugins(node, quorum, new Map(nodes.map((id) => [id, votes?.[id - 1] ?? 1]))),
        ...(old.includes(node) ? [] : [maintenancePlugin(() => this.node(node).host)]),
        definePlugin({ ...manifest, create: (context) => new Workload(context) }),
        ...(plugins?.(node) ?? []),
      ],
    });
    this.nodeIds = nodes;
  }

  static async formed(options: Options): Promise<MaintainedCluster> {
    const cluster = new MaintainedCluster(options);
    cluster.start();
    await cluster.formed(...cluster.nodeIds);
    return cluster;
  }

  engine(node: number): MaintenanceEngine {
    return maintenanceOf(this.node(node).host) as MaintenanceEngine;
  }

  workload(node: number): Workload {
    return this.node(node).host.service('workload')!.engine as Workload;
  }

  warnings(node: number): string {
    return monitoring.status!(this.engine(node)).warnings!.join('\n');
  }

  drain(node: number, from = node, kind: 'stop' | 'removal' = 'stop'): Command {
    const command: Command = { waiting: '' };
    command.cancel = this.engine(from).drain(node, kind, {
      waiting: (text) => (command.waiting = text),
      done: (refusal = 'drained') => (command.result = refusal),
    });
    return command;
  }

  async resultOf(command: Command, limitMs = 10_000): Promise<string> {
    await this.until(() => command.result !== undefined, 'the end of a drain', limitMs);
    return command.result!;
  }

  /** Resolves to the duration of the handover. */
  async shutDown(node: number): Promise<number> {
    const start = this.now;
    await this.settled(this.node(node).host.prepareStop());
    const tookMs = this.now - start;
    await this.leave(node);
    return tookMs;
  }
}
