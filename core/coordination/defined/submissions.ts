import type { Clock, Timer } from '../../base/clock.js';
import { NO_USER } from '../../base/grant.js';
import type { ServiceRing } from '../../host/service-engine.js';
import { MAX_DIRECT_BYTES } from '../../replication/durable/direct/forwarder.js';
import { DURABLE } from '../../replication/durable/mode.js';
import type { ClientEnd } from '../../replication/sessions/client-end.js';
import { SESSIONS } from '../../replication/sessions/session-engine.js';
import type { Piece } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';

/** Clients wait while this much of their changes has no result. */
const MAX_BYTES = 4 * 1024 * 1024;
/** An executor that shows no progress for this long is passed over. The time doubles, in case the disks are slow. */
const STALL_MS = 1000;
const MAX_STALL_MS = 16_000;
/** A node takes over after this many consecutive batches of its own clients, which saves them a message. */
const TAKEOVER_BATCHES = 32;

/** The client's user for a handler. Unknown must not look like root. */
export function uidOf({ uid }: ClientEnd): { uid?: number } {
  return uid === NO_USER ? {} : { uid };
}

/** Chooses the executor for this node's clients, and has them repeat the changes that it loses. The choice affects only speed. */
export class Submissions {
  private readonly open = new Map<
    number,
    { readonly end: ClientEnd; readonly bytes: number; readonly isDirect: boolean }
  >();
  private bytes = 0;
  private lastTag = 0;
  private preferred = 0;
  private ownBatches = 0;
  private stallMs = STALL_MS;
  private stalledExecutor: number | undefined;
  /** The token since the first timeout in a row. */
  private token: 'awaited' | 'seen' | undefined;
  private readonly timer: Timer;

  constructor(
    private readonly nodeId: number,
    clock: Clock,
    private readonly ring: Pick<ServiceRing, 'whenRoom'>,
    private readonly host: DefinedEngine,
  ) {
    this.timer = clock.timer(() => this.timedOut());
  }

  get executor(): number | undefined {
    const { candidates, hasCaughtUp } = this.host;
    return candidates.includes(this.preferred) ? this.preferred : (candidates.find(hasCaughtUp) ?? candidates[0]);
  }

  get isFull(): boolean {
    return this.bytes >= MAX_BYTES;
  }

  /** Returns the tag. */
  add(end: ClientEnd, bytes: number): number {
    if (this.open.size === 0) {
      // A takeover would abort the executor's effects.
      if (this.host.current.dueEffects.size > 0) this.ownBatches = 0;
      else this.choose();
      this.timer.start(this.timeoutMs);
    }
    this.bytes += bytes;
    // A batch must not overtake an earlier one of its client on the ring.
    const isDirect =
      this.host[DURABLE]!.replica.direct?.hasLeader === true &&
      this.bytes <= MAX_DIRECT_BYTES &&
      [...this.open.values()].every((earlier) => earlier.isDirect || earlier.end !== end);
    this.open.set(++this.lastTag, { end, bytes, isDirect });
    return this.lastTag;
  }

  /** The executor, unless the submission has to be multicast. */
  addresseeOf(tag: number): number | undefined {
    return this.open.get(tag)!.isDirect ? this.executor : undefined;
  }

  settled({ owner, tag, last }: Piece, executor: number, isApplied: boolean): void {
    const submission = this.open.get(tag);
    const isOwn = submission?.end.owner === owner;
    if (!isApplied) return isOwn ? this.repeat() : undefined;
    this.preferred = executor;
    this.stallMs = STALL_MS;
    this.token = undefined;
    if (tag !== 0) this.ownBatches = isOwn ? this.ownBatches + 1 : 0;
    // A takeover would repeat the work of a busy executor.
    if (!last) this.ownBatches = 0;
    // The progress of other submissions must not hide one that is lost.
    const [oldest] = this.open.values();
    if (oldest === undefined || oldest.end.owner === owner) this.timer.stop();
    if (!isOwn) return;
    this.open.delete(tag);
    this.bytes -= submission.bytes;
  }

  /** All nodes choose the same executor again, unless a change of executor would be costly. */
  restart(keepsExecutor: boolean): void {
    if (!keepsExecutor) this.preferred = 0;
    this.ownBatches = 0;
    this.stalledExecutor = this.token = undefined;
    this.timer.stop();
    this.repeat();
  }

  /** An executor that is far from a quorum would delay the clients of all nodes. */
  private choose(): void {
    const { nodeId, host } = this;
    const { direct } = host[DURABLE]!.replica;
    const leader = direct?.leader ?? 0;
    const isNear = (node: number): boolean =>
      !host.candidates.includes(leader) || direct!.choice.isAsNear(node, leader);
    if (
      this.ownBatches >= TAKEOVER_BATCHES &&
      host.candidates.includes(nodeId) &&
      isNear(nodeId) &&
      !host.isLoadingKeys
    )
      this.preferred = nodeId;
    // A takeover would repeat the work of an executor that is in the middle of its pieces.
    if (leader === this.stalledExecutor || host.current.header.pieces.length > 0) return;
    if (!isNear(this.executor!)) this.preferred = leader;
  }

  private get timeoutMs(): number {
    return this.host.isMigrating ? MAX_STALL_MS : this.stallMs;
  }

  private repeat(): void {
    const ends = new Set(Array.from(this.open.values(), ({ end }) => end));
    this.open.clear();
    this.bytes = 0;
    for (const end of ends) this.host[SESSIONS].sendState(end, true);
  }

  expectProgress(): void {
    if (this.open.size === 0 && !this.host.hasDueWork) this.timer.stop();
    else if (!this.timer.running) this.timer.start(this.timeoutMs);
  }

  /** A takeover aborts the executor's effects, so it must not be blamed for a ring that waits for a silent member. */
  private timedOut(): void {
    if (this.host.current.dueEffects.size === 0 || this.token === 'seen') return this.stalled();
    if (this.token === 'awaited') return;
    this.token = 'awaited';
    this.ring.whenRoom(() => {
      if (this.token !== 'awaited') return;
      this.token = 'seen';
      this.timer.stop();
      this.expectProgress();
    });
  }

  private stalled(): void {
    this.token = undefined;
    const { candidates } = this.host;
    this.stalledExecutor = this.executor;
    const next = candidates[candidates.indexOf(this.executor!) + 1] ?? 0;
    this.preferred = candidates.includes(this.nodeId) ? this.nodeId : next;
    this.stallMs = Math.min(2 * this.stallMs, MAX_STALL_MS);
    this.repeat();
    this.host.proceed();
  }
}
