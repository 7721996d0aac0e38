import type { Clock } from '../../base/clock.js';
import { recheckMsOf, type DeviceSettings } from './voting.js';

/** Tells from the polls of corosync-qdevice whether its vote may be one that another ring has had for long. Quorum ignores this. */
export class PollHistory {
  /** The settings with which the device has started. */
  settings: DeviceSettings | undefined;
  private polledAt = -Infinity;
  private reliableAt = -Infinity;
  private hasVote = false;
  private isAlone = true;
  /**
   * `lms` refuses a new client while the other node has the vote. But a client that has reported a ring with that node no longer
   * counts as new, and can then win the tie although the other node keeps its vote.
   */
  private mayShareVote = false;

  constructor(private readonly clock: Clock) {}

  get isReliable(): boolean {
    if (this.mayShareVote && this.settings?.algorithm === 'lms') return false;
    return this.hasVote && !this.isSilent && this.clock.now() >= this.reliableAt;
  }

  started(settings: DeviceSettings | undefined): void {
    this.settings = settings;
    this.polledAt = this.clock.now();
    this.polled(false, true);
  }

  ringChanged(members: number): void {
    this.isAlone = members === 1;
    if (!this.isAlone && !this.hasVote) this.mayShareVote = true;
  }

  polled(castsVote: boolean, isForThisRing: boolean): void {
    const now = this.clock.now();
    // A device that has hung repeats its old vote before it notices that the server has dropped it.
    if (this.isSilent) this.reliableAt = now + recheckMsOf(this.timeoutMs);
    this.polledAt = now;
    this.hasVote = castsVote;
    if (!castsVote) this.mayShareVote = !(isForThisRing && this.isAlone);
    else if (isForThisRing && !this.isAlone) this.mayShareVote = false;
  }

  private get isSilent(): boolean {
    return this.clock.now() > this.polledAt + this.timeoutMs;
  }

  private get timeoutMs(): number {
    return this.settings?.timeoutMs ?? 0;
  }
}
