import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../support/wait.js';
import type { FaultyCluster } from './cluster.js';
import { queues } from './data-checks.js';
import { everyMessage } from './delivery-checks.js';
import {
  timeText,
  type Bounds,
  type Calm,
  type Copy,
  type FinalMap,
  type History,
  type NodeKeys,
  type Trial,
} from './history.js';
import { isQueueEmpty, mapOf, overviewOf } from './inspect.js';
import { faultText, type Episode, type Fault } from './schedule.js';
import { runningMs } from './spans.js';
import { now } from './writing.js';

/** Ends a wait on a machine that gives the nodes hardly any CPU time. */
const MAX_WAIT_MS = 300_000;

/** Puts a cluster through faults, and collects the history. */
export class Run {
  /** What was done, and when. */
  readonly steps: string[] = [];
  private readonly calms: Calm[] = [];
  private readonly trials: Trial[] = [];
  private readonly harmless: Trial[] = [];
  private readonly crashes: string[] = [];
  private maps: FinalMap[] = [];

  constructor(
    private readonly cluster: FaultyCluster,
    private readonly bounds: Bounds,
  ) {}

  /** A copy of the history so far. */
  get history(): History {
    const { calms, trials, harmless, crashes, maps } = this;
    const { clients, pauses, exits, cpu, application } = this.cluster;
    const programs = clients.map(({ log }) => ({ ...log, entries: [...log.entries] }));
    const [waits, { copies }] = [[...cpu.waits], application];
    return { programs, calms, trials, harmless, crashes, maps, pauses, exits, waits, copies };
  }

  async play(episodes: readonly Episode[]): Promise<void> {
    await Promise.all(episodes.map((episode) => this.playOne(episode)));
  }

  /** Has one fault last for so long. */
  async endure(fault: Fault, lastsMs: number): Promise<void> {
    this.trials.push(await this.hold([fault], lastsMs));
  }

  /** The same for faults that must change no membership. */
  async tolerate(faults: readonly Fault[], lastsMs: number): Promise<void> {
    this.harmless.push(await this.hold(faults, lastsMs));
  }

  /** Waits until the cluster has recovered in every respect. Returns false if it does not. */
  async calm(): Promise<boolean> {
    const { cluster } = this;
    const from = now();
    const { fileKey } = cluster;
    let keys: NodeKeys[] = [];
    let hasReloaded = false;
    const hasRecovered = await this.reached(async () => {
      await this.restartCrashed();
      if (!cluster.livingClients.every((client) => client.isServedSince(from))) return false;
      const views = await Promise.all(cluster.ringDaemons.map(overviewOf));
      keys = views.map((view, i) => ({ ...view.keys!, node: i + 1 }));
      if (!views.every(({ status }) => status.state === 'operational' && status.members.length === views.length))
        return false;
      // A member that was away during the reload holds the rotation up, and the manual has the operator reload again.
      if (!hasReloaded && views.some((view) => view.keys!.wanted !== fileKey)) {
        hasReloaded = true;
        this.note('reload for a member that lacks the new key');
        await cluster.reload(1);
      }
      return (
        keys.every(({ sending, accepted }) => sending === fileKey && accepted.length === 1) &&
        views.every(({ links }) => links.every((link) => link.hosts.every(({ up }) => up))) &&
        cluster.application.copies.some(({ to }) => to >= from)
      );
    });
    this.calms.push({ from, to: now(), hasRecovered, fileKey, keys });
    this.note(hasRecovered ? 'recovered' : 'not recovered');
    return hasRecovered;
  }

  /** The clients stop writing, and read what is left. */
  async finish(): Promise<History> {
    const { cluster } = this;
    const living = cluster.livingClients;
    for (const client of living) client.quiet();
    let history: History | undefined;
    await this.reached(async () => {
      await this.restartCrashed();
      if (!living.every(({ isIdle }) => isIdle)) return false;
      const isDrained = await isQueueEmpty(cluster.daemons[0]!);
      this.maps = await Promise.all(
        cluster.ringDaemons.map(async (daemon) => ({ node: daemon.host, changes: await mapOf(daemon) })),
      );
      // Messages are still on their way for a moment, so the history is taken when they have arrived.
      history = this.history;
      const hasOneMap = new Set(this.maps.map(({ changes }) => changes.join())).size === 1;
      const missing = [...everyMessage(history), ...queues(history)].filter((text) => /never|ends with/.test(text));
      return isDrained && hasOneMap && missing.length === 0;
    });
    if (history !== undefined) return history;
    throw new Error(['A client still waits for an answer, or a daemon cannot be read.', ...this.steps].join('\n'));
  }

  /** Waits for a condition, and returns whether it came in the promised time. If not, the checks report what is missing. */
  private async reached(holds: () => boolean | Promise<boolean>): Promise<boolean> {
    const { pauses, cpu, hosts } = this.cluster;
    const nodes = [...hosts.ring, ...hosts.satellites].map((host) => this.cluster.nodeIdOf(host));
    const from = now();
    const attempt = async (): Promise<'reached' | 'late' | undefined> => {
      // A daemon that is just starting refuses connections.
      if (await Promise.resolve(holds()).catch(() => false)) return 'reached';
      const waitedMs = runningMs({ pauses, waits: cpu.waits }, nodes, { from, to: now() });
      return waitedMs > this.bounds.answerMs + 5000 ? 'late' : undefined;
    };
    return (await eventually('the cluster', attempt, MAX_WAIT_MS).catch(() => 'late')) === 'reached';
  }

  /** Until the application runs on a node that the fault has not cut off. */
  private async failover(fault: Fault, from: number): Promise<void> {
    const isElsewhere = ({ node, to }: Copy): boolean => to > from && !('nodes' in fault && fault.nodes.includes(node));
    if (await this.reached(() => this.cluster.application.copies.some(isElsewhere))) return;
    this.trials.push({ from, to: now(), fault: faultText(fault) });
  }

  private async playOne({ from, lastsMs, fault, untilFailover, second }: Episode): Promise<void> {
    const strikeAgain = async (after: 'begin' | 'end'): Promise<void> => {
      if (second?.after !== after) return;
      await this.cluster.nextRing(this.bounds.detectionMs + 500);
      await this.playOne(second);
    };
    await sleep(from);
    const held = this.hold([fault], lastsMs, untilFailover && ((since) => this.failover(fault, since)));
    await Promise.all([strikeAgain('begin'), held.then(() => strikeAgain('end'))]);
  }

  private async hold(
    faults: readonly Fault[],
    lastsMs: number,
    longer?: (from: number) => Promise<void>,
  ): Promise<Trial> {
    const fault = faults.map(faultText).join(', ');
    this.note(`begin: ${fault}`);
    const from = now();
    await Promise.all(faults.map((one) => this.cluster.begin(one)));
    await sleep(lastsMs);
    await longer?.(from);
    const to = now();
    await Promise.all(faults.map((one) => this.cluster.end(one)));
    this.note(`end: ${fault}`);
    return { from, to, fault };
  }

  private async restartCrashed(): Promise<void> {
    for (const daemon of this.cluster.daemons.filter(({ running }) => !running)) {
      const last = daemon.output.since(Math.max(0, daemon.output.count - 5)).join('\n');
      this.crashes.push(`node ${daemon.host} ended by itself with ${await daemon.ended()}; its last lines:\n${last}`);
      daemon.start();
    }
  }

  private note(text: string): void {
    this.steps.push(`${timeText(now())} (${new Date().toISOString().slice(11, 23)}): ${text}`);
  }
}
