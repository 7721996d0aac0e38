import { setTimeout as delay } from 'node:timers/promises';
import { CsError, CsErrorCode } from '../base/errors.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { connectLibqb } from './libqb/connect.js';
import { socketName } from '../protocol/libqb/names.js';
import { instancePath } from '../protocol/socket-path.js';

export interface ConnectOptions {
  /** The daemon's socket path, from `socketPath`; overrides `instance`. Default: the standard socket, which may be Corosync's. */
  readonly path?: string;
  /** The daemon's instance name (`system.instance`), if this user runs several on one host. */
  readonly instance?: string;
  /** Connection timeout, including the time for the node to join a ring. Default: 5000. */
  readonly timeoutMs?: number;
}

const OPTION_NAMES: readonly string[] = ['path', 'instance', 'timeoutMs'] satisfies (keyof ConnectOptions)[];
const DEFAULT_TIMEOUT_MS = 5_000;
const RETRY_MS = 50;

/**
 * Connects to a service of the daemon on this host, over libqb's shared memory or sockets as the daemon is configured. Rejects with a
 * CsError: CS_ERR_LIBRARY if no daemon is listening, CS_ERR_ACCESS if this user may not connect, CS_ERR_TRY_AGAIN if the node has not
 * joined a ring within `timeoutMs`, CS_ERR_NOT_SUPPORTED if it does not have the service, CS_ERR_TIMEOUT if it does not respond,
 * CS_ERR_INVALID_PARAM for an unknown option.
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

/** An ignored `host` or a misspelled `instance` would connect the program to the wrong daemon. */
function checkOptions(options: ConnectOptions): void {
  const unknown = Object.entries(options).find(([name, value]) => value !== undefined && !OPTION_NAMES.includes(name));
  if (unknown === undefined) return;
  throw new CsError(
    'ERR_INVALID_PARAM',
    `unknown option "${unknown[0]}": a client connects to a daemon on this host, and takes { path, instance, timeoutMs } for that.`,
  );
}
