import { u32At, u32Bytes } from '../../../base/bytes.js';
import { invariant } from '../../../base/invariant.js';
import type { CausalLog } from '../../../host/causal/causal-log.js';
import type { Stamp } from '../../../host/causal/stamp.js';
import type { Epoch, EpochContext } from '../epoch.js';
import { ENTRY_HEADER_BYTES, EPOCH_BYTES, EntryField, Fn, PAIR_BYTES, doubleAt, pair } from '../wire.js';
import { Commits } from './commits.js';
import { EntryCopies } from './entry-copies.js';
import { Forwarder } from './forwarder.js';
import { LeaderChoice, NO_LEADER } from './leader-choice.js';
import { Links } from '../../links/links.js';
import { LogOrder, type Held } from './log-order.js';
import { Kind, PROTOCOL, encode, type CausalMessage, type Message } from './messages.js';
import { ReadIndex } from './read-index.js';
import { StampedLinks } from './stamped-links.js';

/** Takes the place of the last index in the `LEAD` of a member whose engine stops. */
const STOPS = -1;

/** One member's part in an epoch's terms. README.md describes the protocol. */
export class DirectPath<S> {
  leader = NO_LEADER;
  term = 0;
  readonly choice: LeaderChoice;
  readonly forwarder: Forwarder;
  readonly commits: Commits;
  readonly readIndex: ReadIndex;
  readonly links: Links<Message>;
  readonly copies: EntryCopies<S> | undefined;
  private readonly causal: CausalLog;
  private readonly stamped: StampedLinks;
  private readonly order = new LogOrder((entry, waiter, stamp) => this.append(entry, waiter, stamp));
  /** Messages of terms that have not begun here. */
  private readonly early: {
    readonly message: CausalMessage;
    readonly sender: number;
    readonly stamp: Stamp | undefined;
  }[] = [];
  /** This node has multicast the end of the term. */
  private isEnding = false;
  private hasStoppedMember = false;

  constructor(
    private readonly context: EpochContext<S>,
    private readonly epoch: Epoch<S>,
  ) {
    const { plan } = epoch;
    const members = plan.start.members.map(({ node }) => node);
    const links = (this.links = new Links(context, PROTOCOL, plan.epoch, members, (message, sender) =>
      this.receive(message, sender),
    ));
    this.choice = new LeaderChoice(context, epoch, links);
    this.causal = context.machine.causal!;
    this.copies = this.causal.runsPluginHandlers ? new EntryCopies(context, epoch, this.order) : undefined;
    this.stamped = new StampedLinks(this.causal, links, (message, sender, stamp) =>
      this.receiveInOrder(message, sender, stamp),
    );
    this.forwarder = new Forwarder(context.ring, this.stamped, plan.epoch);
    this.readIndex = new ReadIndex(context, epoch, links, this.choice);
    this.commits = new Commits(
      context.nodeId,
      context.clock,
      plan.start.voters,
      links,
      this.choice,
      () => this.term > 0 && epoch.applyCommitted(),
    );
  }

  get hasLeader(): boolean {
    return this.leader !== NO_LEADER;
  }

  /** Before the first term, a quorum of this epoch's voters may not be enough. */
  get committed(): number {
    return this.term > 0 ? this.commits.index : 0;
  }

  /** The ring has delivered an entry. */
  onEntry(entry: Uint8Array, sender: number): void {
    if (this.hasLeader) {
      const copy = new Uint8Array(entry);
      return this.inLogOrder({
        needsIndex: true,
        entry: copy,
        handle: (stamp) => this.order.append(copy, sender, stamp),
      });
    }
    this.order.append(entry, sender);
    this.review();
  }

  /** Handles an ordered message when all members' logs end at the same index. */
  inLogOrder(message: Held): void {
    this.order.hold(message);
    this.review();
    this.takeHeld();
  }

  /** Handles the entries whose frames the ring has delivered in this turn. */
  takeArrived(): void {
    this.stamped.proceed();
  }

  onLead(message: Uint8Array, sender: number): void {
    const lastIndex = doubleAt(message, EPOCH_BYTES);
    // The sender's stamps name only earlier frames than this one, so none of its entries has to wait any longer.
    this.stamped.proceed();
    if (lastIndex === STOPS) return this.onStop(sender);
    if (sender !== this.chooser) return;
    const isSameLog = !this.hasLeader || lastIndex === this.epoch.lastIndex;
    invariant(isSameLog, 'a term ends at the same index on all members', lastIndex, this.epoch.lastIndex);
    this.beginTerm(this.hasStoppedMember ? NO_LEADER : u32At(message, PAIR_BYTES));
  }

  /** The receiver first learns of this node's commits, on which the operation may depend. */
  sendOperation(node: number, operation: Uint8Array): void {
    this.stamped.send(node, encode.operation(this.epoch.knownCommit, operation));
  }

  /** The engine has no further turn, so its last entries take the ring. */
  stop(): void {
    this.endTerm(NO_LEADER, STOPS);
    this.forwarder.onTerm(this.term, NO_LEADER);
  }

  close(): void {
    this.links.close();
    this.stamped.close();
    this.choice.close();
    this.forwarder.close();
    this.readIndex.close();
  }

  /** The only member that can end this term. */
  private get chooser(): number {
    return this.hasLeader ? this.leader : this.epoch.plan.source;
  }

  private get leads(): boolean {
    return this.leader === this.context.nodeId && !this.isEnding;
  }

  private receive(message: Message, sender: number): void {
    switch (message.kind) {
      case Kind.PING:
        return this.choice.onPing(sender);
      case Kind.PONG:
        this.choice.onPong();
        return this.review();
      case Kind.FORWARD:
      case Kind.APPEND:
      case Kind.TAKE:
      case Kind.OPERATION:
      case Kind.STAMP:
        return this.stamped.receive(message, sender);
      case Kind.STORED:
        return this.commits.onStored(sender, message.index);
      case Kind.COMMITTED:
        this.copies?.confirm(message.receivedByAll);
        return this.commits.onAnnouncement(message.index);
      case Kind.QUESTION:
        return this.readIndex.onQuestion(sender, message.question, message.isReliable);
      case Kind.ANSWER:
        this.commits.onStored(sender, message.storedIndex);
        return this.readIndex.onAnswer(sender, message.question, message.storedIndex);
    }
  }

  private receiveInOrder(message: CausalMessage, sender: number, stamp: Stamp | undefined): void {
    if (message.kind === Kind.OPERATION) {
      this.commits.learn(message.committedIndex);
      this.context.service.onVolatile(message.operation, sender);
    } else if (message.term > this.term) this.early.push({ message, sender, stamp });
    else if (message.kind !== Kind.FORWARD) this.order.follow(message, stamp);
    else if (message.term === this.term) this.onForward(message.entry, message.waiter);
  }

  private onForward(entry: Uint8Array, waiter: number): void {
    if (this.links.isImpaired) this.review();
    const { stamp } = this.causal;
    if (this.leads && this.order.append(entry, waiter, stamp))
      this.stamped.sendToOthers(encode.append(this.term, waiter, entry), stamp);
    this.decisionsSent();
    // A handover follows the entry, which would otherwise have to be sent again.
    this.review();
  }

  private takeHeld(): void {
    while (this.order.holdsMessages && (this.leads || !this.hasLeader)) {
      const stamp = this.leads ? this.causal.stamp : undefined;
      if (stamp !== undefined) this.stamped.sendToOthers(encode.take(this.term), stamp);
      this.order.take(stamp);
      this.decisionsSent();
    }
  }

  private decisionsSent(): void {
    if (this.copies === undefined || !this.leads) return;
    this.links.lastIndex = this.epoch.lastIndex;
    this.copies.confirm(this.links.receivedByAll);
  }

  private append(entry: Uint8Array, waiter: number, stamp: Stamp | undefined): void {
    const proposer = u32At(entry, EntryField.NODE);
    if (proposer === this.context.nodeId) this.forwarder.appended(u32At(entry, EntryField.NUMBER));
    this.choice.onEntry(proposer, entry.length);
    this.commits.onEntry(this.epoch.lastIndex + 1, waiter);
    if (stamp !== undefined && this.copies !== undefined) {
      const lacking = entry === this.order.lastTaken ? entry.slice(0, ENTRY_HEADER_BYTES) : entry;
      this.copies.add(this.epoch.lastIndex + 1, lacking, stamp);
    }
    this.epoch.appendEntry(entry, proposer, stamp);
  }

  private review(): void {
    const { epoch } = this;
    if (this.chooser !== this.context.nodeId || this.isEnding || epoch.committed < epoch.first) return;
    // The ring is about to change. A `LEAD` would come too late, and the stopped member's last entries would wait for it.
    if (this.hasStoppedMember) return;
    const successor = this.choice.successorOf(this.leader);
    if (successor !== this.leader) this.endTerm(successor, epoch.lastIndex);
  }

  private endTerm(successor: number, lastIndex: number): void {
    this.isEnding = true;
    const lead = pair(this.epoch.plan.epoch, lastIndex, u32Bytes(successor));
    this.links.drain(() => this.context.outbox.send(Fn.LEAD, lead), lastIndex !== STOPS);
  }

  private onStop(node: number): void {
    this.hasStoppedMember = true;
    this.links.remove(node);
    if (node === this.leader) this.beginTerm(NO_LEADER);
  }

  private beginTerm(leader: number): void {
    this.context.counters.leaderChanges++;
    this.leader = leader;
    this.isEnding = false;
    this.term++;
    this.copies?.confirm(this.epoch.lastIndex);
    this.choice.onTerm(leader);
    this.commits.onTerm(leader);
    this.forwarder.onTerm(this.term, leader);
    if (this.term === 1) this.context.reads.restart();
    this.takeHeld();
    for (const { message, sender, stamp } of this.early.splice(0)) this.receiveInOrder(message, sender, stamp);
    this.epoch.acknowledgeAgain();
    this.epoch.applyCommitted();
  }
}
