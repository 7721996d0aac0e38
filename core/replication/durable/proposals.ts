import { BELOW_WRAP } from '../../base/counters.js';
import { invariant } from '../../base/invariant.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import type { SaErrorName } from '../../client/protocol/ais/error.js';
import type { ReplyTo } from '../engine-types.js';
import { operationOf } from '../engine-wire.js';
import type { Forwarder } from './direct/forwarder.js';
import type { DurableService } from './service.js';
import { ENTRY_HEADER_BYTES, EPOCH_BYTES, EntryKind, Fn, entryOf, setDouble } from './wire.js';

/** Clients wait while this much of the node's own changes is not applied yet. */
const MAX_PROPOSALS = 4096;
const MAX_PROPOSED_BYTES = 8 * 1024 * 1024;

interface Proposal {
  readonly kind: EntryKind;
  readonly number: number;
  readonly entry: Uint8Array;
  /** Missing if no client waits for it. */
  readonly to: ReplyTo | undefined;
  /** The node that should learn of its commit first. */
  readonly waiter: number;
}

/**
 * This node's changes, from their request until they are applied. A change is ordered only in the epoch in which it was sent. Once the
 * first entry of a later epoch is applied, a change that is still here is certain not to be in the log, and is sent again.
 */
export class Proposals {
  /** The clients' changes so far, and those of them that have left the queue. */
  requested = 0;
  answered = 0;
  /** By client with a change in the queue: `requested` after its last one. */
  readonly requestedBy = new Map<string, number>();
  private queue: Proposal[] = [];
  /** The size of the changes in the queue. */
  bytes = 0;
  /** The expiries among them. */
  expiries = 0;
  private lastNumber = BELOW_WRAP;
  /** This many at the front of the queue may be in the log. */
  private sent = 0;
  private isOpen = false;
  private armed = false;
  private forwarder: Forwarder | undefined;
  private readonly parts: [epoch: Uint8Array, entry: Uint8Array] = [new Uint8Array(EPOCH_BYTES), new Uint8Array(0)];

  constructor(
    private readonly ring: ServiceRing,
    private readonly service: Pick<DurableService<unknown>, 'run' | 'refuse' | 'operations'>,
  ) {}

  /** The changes that no client waits for. */
  get commands(): number {
    return this.queue.length - (this.requested - this.answered);
  }

  get isFull(): boolean {
    return this.queue.length >= MAX_PROPOSALS || this.bytes >= MAX_PROPOSED_BYTES;
  }

  /** Copies the parts. */
  add(kind: EntryKind, parts: readonly Uint8Array[], to?: ReplyTo, waiter = this.ring.nodeId): void {
    const number = (this.lastNumber = (this.lastNumber + 1) >>> 0);
    const entry = entryOf(kind, this.ring.nodeId, this.service.run, number, parts);
    this.queue.push({ kind, number, entry, to, waiter });
    this.bytes += entry.length;
    if (kind === EntryKind.EXPIRED) this.expiries++;
    if (to !== undefined) this.requestedBy.set(to.owner, ++this.requested);
    this.flush();
  }

  /** Call it when the first entry of the epoch has been applied. */
  open(epoch: number, forwarder?: Forwarder): void {
    this.forwarder = forwarder;
    setDouble(this.parts[0], 0, epoch);
    this.sent = 0;
    this.refuseUnsupported();
    this.isOpen = true;
    this.flush();
  }

  /** Takes the place of `open` in an epoch that gets no changes. */
  unsent(): void {
    this.sent = 0;
  }

  /** The members may have changed since an operation was admitted. */
  private refuseUnsupported(): void {
    const causeOf = ({ kind, entry }: Proposal): string | undefined =>
      kind === EntryKind.OPERATION
        ? this.service.operations.refusal('operations', operationOf(entry.subarray(ENTRY_HEADER_BYTES)))
        : undefined;
    for (const cause of new Set(this.queue.map(causeOf)))
      if (cause !== undefined) this.remove((proposal) => causeOf(proposal) === cause, 'ERR_NOT_SUPPORTED', cause);
  }

  close(): void {
    this.isOpen = false;
  }

  applied(number: number): void {
    // Its client may have been told already that the outcome is unknown.
    if (this.queue[0]?.number !== number) return;
    this.forget(this.queue.shift()!);
    this.sent--;
  }

  /** Refuses the clients' changes: with `error` if they were not sent. The node's own changes stay. */
  refuseAll(error: SaErrorName, cause: string): void {
    this.remove(({ to }) => to !== undefined, error, cause);
  }

  /** A snapshot has replaced the state, and may include any change that was sent. A client's end can be applied twice. */
  forgetSent(): void {
    const cause = 'this node has been replaced by a snapshot meanwhile';
    this.remove(({ kind }, wasSent) => wasSent && kind !== EntryKind.GONE, 'ERR_TRY_AGAIN', `the state of ${cause}`);
  }

  private remove(matches: (proposal: Proposal, wasSent: boolean) => boolean, error: SaErrorName, cause: string): void {
    const { queue, sent } = this;
    const removed = queue.map((proposal, at) => matches(proposal, at < sent));
    this.queue = queue.filter((_, at) => !removed[at]);
    this.sent = removed.slice(0, sent).filter((isRemoved) => !isRemoved).length;
    for (const [at, proposal] of queue.entries()) {
      if (!removed[at]) continue;
      this.forget(proposal);
      if (proposal.to === undefined) continue;
      if (at < sent) this.service.refuse(proposal.to, 'ERR_TIMEOUT', `the outcome is unknown: ${cause}`);
      else this.service.refuse(proposal.to, error, cause);
    }
  }

  private forget({ kind, entry, to }: Proposal): void {
    this.bytes -= entry.length;
    if (kind === EntryKind.EXPIRED) this.expiries--;
    if (to === undefined) return;
    // Refusals can leave the queue out of order.
    if (++this.answered === this.requested) this.requestedBy.clear();
    else if (this.requestedBy.get(to.owner) === this.answered) this.requestedBy.delete(to.owner);
    invariant(this.answered <= this.requested, 'a change is answered once', this.answered, this.requested);
  }

  private flush(): void {
    const { ring, queue, parts } = this;
    if (!this.isOpen || this.armed) return;
    for (; this.sent < queue.length && !ring.synchronizing; this.sent++) {
      const { entry, waiter } = queue[this.sent]!;
      parts[1] = entry;
      if (!(this.forwarder?.send(entry, waiter, this.bytes) ?? ring.multicast(Fn.ENTRY, parts))) break;
    }
    if (this.sent === queue.length) return;
    this.armed = true;
    ring.whenRoom(() => {
      this.armed = false;
      this.flush();
    });
  }
}
