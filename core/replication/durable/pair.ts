import type { RingContact } from '../../base/ring.js';
import type { AbsentNodes, StopProof } from '../../host/contract/durability.js';
import type { Plan } from './election.js';
import type { StoppedVoter, Voters } from './messages.proto.js';
import { withWitness } from './voters.js';

/**
 * Decides whether the other voter of a pair has stopped **without having gone on alone**. That it has stopped is not enough, because it
 * may have committed changes first. A restarted voter has no vote, so the answer holds until both take part in an epoch again.
 */
export class PairWatch {
  /** The other voter of this node's last epoch. */
  private other: number | undefined;
  /** It may go on without any proof. */
  private isTieBreaker = false;
  /** `returned`: it was away, and no round has shown yet what it did meanwhile. */
  private presence: 'member' | 'left' | 'returned' = 'member';
  private proof: StopProof | 'exit' | undefined;
  /** The last round has adopted a later log, and this node has not caught up with it. */
  private lacksLog = false;

  constructor(
    private readonly nodeId: number,
    private readonly contact: RingContact,
    private readonly absent: AbsentNodes | undefined,
  ) {}

  get stopped(): StoppedVoter | undefined {
    const { other: node } = this;
    if (node === undefined || this.presence === 'member' || this.lacksLog) return undefined;
    const proof = this.proof ?? this.absent?.proofOf(node);
    // A tie breaker does not wait for a fencing that was set up after the split.
    if (proof === undefined || (proof === 'fencing' && this.isTieBreaker)) return undefined;
    this.proof = proof;
    return { node, mayHaveGoneOn: proof === 'operator' && this.isTieBreaker };
  }

  /** The other voter has left with changes that this node lacks, so no proof lets this node succeed these voters. */
  isLeftBehind({ tieBreaker }: Voters): boolean {
    return this.lacksLog && this.presence === 'left' && tieBreaker !== this.nodeId;
  }

  /** The other voter was left out so early that it would still take this node's exit for a proof. */
  isTolerated(now: number): boolean {
    const { contact, other } = this;
    if (other === undefined || this.presence === 'member' || contact.leaseMs > 0) return false;
    return this.stopped === undefined && now < (contact.toleratedUntil?.(other) ?? -Infinity);
  }

  /** The other voter can go on only after this node has ended. */
  get isFencedFirst(): boolean {
    return this.absent?.endsWithFencing === true;
  }

  /** These nodes are on the ring, or are all that is left of it. */
  membersChanged(members: readonly number[]): void {
    const { other } = this;
    if (other === undefined) return;
    if (members.includes(other)) {
      if (this.presence === 'left') this.presence = 'returned';
      return;
    }
    if (this.presence === 'member') this.presence = 'left';
    if (this.presence === 'left' && this.contact.hasEndedAsMember?.(other) === true) this.proof = 'exit';
  }

  /** A round has chosen an epoch. `hasLog`: this node has the log that it adopts. */
  decided({ start: { members, voters } }: Plan, hasLog: boolean): void {
    const other = this.otherOf(voters) ?? this.other;
    if (!members.some(({ node }) => node === other)) return;
    // The other voter may commit this epoch although this node does not see that.
    this.begin(other, this.isTieBreaker || voters.tieBreaker === other);
    this.lacksLog = !hasLog;
  }

  /** This node has all that was committed before this epoch. */
  committed({ members, voters }: Plan['start']): void {
    this.lacksLog = false;
    const other = this.otherOf(voters);
    // An absent witness has had no part in the epoch.
    if (other !== undefined && other === this.other && !members.some(({ node }) => node === other)) return;
    this.begin(other, other !== undefined && voters.tieBreaker === other);
  }

  private begin(other: number | undefined, isTieBreaker: boolean): void {
    this.other = other;
    this.isTieBreaker = isTieBreaker;
    this.presence = 'member';
    this.proof = undefined;
  }

  private otherOf(voters: Voters): number | undefined {
    const { nodes } = withWitness(voters);
    const isPair = nodes.length === 2 && nodes.includes(this.nodeId);
    return isPair ? nodes.find((node) => node !== this.nodeId) : undefined;
  }
}
