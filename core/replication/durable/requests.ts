import { RequestPostponed } from '../../host/contract/client-handling.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { SaError, type SaErrorName } from '../../client/protocol/ais/error.js';
import type { ReplyTo } from '../engine-types.js';
import { recovering, type Availability, type UnavailableReason } from './availability.js';
import { Proposals } from './proposals.js';
import { Reads } from './reads.js';
import type { DurableService } from './service.js';
import { EntryKind } from './wire.js';

export const DISKS_FAIL = 'the disks of too many nodes are full or failing; see chorale status on each node';

const ERROR_OF: Readonly<Record<UnavailableReason, SaErrorName>> = {
  'no-quorum': 'ERR_TRY_AGAIN',
  'too-few-members': 'ERR_NOT_SUPPORTED',
  waiting: 'ERR_TRY_AGAIN',
  disks: 'ERR_NO_SPACE',
  conflict: 'ERR_TRY_AGAIN',
};

/** Admits the requests of this node's clients: they proceed, wait or are refused, by the availability of the service. */
export class Requests {
  readonly proposals: Proposals;
  readonly reads: Reads;
  /** Reads that also show the ring to be whole. A quorum's answers do not show that changes can be committed. */
  readonly probes: Reads;
  availability: Availability = { ...recovering('the service is starting'), isLoading: true };
  /** False from the start, and from any time that the service is unavailable, until it serves. */
  mayServe = false;
  canCommit = true;

  constructor(
    ring: ServiceRing,
    private readonly service: Pick<
      DurableService<unknown>,
      'name' | 'run' | 'refuse' | 'operations' | 'availabilityChanged'
    >,
  ) {
    this.proposals = new Proposals(ring, service);
    this.reads = new Reads(this.proposals);
    this.probes = new Reads(this.proposals);
  }

  /** A change would be admitted now. */
  get takesChanges(): boolean {
    return this.availability.state !== 'unavailable' && this.canCommit && !this.proposals.isFull;
  }

  /** Throws an SaError, or RequestPostponed, if the change is not admitted. */
  change(parts: readonly Uint8Array[], to: ReplyTo): void {
    if (this.availability.state === 'unavailable') throw new SaError(...this.refusal);
    if (!this.canCommit) throw new SaError('ERR_NO_SPACE', DISKS_FAIL);
    if (this.proposals.isFull) throw new RequestPostponed();
    this.proposals.add(EntryKind.OPERATION, parts, to);
  }

  /** Throws RequestPostponed if too many reads wait. */
  read(run: () => void, refuse: (error: SaErrorName, cause: string) => void, owner?: string): void {
    if (this.availability.state === 'unavailable') return refuse(...this.refusal);
    if (this.reads.isFull) throw new RequestPostponed();
    this.reads.add({ run, fail: () => refuse(...this.refusal) }, owner);
  }

  probe(run: () => void, fail: () => void): void {
    if (this.availability.state === 'unavailable') fail();
    else this.probes.add({ run, fail });
  }

  update(availability: Availability, canCommit: boolean, isLoading = false): void {
    const before = this.availability;
    const couldCommit = this.canCommit;
    this.availability = isLoading ? { ...availability, isLoading } : availability;
    this.canCommit = canCommit;
    if (couldCommit && !canCommit) this.proposals.refuseAll('ERR_NO_SPACE', DISKS_FAIL);
    const isSame = availability.state === before.state && availability.text === before.text;
    if (isSame && isLoading === (before.isLoading ?? false)) return;
    if (availability.state !== 'recovering') this.mayServe = availability.state === 'serving';
    // The engine reports a loss before its clients see any other effect of it.
    this.service.availabilityChanged();
    if (availability.state !== 'unavailable') return;
    this.proposals.refuseAll(...this.refusal);
    this.reads.failAll();
    this.probes.failAll();
  }

  /** Only while the service is unavailable. */
  get refusal(): [SaErrorName, string] {
    const { reason, text } = this.availability;
    return [ERROR_OF[reason!], `service ${this.service.name} is unavailable: ${text}`];
  }
}
