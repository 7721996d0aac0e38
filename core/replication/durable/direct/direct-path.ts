import { u32At, u32Bytes } from '../../../base/bytes.js';
import { invariant } from '../../../base/invariant.js';
import type { Epoch, EpochContext } from '../epoch.js';
import { EPOCH_BYTES, EntryField, Fn, PAIR_BYTES, doubleAt, pair } from '../wire.js';
import { Commits } from './commits.js';
import { Forwarder } from './forwarder.js';
import { LeaderChoice, NO_LEADER } from './leader-choice.js';
import { Links } from './links.js';
import { LogOrder } from './log-order.js';
import type { Held } from './log-order.js';
import { Kind, encode } from './messages.js';
import type { Message } from './messages.js';
import { ReadIndex } from './read-index.js';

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
  readonly links: Links;
  private readonly order = new LogOrder((entry, waiter) => this.append(entry, waiter));
  /** Messages of terms that have not begun here. */
  private readonly early: { readonly message: Message; readonly sender: number }[] = [];
  /** This node has multicast the end of the term. */
  private isEnding = false;
  private hasStoppedMember = false;

  constructor(
    private readonly context: EpochContext<S>,
    private readonly epoch: Epoch<S>,
  ) {
    const { plan } = epoch;
    const members = plan.start.members.map(({ node }) => node);
    const links = (this.links = new Links(context, plan.epoch, members, (message, sender) =>
      this.receive(message, sender),
    ));
    this.choice = new LeaderChoice(context, epoch, links);
    this.forwarder = new Forwarder(context.ring, links, plan.epoch);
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
      return this.inLogOrder({ needsIndex: true, handle: () => this.order.append(copy, sender) });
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

  onLead(message: Uint8Array, sender: number): void {
    const lastIndex = doubleAt(message, EPOCH_BYTES);
    if (lastIndex === STOPS) return this.onStop(sender);
    if (sender !== this.chooser) return;
    const isSameLog = !this.hasLeader || lastIndex === this.epoch.lastIndex;
    invariant(isSameLog, 'a term ends at the same index on all members', lastIndex, this.epoch.lastIndex);
    this.beginTerm(this.hasStoppedMember ? NO_LEADER : u32At(message, PAIR_BYTES));
  }

  /** The receiver first learns of this node's commits, on which the operation may depend. */
  sendOperation(node: number, operation: Uint8Array): void {
    this.links.send(node, encode(Kind.OPERATION, this.epoch.knownCommit, 0, operation));
  }

  /** The engine has no further turn, so its last entries take the ring. */
  stop(): void {
    this.endTerm(NO_LEADER, STOPS);
    this.forwarder.onTerm(this.term, NO_LEADER);
  }

  close(): void {
    this.links.close();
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
    const { kind, first, second, body } = message;
    switch (kind) {
      case Kind.PING:
        return this.choice.onPing(sender);
      case Kind.PONG:
        this.choice.onPong();
        return this.review();
      case Kind.FORWARD:
      case Kind.APPEND:
      case Kind.TAKE:
        if (first > this.term) this.early.push({ message, sender });
        else if (kind !== Kind.FORWARD) this.order.follow(message);
        else if (first === this.term) this.onForward(body, second);
        return;
      case Kind.STORED:
        return this.commits.onStored(sender, first);
      case Kind.COMMITTED:
        return this.commits.onAnnouncement(first);
      case Kind.QUESTION:
        return this.readIndex.onQuestion(sender, first, second === 1);
      case Kind.ANSWER:
        this.commits.onStored(sender, second);
        return this.readIndex.onAnswer(sender, first, second);
      case Kind.OPERATION:
        this.commits.learn(first);
        return this.context.service.onVolatile(body, sender);
    }
  }

  private onForward(entry: Uint8Array, waiter: number): void {
    if (this.links.isImpaired) this.review();
    if (this.leads && this.order.append(entry, waiter))
      this.links.sendToOthers(encode(Kind.APPEND, this.term, waiter, entry));
    // A handover follows the entry, which would otherwise have to be sent again.
    this.review();
  }

  private takeHeld(): void {
    while (this.order.holdsMessages && (this.leads || !this.hasLeader)) {
      if (this.leads) this.links.sendToOthers(encode(Kind.TAKE, this.term));
      this.order.take();
    }
  }

  private append(entry: Uint8Array, waiter: number): void {
    const proposer = u32At(entry, EntryField.NODE);
    if (proposer === this.context.nodeId) this.forwarder.appended(u32At(entry, EntryField.NUMBER));
    this.choice.onEntry(proposer, entry.length);
    this.commits.onEntry(this.epoch.lastIndex + 1, waiter);
    this.epoch.appendEntry(entry, proposer);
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
    this.links.flushToRing();
    this.context.outbox.send(Fn.LEAD, pair(this.epoch.plan.epoch, lastIndex, u32Bytes(successor)));
  }

  private onStop(node: number): void {
    this.hasStoppedMember = true;
    this.links.remove(node);
    if (node === this.leader) this.beginTerm(NO_LEADER);
  }

  private beginTerm(leader: number): void {
    this.leader = leader;
    this.isEnding = false;
    this.term++;
    this.choice.onTerm(leader);
    this.commits.onTerm(leader);
    this.forwarder.onTerm(this.term, leader);
    if (this.term === 1) this.context.reads.restart();
    this.takeHeld();
    for (const { message, sender } of this.early.splice(0)) this.receive(message, sender);
    this.epoch.acknowledgeAgain();
    this.epoch.applyCommitted();
  }
}
