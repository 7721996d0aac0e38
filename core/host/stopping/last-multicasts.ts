/*
 * A library reports a multicast as accepted once it has left the program, so it may still wait in its connection, in the send queue, or
 * for a retransmission.
 *
 * Invariant: a planned stop goes on only when every member of the ring has the multicasts of the clients that had departed before,
 * however long they take. A stop cannot refuse, so it gives them up if they stop moving for longer than any membership change takes.
 */
import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { withName } from '../../base/node-list.js';
import type { ClientSession } from '../clients/client-session.js';

/**
 * The longest wait for a ring that takes no frame, in multiples of `token` + `consensus`. That sum grows with the distance between the
 * nodes, and the multiple leaves time for several failures in a row, and for a synchronization that waits for a quorum device.
 */
const STALLED_TIMEOUTS = 20;

const STEP = 'the last multicasts of programs that have exited wait for the ring';

/** A place in the send queue of one ring. */
export interface SendMark {
  /** The frames before it that have yet to be sent. */
  readonly unsent: number;
  /** Whether every member has all frames before it. If not, the call keeps the token moving. */
  confirm(): boolean;
}

/** The messages that are on their way from this node to the other members. */
export interface Outbound {
  /** `token` + `consensus`. */
  readonly timeoutMs: number;
  /** A number that identifies the ring; undefined while one forms or synchronizes. */
  readonly servingRing: number | undefined;
  /** Every member has all that this node has queued. */
  readonly isEmpty: boolean;
  /** Marks the end of the queue, while a ring serves. */
  mark(): SendMark;
}

type Sender = Pick<ClientSession, 'handled' | 'waiting'>;

/** Yields what it waits for, and is resumed at the next poll. */
export type Steps = Generator<string, void>;

export interface LastMulticastsDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  /** Without it, a message counts as sent once its service has handled it. */
  readonly outbound: Outbound | undefined;
  /** The clients that are gone, and whose last requests wait. */
  exiting(): ReadonlySet<Sender>;
}

/** The wait of a stopping node for the multicasts of its departed clients. */
export class LastMulticasts {
  /** A client has left while messages were on their way, and no wait has covered them. */
  private hasLeftMessages = false;
  private hasGivenUp = false;
  /** A stop waits only once for a client whose service holds its requests. */
  private readonly awaited = new WeakSet<Sender>();

  constructor(private readonly node: LastMulticastsDependencies) {}

  /** Call when the last request of a multicasting client has been handled. */
  senderLeft(): void {
    this.hasLeftMessages = this.node.outbound?.isEmpty === false;
  }

  /** Clients that depart after this call, and messages that are queued after theirs, do not prolong the wait. */
  wait(): Steps {
    const senders = [...this.node.exiting()].filter((sender) => !this.awaited.has(sender));
    for (const sender of senders) this.awaited.add(sender);
    const isQueued = this.hasLeftMessages && this.node.outbound?.isEmpty === false;
    return this.steps(senders, isQueued || senders.length > 0);
  }

  private *steps(senders: readonly Sender[], isNeeded: boolean): Steps {
    const { outbound } = this.node;
    if (!isNeeded || outbound === undefined || this.hasGivenUp) return;
    yield* this.awaitRequests(senders, outbound);
    if (!this.hasGivenUp) yield* this.awaitMembers(outbound);
  }

  private *awaitRequests(senders: readonly Sender[], outbound: Outbound): Steps {
    const { clock } = this.node;
    let handled = -1;
    let [movedAt, ringWaitAt] = [0, 0];
    for (;;) {
      const rest = senders.filter((sender) => this.node.exiting().has(sender));
      if (rest.length === 0) return;
      const now = clock.now();
      const sum = senders.reduce((count, sender) => count + sender.handled, 0);
      if (sum !== handled) [handled, movedAt, ringWaitAt] = [sum, now, now];
      if (outbound.servingRing === undefined || rest.some(({ waiting }) => waiting)) ringWaitAt = now;
      // A service may hold a request for good, as one without quorum does.
      if (now - ringWaitAt >= outbound.timeoutMs)
        return this.report('requests', 'their service has not taken any', ringWaitAt);
      if (this.givesUp(movedAt, outbound)) return;
      yield STEP;
    }
  }

  private *awaitMembers(outbound: Outbound): Steps {
    const { clock } = this.node;
    let marked: { readonly ring: number; readonly mark: SendMark } | undefined;
    let [leastUnsent, movedAt] = [Infinity, clock.now()];
    for (;;) {
      const ring = outbound.servingRing;
      if (ring !== undefined) {
        if (marked?.ring !== ring) {
          marked = { ring, mark: outbound.mark() };
          this.hasLeftMessages = false;
        }
        if (marked.mark.confirm()) return;
        // Each new mark includes the messages of running clients, so only a new minimum is progress.
        if (marked.mark.unsent < leastUnsent) [leastUnsent, movedAt] = [marked.mark.unsent, clock.now()];
      }
      if (this.givesUp(movedAt, outbound)) return;
      yield STEP;
    }
  }

  private givesUp(movedAt: number, outbound: Outbound): boolean {
    this.hasGivenUp = this.node.clock.now() - movedAt >= STALLED_TIMEOUTS * outbound.timeoutMs;
    if (this.hasGivenUp) this.report('multicasts', 'no ring has taken any', movedAt);
    return this.hasGivenUp;
  }

  private report(what: string, cause: string, since: number): void {
    const { clock, log, nodeId } = this.node;
    const text = `the last ${what} of programs that have exited: ${cause} for ${Math.round((clock.now() - since) / 1000)} s`;
    log.log('error', `Node ${withName(nodeId, log)} goes on with its stop, and may lose ${text}`);
  }
}
