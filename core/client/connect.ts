import { setTimeout as delay } from 'node:timers/promises';
import { CsError, CsErrorCode } from '../base/errors.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { connectLibqb } from './libqb/connect.js';
import { socketName } from '../protocol/libqb/names.js';
import { instancePath } from '../protocol/socket-path.js';

export interface ConnectOptions {
  /** Of the daemon, as `socketPath` gives it; missing: the usual one, which may be Corosync's. Wins over `instance`. */
  readonly path?: string;
  /** Name of the daemon of this user (`system.instance`), where several run on one host. */
  readonly instance?: string;
  /** How long the daemon may take to let this client in, including the time until it is on a ring; 5 s if not given. */
  readonly timeoutMs?: number;
}

const OPTION_NAMES: readonly string[] = ['path', 'instance', 'timeoutMs'] satisfies (keyof ConnectOptions)[];
const DEFAULT_TIMEOUT_MS = 5_000;
const RETRY_MS = 50;

/**
 * Connects to a service of the daemon on this host, over libqb's shared memory or sockets, as the daemon has it. Rejects
 * with a CsError: CS_ERR_LIBRARY when no daemon listens there, CS_ERR_ACCESS when this user may not connect,
 * CS_ERR_TRY_AGAIN when the node is still not on a ring after `timeoutMs`, CS_ERR_NOT_SUPPORTED when it does not have the service,
 * CS_ERR_TIMEOUT when it does not answer, CS_ERR_INVALID_PARAM for an unknown option.
 */
export async function connect(service: string, options: ConnectOptions = {}): Promise<ServiceConnection> {
  checkOptions(options);
  const { instance, path = instancePath(instance), timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  const name = socketName(service, { path });
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await connectLibqb(service, { name, timeoutMs, ...(name === path ? {} : { daemon: path }) });
    } catch (thrown) {
      const isStarting = thrown instanceof CsError && thrown.code === CsErrorCode.ERR_TRY_AGAIN;
      if (!isStarting || !(performance.now() + RETRY_MS < deadline)) throw thrown;
    }
    await delay(RETRY_MS);
  }
}

/** An ignored `host` or a misspelt `instance` would connect the program to another daemon than it means. */
function checkOptions(options: ConnectOptions): void {
  const unknown = Object.entries(options).find(([name, value]) => value !== undefined && !OPTION_NAMES.includes(name));
  if (unknown === undefined) return;
  throw new CsError(
    'ERR_INVALID_PARAM',
    `unknown option "${unknown[0]}": a client connects to a daemon on this host, and takes { path, instance, timeoutMs } for that.`,
  );
}
