import type { Clock, Timer } from '../../../base/clock.js';
import type { StreamAddress } from '../../../base/streams.js';
import { TOO_OLD, UPGRADE_REMEDY } from '../../../migrations/nodes/recognition.js';
import { Answer, isTaken, type Welcome } from '../link/handshake.js';
import type { LinkOwner, ParentLink } from './parent-link.js';

/** If a parent has not answered after this time, the next one is tried in parallel. */
const PARALLEL_ATTEMPT_MS = 300;

/** Why a parent did not accept the satellite: its answer, or a connection error. */
export interface Refusal {
  readonly address: StreamAddress;
  readonly answer?: Answer;
  readonly why: string;
}

const REASONS: Readonly<Record<Answer, string>> = {
  [Answer.RESUMED]: 'it accepts the satellite',
  [Answer.FRESH]: 'it accepts the satellite',
  [Answer.UNKNOWN_PLACE]: 'it does not have the group messages that this satellite missed',
  [Answer.FULL]: 'it is at its satellite limit, or has more than its share',
  [Answer.NOT_QUORATE]: 'it is not quorate',
  [Answer.IN_USE]: 'another daemon uses this nodeid, or has just used it; give each satellite its own',
  [Answer.REFUSED]: "this nodeid is in the parent's satellites.refuse",
  [Answer.VERSION]: 'it uses another protocol version',
};

export interface SearchOptions {
  readonly clock: Clock;
  readonly addresses: readonly StreamAddress[];
  readonly open: (address: StreamAddress, owner: LinkOwner) => ParentLink;
  /** Whether the satellite can continue at a parent that offers to resume. */
  readonly mayResumeAt: (parent: number) => boolean;
  /** Whether a recent link has shown that this parent's release is too old. */
  readonly isTooOld: (parent: number) => boolean;
  /** A parent has accepted the satellite. The link waits for a new owner and for `begin`. */
  readonly found: (link: ParentLink) => void;
  readonly failed: (refusals: readonly Refusal[]) => void;
  /** A parent has reported the list of parents. */
  readonly told: (welcome: Welcome) => void;
}

/** One round of handshakes, which ends when a parent accepts the satellite or all have refused. */
export class Search implements LinkOwner {
  private readonly waiting: StreamAddress[];
  private readonly links = new Set<ParentLink>();
  private readonly refusals: Refusal[] = [];
  private readonly nextAttempt: Timer;
  private over = false;

  constructor(private readonly options: SearchOptions) {
    this.waiting = [...options.addresses];
    this.nextAttempt = options.clock.timer(() => this.next());
    // Deferred, so that the caller holds the search before it can end.
    this.nextAttempt.start(0);
  }

  stop(): void {
    this.over = true;
    this.nextAttempt.stop();
    for (const link of this.links) link.close();
    this.links.clear();
  }

  welcomed(link: ParentLink, welcome: Welcome): void {
    this.options.told(welcome);
    if (this.options.isTooOld(welcome.parent)) {
      link.close();
      return this.refused(link, { why: `node ${welcome.parent} ${TOO_OLD}: ${UPGRADE_REMEDY}` });
    }
    const isUsable = welcome.answer !== Answer.RESUMED || this.options.mayResumeAt(welcome.parent);
    const answer = isUsable ? welcome.answer : Answer.UNKNOWN_PLACE;
    if (isTaken(answer)) {
      this.links.delete(link);
      this.stop();
      this.options.found(link);
    } else {
      link.close();
      this.refused(link, { answer, why: REASONS[answer] ?? 'it gives no reason' });
    }
  }

  ended(link: ParentLink, why: string): void {
    this.refused(link, { why });
  }

  private refused(link: ParentLink, refusal: Omit<Refusal, 'address'>): void {
    if (!this.links.delete(link)) return;
    this.refusals.push({ address: link.address, ...refusal });
    this.next();
  }

  private next(): void {
    if (this.over) return;
    const address = this.waiting.shift();
    if (address !== undefined) {
      this.nextAttempt.start(PARALLEL_ATTEMPT_MS);
      this.links.add(this.options.open(address, this));
    } else if (this.links.size === 0) {
      this.stop();
      this.options.failed(this.refusals);
    }
  }
}
