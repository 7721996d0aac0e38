import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from '../base/logger.js';
import { messageOf } from '../base/errors.js';
import { managesWorkloads } from '../host/stopping/planned-stop.js';
import { onUncaughtError } from '../host/loading/stray-errors.js';
import type { Logging } from '../daemon/log/logging.js';
import { formatRingId } from '../base/ring.js';
import type { Daemon, DaemonEnd } from './compose.js';
import { roleOf } from './index.js';
import { DaemonExit } from '../daemon/process/exit-codes.js';
import { STOP_SIGNALS } from '../daemon/process/network-wait.js';
import { stateLines } from '../daemon/process/state-dump.js';
import type { Systemd } from '../daemon/process/systemd.js';

/** Time limit for a graceful shutdown after its handover. The process then exits, and the other nodes detect that by timeout. */
const LEAVE_DEADLINE_MS = 5000;
/** Each sign of progress gives the daemon the unit's whole `TimeoutStopSec` again. */
const EXTENSION_MS = 15_000;

/** Handles the signals, systemd notifications and shutdown of a running daemon. */
export class DaemonLifecycle {
  /** Resolves when the start can be reported, or to the daemon's end if that comes first. */
  readonly started: Promise<DaemonEnd | undefined>;
  private readonly log: Logger;
  private readonly stopped: Promise<DaemonEnd>;
  private reloading: Promise<void> = Promise.resolve();

  /** @param stdin if given, the node leaves the ring when it closes */
  constructor(
    private readonly daemon: Daemon,
    private readonly logging: Logging,
    private readonly systemd: Systemd,
    stdin: Readable | undefined,
  ) {
    this.log = logging.loggerOf('MAIN');
    this.stopped = new Promise((resolve) => {
      for (const signal of STOP_SIGNALS) {
        process.on(signal, () => this.stop(`Node was shut down by a signal (${signal})`, resolve));
      }
      stdin?.resume().on('close', () => this.stop('Node was shut down: standard input has ended', resolve));
      onUncaughtError({ log: this.log, host: daemon.node.host, fatal: (error) => resolve(this.bug(error)) });
    });
    daemon.onHandoverProgress = (text) => {
      systemd.status(`Handing over: ${text}`);
      systemd.extendTimeout(EXTENSION_MS);
    };
    process.on('SIGHUP', () => this.requestReload());
    process.on('SIGUSR2', () => this.dump());
    daemon.node.onConfiguration(({ kind, ringId, members }) => {
      if (kind === 'regular') this.showStatus(formatRingId(ringId), members, false);
    });
    let [isReady, isSynchronized] = [false, false];
    daemon.node.onSynchronized(() => {
      const { ringId = '', members } = daemon.node.status;
      isSynchronized = true;
      if (isReady) systemd.ready();
      this.showStatus(ringId, members, true);
    });
    const ready = daemon.ready().then((): undefined => {
      isReady = true;
      if (isSynchronized) systemd.ready();
    });
    this.started = Promise.race([ready, daemon.ended, this.stopped]);
  }

  /** Resolves to the exit code when the daemon has ended, for whatever reason. */
  async end(): Promise<number> {
    const { exitCode, reason } = await Promise.race([this.daemon.ended, this.stopped]);
    this.systemd.stopping();
    for (const line of reason?.split('\n') ?? []) this.log.log('error', line);
    return exitCode;
  }

  /** Queues a reload behind those already requested. */
  requestReload(): void {
    this.reloading = this.reloading.then(() => this.reload());
  }

  /** systemd is about to stop the daemon. Resolves to false if the node has no manager of workloads, and is unchanged. */
  async stopWorkloads(): Promise<boolean> {
    if (!this.daemon.node.host.services.some(managesWorkloads)) return false;
    this.log.log('notice', 'systemd is about to stop the daemon: stopping the workloads first');
    await this.daemon.stopWorkloads();
    return true;
  }

  private stop(why: string, ended: (end: DaemonEnd) => void): void {
    this.log.log('notice', why);
    this.systemd.stopping();
    void this.leave().then(ended);
  }

  private async leave(): Promise<DaemonEnd> {
    const late: DaemonEnd = {
      exitCode: DaemonExit.OK,
      reason: `Graceful shutdown took longer than ${LEAVE_DEADLINE_MS} ms; the other nodes will see a failure`,
    };
    const failed = (error: unknown): DaemonEnd => ({ exitCode: DaemonExit.FATAL, reason: messageOf(error) });
    const left = this.daemon.leave().then(() => this.daemon.ended, failed);
    const deadline = this.daemon.handOver().then(() => sleep(LEAVE_DEADLINE_MS, late, { ref: false }), failed);
    return Promise.race([left, deadline]);
  }

  /** After an uncaught exception the node's state may be corrupt, so it stops without sending anything more. */
  private bug(error: unknown): DaemonEnd {
    this.daemon.node.crash();
    const trace = error instanceof Error ? error.stack : String(error);
    return { exitCode: DaemonExit.FATAL, reason: `bug, please report it: ${trace}` };
  }

  private async reload(): Promise<void> {
    this.systemd.reloading();
    try {
      await this.daemon.reload();
    } catch (error) {
      for (const line of messageOf(error).split('\n')) this.log.log('error', line);
      this.log.log('error', 'The configuration is unchanged: correct the file and reload again');
    }
    await this.logging.reopen();
    this.systemd.reloaded();
  }

  private dump(): void {
    for (const line of stateLines(this.daemon.node.dump())) this.log.log('notice', line);
  }

  private showStatus(ring: string, members: readonly number[], synchronized: boolean): void {
    const { config } = this.daemon;
    const line = roleOf(config).statusLine(config, ring, members.join(' '), synchronized);
    if (line !== undefined) this.systemd.status(line);
  }
}
