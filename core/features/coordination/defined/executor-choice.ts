import { DURABLE } from '../../../replication/durable/mode.js';
import type { DefinedEngine } from './engine.js';

/** A node takes over after this many consecutive batches of its own clients, which saves them a message. */
const TAKEOVER_BATCHES = 32;

/** The executor is the author of the last piece. A node proposes another only if that one is idle or has stalled: see README.md. */
export class ExecutorChoice {
  /** This node's proposal. It ends with the next piece, whose author has won. */
  private successor: number | undefined;
  /** This node's batches that have to complete before it optimizes again, and that number after the next loss. */
  private backoff = { remaining: 0, next: 1 };
  private lastStalled: number | undefined;
  private ownBatches = 0;
  /** The runs of the candidates, in the order in which they have joined. */
  private runs = new Map<number, number>();

  constructor(private readonly host: DefinedEngine) {}

  /** Undefined while no member has the code. */
  get executor(): number | undefined {
    const { author, candidates, hasCaughtUp } = this.host;
    return this.successor ?? author ?? this.preferred.find(hasCaughtUp) ?? candidates[0];
  }

  /** @param isOwnBatch undefined unless the piece completes a batch */
  pieceApplied(isOwnBatch: boolean | undefined): void {
    this.successor = undefined;
    if (isOwnBatch === false || this.isBusy) this.ownBatches = 0;
    else if (isOwnBatch) this.ownBatches++;
    if (isOwnBatch && this.backoff.remaining > 0) this.backoff.remaining--;
  }

  /** The repetition goes to the author, whose timers would void a successor's slow call each time. */
  batchLost(): void {
    const { remaining, next } = this.backoff;
    this.ownBatches = 0;
    if (remaining === 0) this.backoff = { remaining: next, next: Math.min(2 * next, TAKEOVER_BATCHES) };
  }

  /** The members, the code or the state have changed. */
  reset(): void {
    const { host } = this;
    const kept = [...this.runs.keys()].filter(
      (node) => host.candidates.includes(node) && host.runOf(node) === this.runs.get(node),
    );
    const joined = host.candidates.filter((node) => !kept.includes(node));
    this.runs = new Map([...kept, ...joined].map((node) => [node, host.runOf(node)]));
    this.successor = this.lastStalled = undefined;
    this.ownBatches = 0;
    this.backoff = { remaining: 0, next: 1 };
  }

  /** Proposes a faster executor, if there is one. Call it before a submission. */
  optimize(hasOpenBatches: boolean): void {
    if (this.isBusy) return void (this.ownBatches = 0);
    if (this.backoff.remaining > 0) return;
    const { host } = this;
    const { nodeId } = host.context;
    const { direct } = host[DURABLE]!.replica;
    const leader = direct?.leader ?? 0;
    const isNear = (node: number): boolean =>
      !host.candidates.includes(leader) || direct!.choice.isAsNear(node, leader);
    const isSoleUser = this.ownBatches >= TAKEOVER_BATCHES && !hasOpenBatches;
    if (isSoleUser && host.candidates.includes(nodeId) && isNear(nodeId) && !host.isLoadingKeys)
      this.successor = nodeId;
    // An executor that is far from a quorum delays the clients of all nodes, which is worth repeating the open batches.
    else if (leader !== this.lastStalled && !isNear(this.executor!)) this.successor = leader;
  }

  /** Proposes this node, or the next candidate if this one lacks the code. */
  executorStalled(): void {
    const { candidates, context } = this.host;
    this.batchLost();
    this.lastStalled = this.executor;
    const next = candidates[candidates.indexOf(this.executor!) + 1] ?? candidates[0];
    this.successor = candidates.includes(context.nodeId) ? context.nodeId : next;
  }

  /** The thread of a new member may still be getting the keys of a large state. */
  private get preferred(): readonly number[] {
    const { isLarge, candidates } = this.host;
    return isLarge ? [...this.runs.keys()] : candidates;
  }

  /** A successor would repeat a slow call or a migration, and would hold up the due effects with a survey. */
  private get isBusy(): boolean {
    const { current, isMigrating } = this.host;
    return isMigrating || current.header.pieces.length > 0 || current.dueEffects.size > 0;
  }
}
