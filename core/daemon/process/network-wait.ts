import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from '../../base/logger.js';
import { ConfigError, formatProblem, type ProcessConfig } from '../config/errors.js';
import { thisHost } from '../config/host.js';
import type { LoadedConfig } from '../config/load.js';
import { loadNative } from '../../platform/native.js';
import { DOUBT_MS, missingAddress, patienceFor } from './missing-network.js';
import type { StartReport } from './start-report.js';
import { Systemd, notifyEnvironment } from './systemd.js';

const RETRY_MS = 1000;
const PROGRESS_MS = 10_000;
/** systemd's default `TimeoutStartSec`, so that the rest of the start has all of it. */
const EXTENSION_MS = 90_000;

export const STOP_SIGNALS: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT', 'SIGQUIT'];

export interface NetworkWaitDependencies {
  load(): Promise<LoadedConfig>;
  /** Called when the wait begins, with what is known of the configuration. Throws if the daemon could not start anyway. */
  prepare(config: ProcessConfig | undefined): Logger;
  readonly report: StartReport;
  /** If given, the wait ends when it closes. */
  readonly stdin: NodeJS.ReadStream | undefined;
}

interface Obstacle {
  readonly reason: string;
  readonly config: ProcessConfig | undefined;
  readonly limitMs: number;
}

/** Resolves to the configuration once the host has the names and the address that it needs; to undefined if it is stopped before. */
export async function loadWhenNetworkIsUp(dependencies: NetworkWaitDependencies): Promise<LoadedConfig | undefined> {
  const { load, prepare, report, stdin } = dependencies;
  let doubtsSince: number | undefined;
  const attempt = async (): Promise<LoadedConfig | Obstacle> => {
    try {
      const loaded = await load();
      const address = await missingAddress(loaded.config);
      if (address === undefined) return loaded;
      const reason = `no interface has the address ${address} of node ${loaded.config.localNode.nodeId} yet; bring it up, or correct the nodelist`;
      return { reason, config: loaded.config, limitMs: Infinity };
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      const patienceMs = patienceFor(error, thisHost().localAddresses());
      // A booting host gets its addresses one by one, so the first of them proves nothing.
      const limitMs = patienceMs || (wait && error.problems.every(({ mayPass }) => mayPass) ? DOUBT_MS : 0);
      doubtsSince = limitMs === Infinity ? undefined : (doubtsSince ?? performance.now());
      if (doubtsSince !== undefined && performance.now() - doubtsSince >= limitMs) throw error;
      return { reason: formatProblem(error.problems[0]!), config: error.partial, limitMs };
    }
  };
  let wait: Wait | undefined;
  try {
    let result: LoadedConfig | Obstacle | undefined = await attempt();
    while (result !== undefined && 'reason' in result) {
      wait ??= new Wait(prepare(result.config), report, stdin);
      wait.show(result);
      result = await wait.unlessStopped(sleep(RETRY_MS).then(attempt));
    }
    return result;
  } finally {
    wait?.end();
  }
}

/** The signals and the progress reports of a daemon that has no node yet. They do not wait for a silent name server. */
class Wait {
  private readonly startedAt = performance.now();
  private readonly systemd: Systemd;
  private readonly progress = setInterval(() => this.tick(), PROGRESS_MS);
  private ticks = 0;
  private text = '';
  private stopped: (() => void) | undefined;

  constructor(
    private readonly log: Logger,
    private readonly report: StartReport,
    private readonly stdin: NodeJS.ReadStream | undefined,
  ) {
    this.systemd = new Systemd(loadNative(), { ...notifyEnvironment(), watchdogUsec: undefined }, log);
    this.systemd.extendTimeout(EXTENSION_MS);
    for (const signal of STOP_SIGNALS) process.on(signal, this.stop);
    // Each attempt reads the file again anyway.
    for (const signal of ['SIGHUP', 'SIGUSR2']) process.on(signal, () => undefined);
    stdin?.resume().on('close', this.stop);
  }

  show({ reason, limitMs }: Obstacle): void {
    const text = `Waiting ${limitMs === Infinity ? '' : `up to ${limitMs / 1000} s `}for the network: ${reason}`;
    if (text === this.text) return;
    this.text = text;
    this.log.log('warning', text);
    this.systemd.status(text);
    this.report.waiting?.(text, limitMs === Infinity);
  }

  unlessStopped<T>(work: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      this.stopped = () => resolve(undefined);
      work.then(resolve, reject);
    });
  }

  end(): void {
    clearInterval(this.progress);
    for (const signal of STOP_SIGNALS) process.off(signal, this.stop);
    this.stdin?.pause().off('close', this.stop);
  }

  private readonly stop = (): void => {
    this.log.log('notice', 'Node was shut down while it waited for the network');
    this.stopped?.();
  };

  /** After the first minute, one line in each is enough. */
  private tick(): void {
    this.systemd.extendTimeout(EXTENSION_MS);
    if (++this.ticks > 6 && this.ticks % 6 !== 0) return;
    this.log.log('warning', `${this.text} (${Math.round((performance.now() - this.startedAt) / 1000)} s so far)`);
  }
}
