/**
 * The simple availability manager for TypeScript programs: a supervisor monitors the program's heartbeats and restarts
 * it when they stop.
 *
 * ```ts
 * import { register } from 'chorale/sam';
 *
 * const sam = await register({ intervalMs: 1000, recovery: 'restart' });
 * await sam.start();
 * setInterval(() => sam.heartbeat(), 250);
 * ```
 *
 * `register` runs the program a second time, as a child process, as libsam does by forking. The first process becomes the
 * supervisor: there `register` never resolves, and it exits with the child's exit code. In each child `register` resolves.
 *
 * @packageDocumentation
 */
import { CsError } from '../../../base/errors.js';
import { flushAndExit } from '../../../platform/process-end.js';
import { openCmap } from '../../cmap/client/index.js';
import type { ConnectOptions } from '../../../client/connect.js';
import { openQuorum } from '../../quorum/client/index.js';
import { ENVIRONMENT, type Supervised } from './channel.js';
import { SamProcess } from './process.js';
import { Supervisor, type RecoveryPolicy } from './supervisor.js';

export { CsError } from '../../../base/errors.js';
export { SamProcess } from './process.js';
export type { RecoveryPolicy, SamState } from './supervisor.js';

/** Supervision options (sam_initialize). */
export interface SamOptions {
  /** Maximum time between heartbeats in milliseconds. With 0, the default, only process exit is detected. */
  readonly intervalMs?: number;
  /** The action on failure: `restart` (the default) restarts the program, `quit` ends the supervisor too. */
  readonly recovery?: RecoveryPolicy;
  /** Run only while this node is quorate: `start` waits for quorum, and losing quorum counts as a failure. */
  readonly quorum?: boolean;
  /**
   * Publish the process in cmap as `resources.process.PID.{recovery,poll_period,last_updated,state}`, where PID is the supervisor's.
   * The watchdog service may act on these keys.
   */
  readonly cmap?: boolean;
  /** The daemon to connect to, for `quorum` and `cmap`. */
  readonly daemon?: ConnectOptions;
}

let registered: SamProcess | undefined;

/**
 * Puts this program under supervision. Resolves in the child process, and never in the supervisor. Rejects with a CsError:
 * ERR_INVALID_PARAM for an invalid interval, or the daemon's error for `quorum` and `cmap`.
 */
export async function register(options: SamOptions = {}): Promise<SamProcess> {
  const given = process.env[ENVIRONMENT];
  if (given !== undefined && process.connected) {
    registered ??= new SamProcess(JSON.parse(given) as Supervised);
    return registered;
  }
  const { intervalMs = 0, recovery = 'restart' } = options;
  if (!Number.isFinite(intervalMs) || intervalMs < 0) {
    throw new CsError('ERR_INVALID_PARAM', `an interval of ${intervalMs} ms is invalid: use 0 or more.`);
  }
  const quorum = options.quorum ? await openQuorum(options.daemon) : undefined;
  const cmap = options.cmap ? await openCmap(options.daemon) : undefined;
  return flushAndExit(await new Supervisor(intervalMs, recovery, quorum, cmap).run());
}
