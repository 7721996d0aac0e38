import type { Clock } from '../../base/clock.js';
import { invariant } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import { MalformedMessage } from '../../base/message-view.js';
import { Guarantee } from '../../base/ring.js';
import type { Stamp } from '../../host/causal/stamp.js';
import type { Outbox } from '../../host/contract/outbox.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import type { DurableLog } from '../storage/durable-log.js';
import { CatchUpSource } from './catch-up-source.js';
import { CatchUpTarget } from './catch-up-target.js';
import { CommitCollector } from './commit-collector.js';
import type { DirectCounters } from './direct/counters.js';
import { DirectPath } from './direct/direct-path.js';
import type { Plan } from './election.js';
import { EpochStart, Part, Promised, type Metadata } from './messages.proto.js';
import { Quotas, unitsOf } from './quotas.js';
import type { DurableService } from './service.js';
import type { StateMachine } from './state-machine.js';
import type { Transfers } from './transfers.js';
import { informsElections, isQuorum, quorumIndex, type Nodes } from './voters.js';
import {
  AckKind,
  ENTRY_HEADER_BYTES,
  EPOCH_BYTES,
  EntryKind,
  Fn,
  PAIR_BYTES,
  comparePositions,
  doubleAt,
  entryOf,
  pair,
  type Fetch,
} from './wire.js';

/** The parts of a replica that outlast an epoch. */
export interface EpochContext<S> {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly outbox: Outbox;
  readonly ring: Pick<ServiceRing, 'unicast' | 'multicast' | 'whenRoom'>;
  /** All members offer the direct path. */
  readonly isDirect: boolean;
  readonly counters: DirectCounters;
  /** See `Reads`. */
  readonly reads: { request(): void; restart(): void; confirmed(barrier: number, index: number): void };
  readonly service: DurableService<S>;
  readonly log: DurableLog;
  readonly machine: StateMachine<S>;
  readonly transfers: Transfers<S>;
  /** Changes the metadata, after all earlier writes to the log. */
  store(change: Partial<Metadata>): void;
  /** The epoch's log may replace committed entries: after an accepted loss, a restore or a `two_node` split. */
  readonly mayDiscard: boolean;
  /** The epoch's log lacks entries that this node has committed, and may not replace them. */
  diverged(): void;
  /** A snapshot is about to replace the state. */
  replacing(): void;
  /** The log has the epoch's first entry and all later ones. */
  joined(): void;
}

/**
 * One epoch, on one of its members. It has three steps:
 *
 * 1. The members store the epoch and say so. When a quorum has, no other ring can take this epoch or a lower one.
 * 2. Every member appends the epoch's first entry to the adopted log, and then the entries that the ring delivers.
 * 3. The members announce how far their logs are on disk. Nothing is committed before a quorum has the first entry, because only that
 *    entry makes the adopted log win every later election.
 *
 * All members see the same messages in the same order, so they take each step at the same position. After the first commit, the direct
 * path may order and commit the entries instead.
 */
export class Epoch<S> {
  /** The index of the first entry. */
  readonly first: number;
  /** By the ordered messages, the log is committed up to here, also where this node does not have it yet. */
  committed: number;
  /** The last entry that has reached this node, other than by a catch-up. */
  lastIndex: number;
  /** The last index that this node has reported as stored. */
  announcedIndex = 0;
  readonly direct: DirectPath<S> | undefined;
  /** By node: the last index that it has acknowledged in order, if that is in this epoch. */
  readonly durable = new Map<number, number>();
  /** Members whose disks are full or failing. */
  readonly failing = new Set<number>();
  readonly quotas: Quotas;
  private readonly promised = new Set<number>();
  private isElected = false;
  private isClosed = false;
  private target: CatchUpTarget<S> | undefined;
  private readonly source: CatchUpSource<S>;
  private readonly collector: CommitCollector<S>;
  /** The log up to the first entry, and the metadata, are on this node's disk. */
  private mayAcknowledge = false;
  private announcedFailing = false;
  private announcedQuota = 0;
  /** The last index that this node has announced to all members. */
  private orderedIndex = 0;

  constructor(
    private readonly context: EpochContext<S>,
    readonly plan: Plan,
  ) {
    const { epoch, last, committed, isNewCluster } = plan;
    invariant(epoch > last.epoch, 'an epoch is above those of the adopted log', epoch, last.epoch);
    invariant(epoch > context.log.last.epoch, "an epoch is above those of this node's log", epoch);
    this.first = last.index + 1;
    this.committed = committed;
    this.lastIndex = last.index;
    this.direct = context.isDirect ? new DirectPath(context, this) : undefined;
    this.quotas = new Quotas(plan.start);
    this.source = new CatchUpSource(context, plan);
    this.collector = new CommitCollector(context, this, () => this.acknowledgeInOrder());
    // Otherwise a crash during the first epoch would leave nodes that seem to have lost their disks.
    context.store({ promised: epoch, ...(isNewCluster && { intact: true }) });
    this.whenSynced(() => context.outbox.send(Fn.PROMISED, Promised.encode({ epoch })));
    this.acknowledge();
  }

  /** The same as `committed`, with the commits of the direct path. */
  get knownCommit(): number {
    return Math.max(this.committed, this.direct?.committed ?? 0);
  }

  get isCatchingUp(): boolean {
    return this.target !== undefined;
  }

  get isWithheld(): boolean {
    return this.target?.isWithheld === true;
  }

  retryCatchUp(): void {
    this.target?.retry();
  }

  /** Whether enough disks work for a commit. A unanimous epoch is replaced by one without the others. */
  get canCommit(): boolean {
    const { start, earlierVoters } = this.plan;
    const works: Nodes = (node) => !this.failing.has(node) && start.members.some((member) => member.node === node);
    const needed = this.committed < this.first ? [start.voters, ...earlierVoters] : [start.voters];
    return needed.every((voters) => informsElections(voters, works));
  }

  close(): void {
    this.isClosed = true;
    this.source.close();
    this.collector.close();
    this.direct?.close();
  }

  onPromise(sender: number): void {
    this.promised.add(sender);
    if (this.isElected || !this.agree((node) => this.promised.has(node))) return;
    this.isElected = true;
    const { log } = this.context;
    const { plan } = this;
    if (comparePositions(log.last, plan.last) !== 0) this.target = new CatchUpTarget(this.context, plan);
    this.append(entryOf(EntryKind.START, 0, 0, 0, [EpochStart.encode(plan.start)]));
    if (this.target === undefined) this.join();
  }

  onEntry(message: Uint8Array, sender: number): void {
    if (message.length < EPOCH_BYTES + ENTRY_HEADER_BYTES) throw new MalformedMessage('an entry without its header');
    if (this.direct === undefined) this.appendEntry(message.subarray(EPOCH_BYTES), sender);
    else this.direct.onEntry(message.subarray(EPOCH_BYTES), sender);
  }

  /** An entry without a stamp follows all that the ring has delivered. */
  appendEntry(entry: Uint8Array, proposer: number, stamp?: Stamp): void {
    this.context.machine.causal?.follow(this.lastIndex + 1, stamp);
    this.collector.onEntry(proposer);
    this.append(entry);
    // The news of a commit can overtake its entry.
    if (this.lastIndex <= this.knownCommit) this.applyCommitted();
  }

  onAcknowledgement(message: Uint8Array, sender: number): void {
    const index = doubleAt(message, EPOCH_BYTES);
    const kind = message[PAIR_BYTES];
    if (kind === AckKind.REPORT) return this.collector.onStored(sender, index);
    if (kind === AckKind.COMMIT) return this.commit(index);
    if (kind === AckKind.FAILING) this.failing.add(sender);
    else this.failing.delete(sender);
    this.quotas.onAcknowledgement(message, sender, this.failing.has(sender));
    if (index < this.first) return;
    this.durable.set(sender, index);
    if (this.direct?.hasLeader) this.direct.commits.onStored(sender, index);
    if (index <= this.committed) return;
    if (this.committed < this.first && !this.agree((node) => this.durable.has(node))) return;
    this.commit(quorumIndex(this.plan.start.voters, this.durable));
    if (!this.isClosed) this.collector.onStored(sender, index);
  }

  onFetch(fetch: Fetch, sender: number): void {
    this.source.fetch(sender, fetch);
  }

  onPart(message: Uint8Array, sender: number): void {
    const receiver = doubleAt(message, EPOCH_BYTES);
    if (sender === this.context.nodeId) this.source.proceed(receiver);
    if (receiver !== this.context.nodeId || this.target === undefined) return;
    const isComplete = this.target.receive(Part.decode(message.subarray(PAIR_BYTES)), sender);
    this.context.machine.saveIfDue();
    if (!isComplete) return this.applyCommitted();
    this.target = undefined;
    this.join();
  }

  sendBarrier(barrier: number): void {
    const { direct } = this;
    direct?.choice.used();
    if (direct !== undefined && direct.term > 0) direct.readIndex.ask(barrier);
    else this.multicastBarrier(barrier, false);
  }

  multicastBarrier(barrier: number, isProbe: boolean): void {
    this.context.outbox.send(Fn.BARRIER, pair(this.plan.epoch, barrier, isProbe ? [1] : []), Guarantee.SAFE);
  }

  /** Announces what has changed about this node's disk. */
  acknowledge(): void {
    const { log } = this.context;
    const index = this.mayAcknowledge ? log.durableIndex : 0;
    const failing = log.health.state === 'failing';
    const quota = unitsOf(log.space.quota);
    const isSameDisk = failing === this.announcedFailing && quota === this.announcedQuota;
    if (index <= this.announcedIndex && isSameDisk) return;
    invariant(index <= log.lastIndex, 'a node acknowledges only entries of its log', index, log.lastIndex);
    invariant(index === 0 || this.target === undefined, 'a node acknowledges nothing while it catches up');
    this.announcedIndex = Math.max(index, this.announcedIndex);
    this.announcedFailing = failing;
    this.announcedQuota = quota;
    // All members must learn that this node has caught up, and the first commit needs the earlier voters too.
    const isRoutine = isSameDisk && this.committed >= this.first && this.durable.has(this.context.nodeId);
    if (isRoutine && this.direct?.hasLeader) this.direct.commits.report(index);
    else if (!isRoutine || !this.collector.report(index)) this.acknowledgeInOrder();
  }

  /** A term has begun, and the earlier reports may have led to no commit. */
  acknowledgeAgain(): void {
    if (this.direct!.hasLeader) this.direct!.commits.report(this.announcedIndex);
    else this.acknowledgeInOrder();
  }

  /** Routine reports reach only one member, but each has to know what this node has stored: see old-copies.ts. */
  acknowledgeToAll(): void {
    if (this.orderedIndex < this.announcedIndex) this.acknowledgeInOrder();
  }

  applyCommitted(): void {
    const { machine, log } = this.context;
    machine.commit(Math.min(this.knownCommit, this.target?.matched ?? log.lastIndex));
    this.direct?.readIndex.settle();
  }

  private acknowledgeInOrder(): void {
    const { announcedIndex: index, announcedFailing: failing, announcedQuota: quota } = this;
    this.orderedIndex = index;
    this.context.outbox.send(Fn.ACK, pair(this.plan.epoch, index, [Number(failing), quota & 0xff, quota >> 8]));
  }

  private commit(index: number): void {
    if (index <= this.committed) return;
    this.committed = index;
    this.collector.onCommit();
    this.applyCommitted();
  }

  /** Joint consensus: the voters of the adopted log and those of this epoch may differ, and both must agree to the epoch. */
  private agree(has: Nodes): boolean {
    const { start, earlierVoters } = this.plan;
    return isQuorum(start.voters, has) && earlierVoters.every((voters) => informsElections(voters, has));
  }

  private append(entry: Uint8Array): void {
    const { confidential } = this.context.service;
    if (this.target === undefined) confidential.checkEntry(entry);
    else if (confidential.withholdsEntry(entry)) this.target.withheld();
    this.lastIndex++;
    if (this.target !== undefined) return this.target.hold(entry);
    const { log } = this.context;
    // A snapshot or a copy on the ring can overtake the leader's entries.
    if (this.lastIndex <= log.lastIndex) return;
    const previous = log.epochAt(log.lastIndex);
    invariant(this.plan.epoch >= previous, 'the epochs of entries never fall', this.plan.epoch, previous);
    log.append(this.plan.epoch, entry);
    // A disk that has fallen too far behind writes nothing before a snapshot, and commits may be waiting for it.
    this.context.machine.saveIfDue();
  }

  private join(): void {
    const { last } = this.context.log;
    invariant(this.isElected, 'a node joins an epoch only after the promises');
    invariant(
      last.epoch === this.plan.epoch && last.index >= this.first,
      "a member's log ends in its epoch",
      last.index,
    );
    this.context.transfers.incoming = undefined;
    this.context.store({ intact: true, restored: false });
    this.whenSynced(() => {
      this.mayAcknowledge = true;
      this.acknowledge();
    });
    this.applyCommitted();
    this.context.joined();
    this.source.open();
  }

  private whenSynced(then: () => void): void {
    this.context.log.sync(() => {
      if (!this.isClosed) then();
    });
  }
}
