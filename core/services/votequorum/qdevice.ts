import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { DeviceVote } from '../../host/contract/durability.js';
import type { Client } from '../../host/contract/client-handling.js';
import type { NodeRecord } from './electorate.js';
import { NodeFlag } from './protocol.js';

export const DEVICE_FLAGS =
  NodeFlag.QDEVICE_REGISTERED | NodeFlag.QDEVICE_ALIVE | NodeFlag.QDEVICE_CAST_VOTE | NodeFlag.QDEVICE_MASTER_WINS;

/** corosync-qnetd drops a silent client after 1.5 heartbeat intervals, each 0.8 of the device's timeout. */
const SERVER_TIMEOUT_FACTOR = 1.2;

/** This node's quorum device: a local program that registers, polls periodically with its vote, and may disappear. */
export class Qdevice implements DeviceVote {
  /** The cluster-wide name; empty if no node has a device. */
  name = '';
  /** The configuration allows a device. Without a device section any program may register one. */
  canOperate = true;
  timeoutMs = 10000;
  syncTimeoutMs = 30000;
  /** The client whose registration is in flight. */
  registering: Client | undefined;
  /** Synchronization waits for the device to poll on the new ring. */
  awaited = false;
  votesSince = Infinity;
  private ringAt = -Infinity;
  private readonly timer: Timer;

  constructor(
    private readonly us: NodeRecord,
    private readonly clock: Clock,
    private readonly logger: Logger,
    /** Announces this node's flags. */
    private readonly flagsChanged: () => void,
  ) {
    this.timer = clock.timer(() => this.lost());
  }

  get registered(): boolean {
    return (this.us.flags & NodeFlag.QDEVICE_REGISTERED) !== 0;
  }

  get alive(): boolean {
    return (this.us.flags & NodeFlag.QDEVICE_ALIVE) !== 0;
  }

  get isForThisRing(): boolean {
    return !this.awaited;
  }

  maxDelayMs(ringMs: number): number {
    return Math.max(ringMs, SERVER_TIMEOUT_FACTOR * this.timeoutMs);
  }

  /** The device's server may have voted for another partition, whatever the flags say. */
  interruptVote(): void {
    this.votesSince = Infinity;
  }

  /**
   * Gives a live device the sync timeout to poll on the new ring. Further rings do not extend it, so that the old vote cannot count
   * forever during repeated membership changes.
   */
  ringChanged(): void {
    const silent = this.awaited;
    // corosync-qdevice confirms a refusal for an earlier ring without a poll, and the server then votes for the other side.
    // So the vote is known to be unbroken only from after the start of a ring that had no poll.
    if (silent) this.votesSince = Math.max(this.votesSince, this.ringAt + 1);
    this.awaited = this.registered && this.alive;
    if (this.awaited) this.ringAt = this.clock.now();
    if (!this.awaited || silent) return;
    this.timer.start(this.syncTimeoutMs);
    const text = `waiting for quorum device ${this.name} poll (but maximum for ${this.syncTimeoutMs} ms)`;
    this.logger.log('info', text);
  }

  polled(castsVote: boolean): void {
    const flags = castsVote
      ? this.us.flags | NodeFlag.QDEVICE_ALIVE | NodeFlag.QDEVICE_CAST_VOTE
      : (this.us.flags | NodeFlag.QDEVICE_ALIVE) & ~NodeFlag.QDEVICE_CAST_VOTE;
    if (castsVote) this.votesSince = Math.min(this.votesSince, this.clock.now());
    this.setFlags(flags);
    this.timer.start(this.timeoutMs);
    this.awaited = false;
  }

  setMasterWins(allow: boolean): void {
    const { flags } = this.us;
    this.setFlags(allow ? flags | NodeFlag.QDEVICE_MASTER_WINS : flags & ~NodeFlag.QDEVICE_MASTER_WINS);
  }

  /** The flags are announced even if they have not changed. */
  unregister(): void {
    this.interruptVote();
    this.timer.stop();
    this.awaited = false;
    this.us.flags &= ~DEVICE_FLAGS;
    this.flagsChanged();
  }

  stop(): void {
    this.timer.stop();
  }

  private lost(): void {
    this.interruptVote();
    this.awaited = false;
    if (!this.alive) return;
    this.logger.log('info', `lost contact with quorum device ${this.name}`);
    this.setFlags(this.us.flags & ~(NodeFlag.QDEVICE_ALIVE | NodeFlag.QDEVICE_CAST_VOTE));
  }

  private setFlags(flags: number): void {
    if (this.us.flags === flags) return;
    this.us.flags = flags;
    this.flagsChanged();
  }
}
