import type { Timer } from '../../../base/clock.js';
import { predatesProof } from '../authority.js';
import type { Epoch, EpochContext } from '../epoch.js';
import type { Voters } from '../messages.proto.js';
import { isMajority, quorumIndex, type Nodes } from '../voters.js';
import type { LeaderChoice } from './leader-choice.js';
import type { Links, Peer } from '../../links/links.js';
import { encode, type Message } from './messages.js';

/** A read does not wait for the answers to an earlier question, but those within this time share one. */
const MIN_INTERVAL_MS = 1;
const MAX_QUESTIONS = 256;
const CHOICE_MS = 200;

interface Question {
  readonly number: number;
  /** By voter in the epoch: its answer, or Infinity. */
  readonly stored: Map<number, number>;
  /** Infinity until enough voters have answered. */
  index: number;
}

/** Whether no later epoch can be committed without one of these nodes. */
function confirmsEpoch(voters: Voters, has: Nodes): boolean {
  return predatesProof(voters) ? voters.nodes.every(has) : isMajority(voters, has);
}

/** Finds the index that a linearizable read has to see, by asking voters. README.md has the argument. */
export class ReadIndex {
  private open: Question[] = [];
  private askedAt = -Infinity;
  private lastIndex = 0;
  private repeated = 0;
  private nearest: readonly Peer[] = [];
  private chosenAt = -Infinity;
  private readonly voters: Voters;
  /** An absent voter has none of the epoch's entries, so no commit can have counted it. */
  private readonly present: readonly number[];
  private readonly timeout: Timer;
  private readonly pause: Timer;

  constructor(
    private readonly context: Pick<EpochContext<unknown>, 'nodeId' | 'clock' | 'reads'>,
    private readonly epoch: Pick<Epoch<unknown>, 'plan' | 'lastIndex' | 'announcedIndex' | 'knownCommit'>,
    private readonly links: Links<Message>,
    private readonly choice: LeaderChoice,
  ) {
    const { voters, members } = epoch.plan.start;
    this.voters = voters;
    this.present = voters.nodes.filter((voter) => members.some(({ node }) => node === voter));
    this.timeout = context.clock.timer(() => this.repeat());
    this.pause = context.clock.timer(() => {
      this.askedAt = -Infinity;
      this.settle();
      context.reads.request();
    });
  }

  /** Whether a further question may follow the open ones now. Otherwise the reads are called back. */
  mayOverlap(): boolean {
    if (this.open.length === 0 || this.open.length >= MAX_QUESTIONS) return false;
    const waitMs = this.askedAt + MIN_INTERVAL_MS - this.context.clock.now();
    if (waitMs > 0 && !this.pause.running) this.pause.start(waitMs);
    return waitMs <= 0;
  }

  ask(number: number): void {
    const { context, epoch, present, open } = this;
    const now = context.clock.now();
    this.askedAt = now;
    const question = { number, stored: new Map(present.map((node) => [node, Infinity])), index: Infinity };
    open.push(question);
    this.note(question, context.nodeId, epoch.announcedIndex);
    const message = encode.question(number);
    for (const node of this.addressees(now)) this.links.sendUnreliably(node, message);
    // This node may have enough votes by itself.
    if (question.index < Infinity) this.pause.start(0);
    if (!this.timeout.running) this.startTimeout();
  }

  onQuestion(sender: number, number: number, isRepeated: boolean): void {
    const answer = encode.answer(number, this.epoch.announcedIndex);
    if (isRepeated) this.links.send(sender, answer);
    else this.links.sendUnreliably(sender, answer);
  }

  onAnswer(sender: number, number: number, index: number): void {
    for (const question of this.open) if (question.number <= number) this.note(question, sender, index);
    this.settle();
  }

  /** A question stays open until its index is committed, because further answers can lower that. */
  settle(): void {
    if (this.open.length === 0) return;
    const { knownCommit } = this.epoch;
    const last = this.open.findLastIndex(({ index }) => index <= knownCommit);
    if (last < 0) return;
    const { number, index } = this.open.splice(0, last + 1)[last]!;
    if (this.open.length > 0) this.startTimeout();
    else this.close();
    this.context.reads.confirmed(number, index);
  }

  close(): void {
    this.open = [];
    this.timeout.stop();
    this.pause.stop();
  }

  private note(question: Question, node: number, index: number): void {
    const { stored } = question;
    if (stored.get(node) !== Infinity) return;
    stored.set(node, index);
    if (confirmsEpoch(this.voters, (voter) => Number.isFinite(stored.get(voter))))
      question.index = quorumIndex(this.voters, stored);
  }

  /** Beside writes, further answers show sooner whether the latest entries are committed. */
  private addressees(now: number): readonly number[] {
    const { lastIndex, knownCommit } = this.epoch;
    const isUnchanged = lastIndex === this.lastIndex && lastIndex <= knownCommit;
    this.lastIndex = lastIndex;
    if (now >= this.chosenAt + CHOICE_MS) {
      this.nearest = this.choice.nearest((has) => confirmsEpoch(this.voters, has));
      this.chosenAt = now;
    }
    return isUnchanged ? this.nearest.map(({ node }) => node) : this.present;
  }

  private startTimeout(): void {
    this.timeout.start(Math.max(0, ...this.nearest.map(({ roundTrips }) => roundTrips.timeoutMs)));
  }

  /** The answers to the last question count for the earlier ones too. */
  private repeat(): void {
    const { number, stored } = this.open.at(-1)!;
    if (number === this.repeated) return;
    this.repeated = number;
    this.chosenAt = -Infinity;
    for (const { node, roundTrips } of this.nearest) if (stored.get(node) === Infinity) roundTrips.timedOut();
    for (const [node, index] of stored) if (index === Infinity) this.links.send(node, encode.reliableQuestion(number));
  }
}
