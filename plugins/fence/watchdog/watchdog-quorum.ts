import {
  basisOf,
  hasNodeMajority,
  overlapOf,
  type LiveVoting,
  type QuorumBasis,
  type QuorumService,
  type VotingDevice,
} from 'chorale/sdk/internal';
import type { PluginContext } from 'chorale/sdk/engine';
import type { Domain } from '../domain/domain.js';
import { overlapText } from '../quorum-warnings.js';

const NO_DEVICE = { staleMs: 0, delayMs: 0 };

/** This node's quorum as evidence for watchdog self-fencing, which needs at most one quorate ring. README.md has the argument. */
export class WatchdogQuorum {
  constructor(
    private readonly context: Pick<PluginContext, 'cluster'>,
    private readonly quorumService: () => QuorumService | undefined,
    private readonly domain: () => Domain | undefined,
  ) {}

  /** The reason why two sides of a partition could both stay quorate, with the remedy; empty if they cannot. */
  get obstacle(): string {
    const { context, voting } = this;
    if (this.quorumService()?.hasProvider !== true) return 'there is no quorum provider';
    if (voting === undefined)
      return context.cluster?.rules().disjoint === false ? '' : 'quorum is not a plain majority of the nodes';
    const overlap = overlapOf(voting);
    return overlap === undefined ? '' : overlapText(overlap);
  }

  get deviceTimes(): Pick<VotingDevice, 'staleMs' | 'delayMs'> {
    return this.voting?.device ?? NO_DEVICE;
  }

  /** The time since which this ring's quorum, if it has one, excludes any other; Infinity if it does not. */
  get exclusiveSince(): number {
    const { basis } = this;
    if (basis === 'device') return this.voting!.deviceVote?.since ?? Infinity;
    return basis === 'nodes' ? -Infinity : Infinity;
  }

  /** This ring's quorum, if it has one, is a reason to feed the watchdog. */
  get isReliable(): boolean {
    const { basis } = this;
    if (basis === 'device') return this.voting!.deviceVote?.isReliable === true;
    return !this.mayHaveRival;
  }

  /** Absent nodes may be quorate at this moment, and count on this node's reset. */
  get mayHaveRival(): boolean {
    const domain = this.domain();
    return (domain?.isComplete !== true || domain.awaited.length > 0) && this.basis !== 'nodes';
  }

  get basis(): QuorumBasis {
    const { voting } = this;
    const members = this.domain()?.members ?? [];
    if (voting === undefined) return 'nodes';
    if (overlapOf(voting) === undefined) return basisOf(voting, members);
    // The watchdogs that are still armed follow the rule from before a reload.
    return hasNodeMajority(voting, members) ? 'nodes' : 'forced';
  }

  /** Undefined if the provider does not describe its rule. */
  private get voting(): LiveVoting | undefined {
    return this.context.cluster?.rules().voting?.();
  }
}
