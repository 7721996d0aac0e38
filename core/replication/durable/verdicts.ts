import type { Clock } from '../../base/clock.js';
import {
  CATCHING_UP,
  ELECTING,
  LOADING,
  NO_QUORUM,
  SERVING,
  WITHHELD,
  recovering,
  unavailable,
  type Availability,
} from './availability.js';
import type { Epoch } from './epoch.js';
import { DISKS_FAIL } from './requests.js';

/** Requests wait so long for the fencing of the other half of a pair, and its holders keep their locks. Then they are refused. */
const FENCING_MS = 60_000;

type EpochProgress = Pick<Epoch<unknown>, 'canCommit' | 'isCatchingUp' | 'isWithheld'>;

/** Remembers why a node may not serve or hold its lease, and derives the availability of the service from that. */
export class Verdicts {
  /**
   * Why clients are refused: the result of the last election, or a loss of quorum since then. A loss must be reported before the next
   * round, and a new round is no reason to trust the node again. So this is set in any phase, and only a new epoch clears it.
   */
  onClients: Availability | undefined;
  /** While a disk is in the way, this takes the place of `onClients` for the lease: see unstored-authority.ts. */
  withoutDisks: Availability | undefined;
  /** Like `Requests.mayServe`, but whatever the state is. The lease rests on the log, so a divergence ends no workload. */
  hasAuthority = false;
  private fencingEndsAt = -Infinity;

  constructor(private readonly clock: Clock) {}

  get onLease(): Availability | undefined {
    return this.withoutDisks ?? this.onClients;
  }

  loseQuorum(): void {
    this.onClients = NO_QUORUM;
    this.withoutDisks = undefined;
  }

  /** Begins the time in which a verdict that awaits a fencing lets requests wait, instead of refusing them. */
  beginFencingTime(): void {
    this.fencingEndsAt = this.clock.now() + FENCING_MS;
  }

  /** A verdict overrides the phase. Without one, a node that does not serve yet names the step that it has reached. */
  availability(epoch: EpochProgress | undefined, isServing: boolean, isLoading: boolean): Availability {
    if (this.onClients !== undefined) return this.withFencingTime(this.onClients);
    if (isServing) return SERVING;
    if (epoch?.canCommit === false) return unavailable('disks', DISKS_FAIL);
    if (epoch?.isCatchingUp === true) return epoch.isWithheld ? WITHHELD : CATCHING_UP;
    return isLoading ? LOADING : ELECTING;
  }

  /** A recovery passes by itself, so it changes nothing. Neither does a disk that has failed since the reports: another round follows. */
  updateAuthority(availability: Availability): void {
    const { state, reason } = this.withFencingTime(this.withoutDisks ?? availability);
    if (state !== 'recovering' && reason !== 'disks') this.hasAuthority = state === 'serving';
  }

  private withFencingTime(verdict: Availability): Availability {
    return verdict.awaitsFencing && this.clock.now() < this.fencingEndsAt ? recovering(verdict.text) : verdict;
  }
}
