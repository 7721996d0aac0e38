import { withName } from '../../base/node-list.js';
import type { RingState } from '../srp/ring-state.js';

/** Beyond the time on the network, a running node passes the token on, or answers a JOIN, within these times. */
const TOKEN_MS = 10;
const ANSWER_MS = 20;
/** The first token visit after a report may have left the suspect before its process exited; the second cannot have. */
const VISITS_AS_PROOF = 2;
/** A node that was already in GATHER may have had a JOIN in flight when its process exited. */
const IN_FLIGHT_MS = 10;
/** Reports about a node are ignored for this long after it has refuted one. The time doubles with each refutation. */
const DISTRUST_MS = 10_000;
const MAX_DISTRUST_MS = 600_000;

interface Suspicion {
  /** A JOIN that arrives at or after this time proves that the process runs. */
  readonly countsFrom: number;
  /** The time at which the report is accepted. Infinity until the ring enters GATHER for it. */
  acceptedAt: number;
  visits: number;
}

/**
 * Members whose processes are reported to have exited. A report is verified on the ring's port in two steps. If the token still
 * circulates, the report is false and nothing changes. Otherwise the ring enters GATHER with the suspect in its proc list, and a node
 * that still runs answers.
 */
export class EndedProcesses {
  private readonly suspects = new Map<number, Suspicion>();
  private readonly refuted = new Map<number, { readonly times: number; readonly until: number }>();

  constructor(private readonly ring: RingState) {}

  get nodes(): number[] {
    return [...this.suspects.keys()];
  }

  /** The time allowed for the token to refute a report. */
  get tokenWaitMs(): number {
    return TOKEN_MS + VISITS_AS_PROOF * this.ring.statistics.rotationMs;
  }

  /** Returns false if the node is already a suspect, or if a recent report about it was false. */
  suspect(node: number): boolean {
    if (this.suspects.has(node) || this.ring.clock.now() < (this.refuted.get(node)?.until ?? -Infinity)) return false;
    this.suspects.set(node, { countsFrom: this.ring.clock.now() + IN_FLIGHT_MS, acceptedAt: Infinity, visits: 0 });
    return true;
  }

  /** Starts the suspects' deadline to answer in GATHER. A rotation takes at least a round trip to each of them. */
  demandAnswers(): void {
    const { clock, phase, parameters, statistics } = this.ring;
    const waitMs = ANSWER_MS + 1.5 * statistics.rotationMs + (phase === 'operational' ? 0 : parameters.joinMs);
    for (const one of this.suspects.values()) one.acceptedAt = Math.min(one.acceptedAt, clock.now() + waitMs);
  }

  tokenArrived(): void {
    if (this.suspects.size === 0) return;
    for (const [node, suspicion] of this.suspects) {
      if (this.ring.formingMembers.includes(node) && ++suspicion.visits >= VISITS_AS_PROOF) this.refute(node);
    }
  }

  /** Records a JOIN from the node. Returns false if the JOIN may have been sent before the node's process exited. */
  joinReceived(node: number): boolean {
    const suspicion = this.suspects.get(node);
    if (suspicion === undefined) return true;
    if (this.ring.clock.now() < suspicion.countsFrom) return false;
    this.refute(node);
    return true;
  }

  /** Milliseconds until the reports about all these nodes are accepted; Infinity if one of them is not a suspect. */
  acceptedIn(nodes: readonly number[]): number {
    const now = this.ring.clock.now();
    return Math.max(...nodes.map((node) => (this.suspects.get(node)?.acceptedAt ?? Infinity) - now));
  }

  /** A ring has been installed: its members run, and the others no longer matter. */
  installed(): void {
    this.suspects.clear();
  }

  private refute(node: number): void {
    this.suspects.delete(node);
    const times = (this.refuted.get(node)?.times ?? 0) + 1;
    const distrustMs = Math.min(DISTRUST_MS * 2 ** (times - 1), MAX_DISTRUST_MS);
    this.refuted.set(node, { times, until: this.ring.clock.now() + distrustMs });
    const text = `Node ${withName(node, this.ring.logger)} answers although its TCP connection was closed: such reports about it are ignored for ${distrustMs / 1000} s.`;
    this.ring.logger.log('warning', text);
  }
}
