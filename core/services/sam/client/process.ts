import { toBytes, type Bytes } from '../../../base/bytes.js';
import { CsError } from '../../../base/errors.js';
import type { Call, FromSupervisor, SignalName, Supervised, ToSupervisor } from './channel.js';

/** Health checks in one interval, so that a late one is not a failure. */
const CHECKS = 4;

/** The API of a supervised process. Every call rejects with ERR_LIBRARY if the supervisor is gone. */
export class SamProcess {
  /** The number of times this program has been started, from 1 (instance_id of sam_register). */
  readonly instance: number;
  private readonly intervalMs: number;
  private stored: Uint8Array | undefined;
  private started = false;
  private calls = 0;
  private readonly open = new Map<number, { resolve(): void; reject(error: Error): void }>();
  private check: (() => boolean | Promise<boolean>) | undefined;
  private timer: NodeJS.Timeout | undefined;

  /** @internal */
  constructor(private readonly supervised: Supervised) {
    this.instance = supervised.instance;
    this.intervalMs = supervised.intervalMs;
    this.stored = supervised.data === undefined ? undefined : new Uint8Array(Buffer.from(supervised.data, 'base64'));
    process.on('message', (message: FromSupervisor) => this.answered(message));
    process.on('disconnect', () => this.supervisorGone());
    // The channel alone must not keep the process alive.
    process.channel?.unref();
  }

  /**
   * Starts health checking, after which heartbeats are required (sam_start). With `quorum` it resolves once the node is quorate.
   * Rejects with ERR_BAD_HANDLE if already started.
   */
  async start(): Promise<void> {
    if (this.started) throw new CsError('ERR_BAD_HANDLE', 'health checking has already started: call stop() first.');
    await this.call({ sam: 'start' });
    this.started = true;
    this.armCheck();
  }

  /** Suspends health checking until the next `start` (sam_stop). Rejects with ERR_BAD_HANDLE if not started. */
  async stop(): Promise<void> {
    this.needStart();
    this.disarmCheck();
    await this.call({ sam: 'stop' });
    this.started = false;
  }

  /** Sends a heartbeat (sam_hc_send), which is required at least once in each interval. Throws ERR_BAD_HANDLE if not started. */
  heartbeat(): void {
    this.needStart();
    send({ sam: 'heartbeat' });
  }

  /**
   * Sends heartbeats automatically, four times in each interval, as long as `healthy` returns true (sam_hc_callback_register). Pass
   * undefined to return to manual heartbeats. Throws ERR_INVALID_PARAM if there is no interval.
   */
  onHealthCheck(healthy: (() => boolean | Promise<boolean>) | undefined): void {
    if (this.intervalMs === 0)
      throw new CsError('ERR_INVALID_PARAM', 'health checks need an interval: register with intervalMs.');
    this.disarmCheck();
    this.check = healthy;
    if (this.started) this.armCheck();
  }

  /**
   * Marks this process as failed in cmap; it is killed and not restarted (sam_mark_failed). Rejects with ERR_INVALID_PARAM without the
   * `cmap` option.
   */
  async markFailed(): Promise<never> {
    if (!this.supervised.cmap)
      throw new CsError('ERR_INVALID_PARAM', 'failures are marked in cmap: register with cmap.');
    await this.call({ sam: 'failed' });
    return new Promise<never>(() => undefined);
  }

  /** Stores data for the next instance (sam_data_store); undefined clears it. */
  async storeData(data: Bytes | undefined): Promise<void> {
    const copy = data === undefined || data === null ? undefined : new Uint8Array(toBytes(data, 'the data'));
    await this.call({ sam: 'store', data: copy });
    this.stored = copy;
  }

  /** A copy of the data last stored by this or an earlier instance, or undefined (sam_data_restore). */
  restoreData(): Uint8Array | undefined {
    return this.stored && new Uint8Array(this.stored);
  }

  /** Sets the warning signal that a late process gets before it is killed (sam_warn_signal_set). Default: SIGTERM. */
  async setWarnSignal(signal: SignalName): Promise<void> {
    await this.call({ sam: 'warn signal', signal });
  }

  private needStart(): void {
    if (!this.started) throw new CsError('ERR_BAD_HANDLE', 'health checking has not started: call start().');
  }

  private call(call: Call): Promise<void> {
    return new Promise((resolve, reject) => {
      send({ ...call, call: ++this.calls });
      this.open.set(this.calls, { resolve, reject });
      // Keep the process alive until the reply arrives.
      process.channel?.ref();
    });
  }

  private answered(message: FromSupervisor): void {
    if (message?.sam !== 'answer') return;
    const call = this.open.get(message.call);
    this.open.delete(message.call);
    if (this.open.size === 0) process.channel?.unref();
    if (message.error) call?.reject(new CsError(message.error.code, message.error.advice));
    else call?.resolve();
  }

  private supervisorGone(): void {
    this.disarmCheck();
    for (const { reject } of this.open.values()) reject(supervisorGone());
    this.open.clear();
  }

  private armCheck(): void {
    if (!this.check) return;
    this.timer = setInterval(() => void this.checkHealth(), this.intervalMs / CHECKS);
  }

  private disarmCheck(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  /** Heartbeats stop once a check throws or returns false. */
  private async checkHealth(): Promise<void> {
    const healthy = await (async () => this.check?.())().catch(() => false);
    if (!healthy) this.disarmCheck();
    else if (this.started && this.timer && process.connected) this.heartbeat();
  }
}

function send(message: ToSupervisor): void {
  if (!process.connected) throw supervisorGone();
  process.send!(message);
}

function supervisorGone(): CsError {
  return new CsError('ERR_LIBRARY', 'the supervisor is gone: end this process, and start the program again.');
}
