import type { Clock, DeviceVote, Timer } from 'chorale/sdk/engine';
import type { LiveVoting, VotingDevice } from 'chorale/sdk/internal';
import { NodeState } from '../libcman/protocol.js';

/**
 * A poll names no ring, and the losing side of a partition keeps the votes for up to four cycles, or until its last poll expires. A
 * quorum disk needs a token timeout of at least this length, and of more than four cycles.
 */
const MIN_STALE_MS = 10_000;
/** The longest cycle, as a share of that time. */
const CYCLE_SHARE = 0.25;

export function votingDeviceOf(votes: number, holdsMs: number): VotingDevice {
  const staleMs = Math.max(MIN_STALE_MS, holdsMs);
  return { votes, needsHalf: false, staleMs, delayMs: (1 + CYCLE_SHARE) * staleMs };
}

/** The part of a poll that only `chorale qdisk run` sends. */
export interface Choice {
  /** The disk's master, whose side of a partition keeps the votes; 0 if that node, or this one, may be about to lose them. */
  readonly master: number;
  /** The time until the next cycle is overdue. */
  readonly validMs: number;
}

/** The quorum device: a client on this node that periodically reports whether its votes count. */
export class QuorumDevice implements DeviceVote {
  state: typeof NodeState.MEMBER | typeof NodeState.DEAD = NodeState.DEAD;
  /** The program that has registered it. */
  keeper: object | undefined;
  votesSince = Infinity;
  /** The time of the last poll that gave the votes. */
  votedAt = -Infinity;
  private polledAt = -Infinity;
  private choice: Choice | undefined;
  private ringAt: number;
  private staleMs = MIN_STALE_MS;
  private readonly silence: Timer;

  constructor(
    public name: string,
    public votes: number,
    readonly registeredUs: bigint,
    private readonly clock: Clock,
    private readonly changed: (cause: string) => void,
  ) {
    this.ringAt = clock.now();
    this.silence = clock.timer(() =>
      this.become(NodeState.DEAD, `the quorum device ${name} was not polled in time and is lost`),
    );
  }

  get isUp(): boolean {
    return this.state === NodeState.MEMBER;
  }

  get isForThisRing(): boolean {
    return this.votes > 0 && this.polledAt >= this.ringAt + this.staleMs;
  }

  /** Whether the votes will stay with these members. For a program that names no master, only time can tell. */
  hasChosen(members: readonly number[]): boolean {
    const { choice } = this;
    if (choice === undefined) return this.isForThisRing;
    return members.includes(choice.master) && this.clock.now() <= this.polledAt + choice.validMs;
  }

  maxDelayMs(ringMs: number): number {
    return ringMs + (1 + CYCLE_SHARE) * this.staleMs;
  }

  /** `holdsMs`: the time for which a poll is valid. */
  vote(holdsMs: number): LiveVoting['deviceVote'] {
    return { since: this.votesSince, isReliable: this.isUp && this.clock.now() <= this.polledAt + holdsMs };
  }

  ringChanged(): void {
    this.ringAt = this.clock.now();
  }

  /** A poll by the client, valid for `holdsMs`. */
  polled(isAvailable: boolean, holdsMs: number, choice?: Choice): void {
    const now = this.clock.now();
    this.choice = choice;
    // After a pause of the daemon, the poll may be read before the timer has expired.
    if (isAvailable && (!this.isUp || now > this.polledAt + holdsMs)) this.votesSince = now;
    this.polledAt = now;
    if (isAvailable) this.votedAt = now;
    this.staleMs = Math.max(MIN_STALE_MS, holdsMs);
    if (isAvailable) this.silence.start(holdsMs);
    else this.silence.stop();
    this.become(
      isAvailable ? NodeState.MEMBER : NodeState.DEAD,
      isAvailable ? `the quorum device ${this.name} votes` : `the quorum device ${this.name} does not vote`,
    );
  }

  /** Once its client is gone the device's state is unknown, so the last poll expires at once. */
  gone(program: object): void {
    if (program !== this.keeper) return;
    this.silence.stop();
    this.become(NodeState.DEAD, `the program of the quorum device ${this.name} has ended: the device is lost`);
  }

  close(): void {
    this.silence.stop();
  }

  private become(state: typeof this.state, cause: string): void {
    if (state === this.state) return;
    this.state = state;
    if (!this.isUp) this.votesSince = Infinity;
    this.changed(cause);
  }
}
