import type { Departure, ServiceAnswer } from '../../host/contract/departure.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { StopPeers } from '../../host/contract/roles.js';
import { MAINTENANCE } from './contract.js';
import type { Members } from './members.js';
import { StopPhase } from './messages.proto.js';
import type { Queries } from './queries.js';

/** A daemon that runs answers sooner. A host that is off must not delay the stop for longer. */
const PROBE_MS = 250;

/** This node's planned stop, and what it has to know about the other nodes. */
export class Stopping implements StopPeers {
  phase: StopPhase = StopPhase.RUNNING;
  private readonly probed = new Set<number>();
  /** The time until which an absent node is taken to run. */
  private readonly runsUntil = new Map<number, number>();

  constructor(
    private readonly context: PluginContext,
    private readonly members: Members,
    private readonly queries: Queries,
    private readonly changed: () => void,
  ) {}

  announceStop(hasHandedOver: boolean): void {
    this.phase = hasHandedOver ? StopPhase.HANDED_OVER : StopPhase.HANDING_OVER;
    this.changed();
  }

  askRemaining(departure: Departure, name: string, done: (answers: readonly ServiceAnswer[]) => void): void {
    // A missing answer is an obstacle of this service.
    const counts = ({ service }: ServiceAnswer): boolean => service === name || service === MAINTENANCE;
    this.queries.ask(departure, (answers) => done(answers.filter(counts)), departure.nodes);
  }

  get stopping(): number[] {
    return this.members.stopping.filter((node) => node !== this.context.nodeId);
  }

  get ringTimeoutMs(): number {
    return this.context.ring.extensions?.contact?.timeoutMs ?? 0;
  }

  get gone(): number[] {
    return this.members.gone;
  }

  get running(): number[] {
    const { all, stopping } = this.members;
    return all.filter((node) => !stopping.includes(node));
  }

  get handingOver(): number[] {
    return this.stopping.filter((node) => this.members.states.get(node)!.stop === StopPhase.HANDING_OVER);
  }

  get isStable(): boolean {
    return this.members.isStable && !this.context.ring.synchronizing;
  }

  mayImprove(): boolean {
    const { members, context } = this;
    // Before its first ring, a node has nothing that others could lack.
    if (members.states.size === 0) return false;
    const staying = this.running.filter((node) => node !== context.nodeId);
    if (!this.isStable && (staying.length > 0 || this.stopping.length === 0)) return true;
    const absent = [...context.cluster!.rules().votes.keys()].filter((node) => !members.all.includes(node));
    if (absent.length > 0) return absent.filter((node) => this.mayRun(node)).length > 0;
    return staying.length > 0;
  }

  /** systemd reports a restarted daemon as ready on its first ring, which may be a moment before it joins this one. */
  private mayRun(node: number): boolean {
    const { clock, cluster } = this.context;
    if (cluster?.peerStates === undefined) return false;
    if (!this.runsUntil.has(node)) this.runsUntil.set(node, clock.now() + PROBE_MS);
    const mayRun = clock.now() < this.runsUntil.get(node)!;
    if (!mayRun || this.probed.has(node)) return mayRun;
    this.probed.add(node);
    cluster.peerStates.ask(node, (state) => {
      this.probed.delete(node);
      this.runsUntil.set(node, state === 'down' ? -Infinity : Infinity);
    });
    return true;
  }
}
