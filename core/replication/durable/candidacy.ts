import type { DurableCode } from '../code/durable-code.js';
import { TieVote, dependsOn, isUnsucceeded } from './authority.js';
import { type Availability } from './availability.js';
import type { Divergence } from './divergence.js';
import type { Plan } from './election.js';
import type { EpochLease } from './epoch-lease.js';
import type { Founding } from './founding.js';
import type { Handover } from './handover.js';
import type { LocalCopy } from './local-copy.js';
import { Report, type Voters } from './messages.proto.js';
import type { Rounds } from './rounds.js';
import { standingOf, type Standing } from './standing.js';
import { sameVoters, withWitness } from './voters.js';
import { ELECTION_VERSION, STOPPED_RUN, type Report as DecodedReport } from './wire.js';

/** A node's contribution to a tie. */
type Vote = Pick<Report, 'tieVote' | 'unbroken' | 'stopped'>;

interface ReportSources<S> {
  readonly rounds: Rounds;
  readonly founding: Founding;
  readonly handover: Handover;
  readonly divergence: Divergence<S>;
  readonly code: DurableCode<S> | undefined;
}

/** Writes this node's report for each election, and knows whether the last one still holds. */
export class Candidacy<S> {
  /** This node's report in the current round. */
  reported: Standing | undefined;
  private reportedVote: Vote | undefined;
  private accepted: ((error?: string) => void) | undefined;

  constructor(
    private readonly copy: LocalCopy<S>,
    private readonly epochLease: EpochLease,
    private readonly sources: ReportSources<S>,
  ) {}

  /** The nodelist has changed since this node's report, so a new round is due. */
  get hasNewNodelist(): boolean {
    return this.reported !== undefined && !sameVoters(this.reported.configured, this.standing().configured);
  }

  /** The witness is known to have stopped, which the next epoch stores. */
  private get hasNewProof(): boolean {
    const hasWitness = this.copy.machine.start?.voters.witness !== undefined;
    return hasWitness && this.reportedVote?.stopped === undefined && this.vote.stopped !== undefined;
  }

  private get vote(): Vote {
    const { epochLease, copy } = this;
    const tieVote = epochLease.vote;
    const voters = copy.machine.start?.voters;
    const { nodeId } = copy.context;
    if (voters === undefined || !withWitness(voters).nodes.includes(nodeId)) return { tieVote, unbroken: false };
    if (tieVote === TieVote.NONE) return { tieVote, unbroken: false, ...this.acknowledgedWitness(voters) };
    const stopped = epochLease.stoppedVoter;
    return { tieVote, unbroken: dependsOn(voters, nodeId) && epochLease.isUncontested, ...(stopped && { stopped }) };
  }

  /** A voter that has restarted cannot know what its witness has done, so only the operator's word counts. */
  private acknowledgedWitness({ witness: node }: Voters): Pick<Report, 'stopped'> {
    const isOff = node !== undefined && this.copy.context.cluster!.absent?.proofOf(node) === 'operator';
    return isOff ? { stopped: { node, mayHaveGoneOn: true } } : {};
  }

  standing(): Standing {
    const hasDiverged = this.sources.divergence.refusal !== undefined;
    return {
      ...standingOf(this.copy, this.sources.handover.isStopping),
      acceptsLoss: this.accepted !== undefined,
      hasDiverged,
      isDisputed: this.sources.divergence.dispute !== undefined,
    };
  }

  report(): Uint8Array {
    const { context, service } = this.copy;
    const standing = (this.reported = this.standing());
    const { quorumVotes, restartQuorumVotes } = context.cluster!.rules();
    const { dispute } = this.sources.divergence;
    const { sightings } = this.copy.metadata;
    // The other half needs no disk of a witness, so it can go on with any report of one. A node that is alone resigns to nobody.
    const isWitness = this.copy.machine.start?.voters.witness === context.nodeId;
    this.epochLease.reporting((standing.resigns || isWitness) && this.sources.rounds.ringMembers.length > 1);
    this.reportedVote = this.vote;
    this.copy.noteNewcomer();
    return Report.encode({
      ...standing,
      ...this.copy.report(),
      ...this.sources.founding.report(),
      ...(this.copy.charter && { charter: this.copy.charter }),
      ...(dispute && { dispute }),
      ...(sightings && { sightings }),
      ...(this.sources.code && { code: this.sources.code.announce() }),
      knowsCharters: true,
      round: this.sources.rounds.current!,
      member: {
        node: context.nodeId,
        run: standing.hasDiverged ? STOPPED_RUN : service.run,
        announcement: service.announcement(),
        code: service.operations.own,
        nodelist: { nodes: standing.configured.nodes },
      },
      skipped: service.failures.skipped,
      applied: standing.hasDiverged ? 0 : this.copy.machine.completed,
      ...this.vote,
      electionVersion: ELECTION_VERSION,
      // Beside Corosync only the ring keeps the causal order.
      ...(context.ring.orderLog !== undefined && context.ring.supports?.('causalOrder') && { direct: true }),
      quorumVotes: (standing.stopping ? restartQuorumVotes : quorumVotes) ?? 0,
      generation: service.generation,
      nonce: 1 + context.entropy.below(2 ** 24) * 2 ** 24 + context.entropy.below(2 ** 24),
      now: Number(context.machine.epochNs() / 1000n),
    });
  }

  /** Whether this node's report no longer holds, which calls for a new round. */
  isOutdated(hasEpoch: boolean): boolean {
    if (this.reported === undefined) return false;
    const hasNewVote = hasEpoch ? this.hasNewProof : JSON.stringify(this.reportedVote) !== JSON.stringify(this.vote);
    const standing = this.standing();
    // An epoch that has begun before this node caught up does not wait for its disk.
    const { resigns, lagging, storing } = this.reported;
    if (standing.storing) Object.assign(standing, { resigns, lagging, storing });
    return hasNewVote || JSON.stringify(this.reported) !== JSON.stringify(standing);
  }

  /** A resignation costs this node its say in a tie, unless the round shows that nobody goes on without it. */
  settleResignation(plan: Plan | undefined, reports: readonly DecodedReport[]): void {
    const { nodeId } = this.copy.context;
    const own = reports.find(({ member }) => member.node === nodeId)!;
    const isNeeded = plan !== undefined && dependsOn(plan.start.voters, nodeId);
    this.epochLease.decided(plan, this.copy.log.last.epoch, isNeeded);
    if (isNeeded && own.resigns && isUnsucceeded(own, reports)) this.epochLease.regainTieVote();
  }

  /** Why the operator may not accept a loss on this node now. */
  refusalOfLoss({ state, reason, text, isForeign }: Availability, keep: boolean): string | undefined {
    if (state === 'serving') return 'it is serving, so there is no loss to accept';
    if (state === 'recovering' || reason === 'disks' || reason === 'no-quorum') return text;
    if (text === this.sources.divergence.refusal?.text) return text;
    // Discarding this node's state and imposing it are opposites, and the ring may have changed since the operator looked.
    if (keep && isForeign)
      return 'the other nodes are serving another state; to keep this one, restore a backup of it on all nodes';
    if (keep && reason !== 'conflict') return 'the members have no different states, so leave out --keep';
    if (!keep && reason === 'conflict' && !isForeign) return text;
    return this.accepted && 'a loss is being accepted already';
  }

  /** The reports say so until `endAcceptance`. */
  acceptLoss(done: (error?: string) => void): void {
    this.accepted = done;
  }

  endAcceptance(error: string | undefined): void {
    const { accepted } = this;
    this.accepted = undefined;
    if (this.reported !== undefined) this.reported.acceptsLoss = false;
    accepted?.(error);
  }
}
