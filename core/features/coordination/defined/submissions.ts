import type { Clock } from '../../../base/clock.js';
import { NO_USER } from '../../../base/grant.js';
import { MAX_DIRECT_BYTES } from '../../../replication/durable/direct/forwarder.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import type { ClientEnd } from '../../../replication/sessions/client-end.js';
import { SESSIONS } from '../../../replication/sessions/session-engine.js';
import type { Piece } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { ExecutorChoice } from './executor-choice.js';
import { StallDetector } from './stall-detector.js';

/** Clients wait while this much of their changes has no result. */
const MAX_BYTES = 4 * 1024 * 1024;

/** The client's user for a handler. Unknown must not look like root. */
export function uidOf({ uid }: ClientEnd): { uid?: number } {
  return uid === NO_USER ? {} : { uid };
}

/** Tracks the batches of this node's clients that the executor has, and has the clients repeat those that it loses. */
export class Submissions {
  private readonly open = new Map<
    number,
    { readonly end: ClientEnd; readonly bytes: number; readonly isDirect: boolean }
  >();
  private bytes = 0;
  private lastTag = 0;
  private readonly choice: ExecutorChoice;
  private readonly detector: StallDetector;

  constructor(
    private readonly host: DefinedEngine,
    clock: Clock,
  ) {
    this.choice = new ExecutorChoice(host);
    this.detector = new StallDetector(clock, {
      isMigrating: () => host.isMigrating,
      probe: (done) => host[DURABLE]!.replica.requests.probe(done, done),
      stalled: () => {
        this.choice.executorStalled();
        this.repeat();
        host.proceed();
      },
    });
  }

  get executor(): number | undefined {
    return this.choice.executor;
  }

  get isFull(): boolean {
    return this.bytes >= MAX_BYTES;
  }

  /** Call it before a client's batch is added. */
  chooseExecutor(): void {
    this.choice.optimize(this.open.size > 0);
  }

  /** Returns the tag. */
  add(end: ClientEnd, bytes: number): number {
    if (this.open.size === 0) this.detector.stop();
    this.detector.start();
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

  settled({ owner, tag }: Piece, isApplied: boolean): void {
    const submission = this.open.get(tag);
    const isOwn = submission?.end.owner === owner;
    if (!isApplied && isOwn) this.choice.batchLost();
    if (!isApplied) return isOwn ? this.repeat() : undefined;
    this.choice.pieceApplied(tag === 0 ? undefined : isOwn);
    this.detector.resetBackoff();
    // The progress of other submissions must not hide one that is lost. The end of a migration repeats all of them.
    const [oldest] = this.open.values();
    if (oldest === undefined || oldest.end.owner === owner || this.host.isMigrating) this.detector.stop();
    if (!isOwn) return;
    this.open.delete(tag);
    this.bytes -= submission.bytes;
  }

  /** The members, the code or the state have changed, so any submission may be lost. */
  restart(): void {
    this.choice.reset();
    this.detector.stop();
    this.repeat();
  }

  expectProgress(): void {
    if (this.open.size === 0 && !this.host.hasDueWork) this.detector.stop();
    else this.detector.start();
  }

  private repeat(): void {
    const ends = new Set(Array.from(this.open.values(), ({ end }) => end));
    this.open.clear();
    this.bytes = 0;
    for (const end of ends) this.host[SESSIONS].sendState(end, true);
  }
}
