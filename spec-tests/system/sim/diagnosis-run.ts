import type { NetworkFault } from '../../support/sim/faulty-conditions.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { FaultyCluster } from '../../support/sim/faulty-cluster.js';
import { ClusterRun, type ServiceRunResult } from './cluster-run.js';

export const DiagnosisProperty = {
  NAMED: 'diagnosis: the cause is named',
  NO_OTHER: 'diagnosis: nothing healthy is named',
  QUIET: 'diagnosis: a healthy ring sends no reports, and one that is only busy sends few',
} as const;

export const DIAGNOSIS_EPISODES = ['broken', 'lossy', 'slow', 'harmless', 'distant'] as const;
const MODES = [{ hostTimeoutMs: 0, detectsExits: true }, { hostTimeoutMs: 500 }, { hostTimeoutMs: 0 }];
const STEP_MS = 100;

/** One fault on an idle ring, which gives the fewest symptoms. Episodes and modes take turns by seed. */
export function runDiagnosis(seed: number): Promise<ServiceRunResult> {
  return new DiagnosisRun(seed).play(DiagnosisProperty.NAMED);
}

class DiagnosisRun extends ClusterRun {
  protected readonly nodeIds;
  protected readonly cluster;
  private readonly episode;
  private readonly sick: number;
  private readonly peer: number;
  private running: readonly number[];
  /** The findings that are true, and the nodes that have shown one. */
  private truth = /^$/;
  private readonly knowing = new Set<number>();
  private onStep: (() => void) | undefined;

  constructor(seed: number) {
    super();
    const random = new Random(seed, 'diagnosis');
    this.episode = DIAGNOSIS_EPISODES[(seed - 1) % DIAGNOSIS_EPISODES.length]!;
    const mode = MODES[Math.floor((seed - 1) / DIAGNOSIS_EPISODES.length) % MODES.length];
    const nodes = (this.running = this.nodeIds = Array.from({ length: random.between(3, 6) }, (_, at) => at + 1));
    this.peer = random.pick(nodes);
    this.sick = (this.peer % nodes.length) + 1;
    this.cluster = new FaultyCluster({ nodes, seed, parameters: { ...DEFAULT_RING_PARAMETERS, ...mode } });
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.start();
    await this.watch(20_000);
    await this[this.episode]();
    const unaware = nodeIds.filter((node) => !this.knowing.has(node));
    if (this.episode !== 'harmless' && unaware.length > 0) {
      this.violate(DiagnosisProperty.NAMED, `node ${unaware} did not find ${this.truth}`);
    }
    await this.watch(30_000);
    this.truth = /^$/;
    await cluster.formed(...nodeIds);
    await this.watch(30_000);
    const reporting = cluster.node(1).health.nodes.map(({ nodeId }) => nodeId);
    if (reporting.length > 0) this.violate(DiagnosisProperty.QUIET, `${this.episode}: node ${reporting} still reports`);
  }

  private broken(): Promise<void> {
    this.truth = new RegExp(`^broken ${this.peer} ${this.sick}$`);
    return this.during({ kind: 'cut', links: [[this.peer - 1, this.sick - 1]] }, 15_000);
  }

  private lossy(): Promise<void> {
    this.truth = new RegExp(`^lossy . ${this.sick}$`);
    return this.during({ kind: 'loss', probability: 0.3, to: [this.sick - 1] }, 30_000);
  }

  private async slow(): Promise<void> {
    this.truth = new RegExp(`^slow ${this.sick}$`);
    for (let i = 0; i < 15; i++) await this.pause([this.sick], 900, 100);
  }

  private async distant(): Promise<void> {
    await this.during({ kind: 'delay', leastMs: 120, to: [this.sick - 1] }, 15_000);
    for (const node of this.nodeIds) {
      const far = this.cluster.node(node).health.nodes.filter(({ roundTripMs }) => roundTripMs > 40);
      if (node === this.sick || far.map(({ nodeId }) => nodeId).join() === `${this.sick}`) this.knowing.add(node);
    }
  }

  /** A pause, an outage, a partition, a restart, and a load that stalls all nodes. */
  private async harmless(): Promise<void> {
    const { cluster, sick, nodeIds } = this;
    cluster.node(sick).reform();
    await this.watch(500);
    await this.pause([sick], 3300, 3000);
    for (const ms of [2000, 15_000]) {
      this.part([sick]);
      await this.watch(ms);
      cluster.partition();
      await this.watch(15_000);
    }
    cluster.crash(sick);
    this.running = nodeIds.filter((node) => node !== sick);
    await this.watch(10_000);
    cluster.start(sick);
    this.running = nodeIds;
    await this.watch(2000);
    for (let i = 0; i < 15; i++) await this.pause(nodeIds, 900, 100);
    await this.busy();
  }

  /** All nodes stall alike for long. Then one stalls much more, and later it loses packets. */
  private async busy(): Promise<void> {
    const { cluster, nodeIds, sick } = this;
    await this.watch(70_000);
    const stall = async (seconds: number): Promise<void> => {
      for (let i = 0; i < 2 * seconds; i++) await this.pause(nodeIds, 200, 300);
    };
    await stall(20);
    // Each report changes the share of stalled time that the status shows for its sender.
    const shares = new Set<number | undefined>();
    this.onStep = () => shares.add(cluster.node(sick).health.nodes.find(({ nodeId }) => nodeId === sick)?.stalled);
    await stall(30);
    this.onStep = undefined;
    if (shares.size > 45) this.violate(DiagnosisProperty.QUIET, `a busy node has sent ${shares.size} reports in 30 s`);
    this.truth = new RegExp(`^slow ${sick}$`);
    for (let i = 0; i < 15; i++) await this.pause([sick], 900, 100);
    if (this.knowing.size < nodeIds.length) this.violate(DiagnosisProperty.NAMED, `node ${sick} is slow unnoticed`);
    await stall(30);
    // A node that keeps stalling cannot measure a loss, but must not take it for a broken path.
    this.truth = new RegExp(`^lossy . ${sick}$`);
    const fault: NetworkFault = { kind: 'loss', probability: 0.3, to: [sick - 1] };
    cluster.faults.begin(fault);
    await stall(30);
    cluster.faults.end(fault);
  }

  private async pause(nodes: readonly number[], ms: number, thenMs: number): Promise<void> {
    for (const node of nodes) this.cluster.pause(node);
    await this.watch(ms);
    for (const node of nodes) this.cluster.resume(node);
    await this.watch(thenMs);
  }

  private async during(fault: NetworkFault, ms: number): Promise<void> {
    this.cluster.faults.begin(fault);
    await this.watch(ms);
    this.cluster.faults.end(fault);
  }

  private async watch(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= STEP_MS) {
      await this.cluster.run(STEP_MS);
      this.onStep?.();
      for (const node of this.running) {
        const { paths, nodes } = this.cluster.node(node).health;
        const slow = nodes.filter(({ slow }) => slow).map(({ nodeId }) => `slow ${nodeId}`);
        for (const finding of [...paths.map(({ state, from, to }) => `${state} ${from} ${to}`), ...slow]) {
          if (this.truth.test(finding)) this.knowing.add(node);
          else if (this.violations.length === 0) {
            const text = `${this.episode} at node ${this.sick}: node ${node} finds "${finding}" at ${this.cluster.now} ms`;
            this.violate(DiagnosisProperty.NO_OTHER, text);
          }
        }
      }
    }
  }
}
