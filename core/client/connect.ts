import type { Clock } from '../base/clock.js';
import { CsError, isStarting } from '../base/errors.js';
import { optionalNative } from '../platform/native.js';
import { nodeClock } from '../platform/node-clock.js';
import { CONTROL_SERVICE } from './protocol/control.js';
import type { ServiceConnection } from './protocol/service-connection.js';
import { connectLibqb } from './libqb/connect.js';
import { socketName } from './protocol/libqb/names.js';
import { defaultDaemonPath } from './default-daemon.js';
import { connectStream } from './stream/connect.js';

export interface ConnectOptions {
  /** The daemon's socket path, from `socketPath`; overrides `instance`. Default: the standard socket, which may be Corosync's. */
  readonly path?: string;
  /** The daemon's instance name (`system.instance`), if this user runs several on one host. */
  readonly instance?: string;
  /** Connection timeout, including the time for the node to join a ring. Default: 5000. */
  readonly timeoutMs?: number;
  /** Leads to a node that is not a daemon. A program of a SimulatedCluster and an embedded node have it, and serve as options. */
  readonly connect?: (service: string) => Promise<ServiceConnection>;
  /** With `connect`: the program's clock and process id, if they are simulated. */
  readonly clock?: Clock;
  readonly pid?: number;
}

const OPTION_NAMES: readonly string[] = ['path', 'instance', 'timeoutMs'] satisfies (keyof ConnectOptions)[];
const DEFAULT_TIMEOUT_MS = 5_000;
const RETRY_MS = 50;

/**
 * Connects to a service of the daemon on this host, over libqb's shared memory or sockets as the daemon is configured. Rejects with a
 * CsError: CS_ERR_LIBRARY if no daemon is listening, CS_ERR_ACCESS if this user may not connect or does not trust the daemon's user,
 * CS_ERR_TRY_AGAIN if the node has not
 * joined a ring within `timeoutMs`, CS_ERR_NOT_SUPPORTED if it does not have the service, CS_ERR_TIMEOUT if it does not respond,
 * CS_ERR_INVALID_PARAM for an unknown option.
 */
export async function connect(service: string, options: ConnectOptions = {}): Promise<ServiceConnection> {
  if (options.connect !== undefined) return connectThrough(options.connect, service, options);
  checkOptions(options);
  const { instance, path = defaultDaemonPath(instance), timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  const name = socketName(service, { path });
  // A development node without the addon serves the commands on its stream socket.
  const usesStream = service === CONTROL_SERVICE && optionalNative() === undefined;
  const open = () => (usesStream ? connectStream : connectLibqb)(service, { name, timeoutMs, daemon: path });
  return connectThrough(open, service, options);
}

/** Retries while the node is starting. */
async function connectThrough(
  open: NonNullable<ConnectOptions['connect']>,
  service: string,
  { clock = nodeClock, timeoutMs = DEFAULT_TIMEOUT_MS }: ConnectOptions,
): Promise<ServiceConnection> {
  const deadline = clock.now() + timeoutMs;
  for (;;) {
    try {
      return await open(service);
    } catch (thrown) {
      if (!isStarting(thrown) || !(clock.now() + RETRY_MS < deadline)) throw thrown;
    }
    await new Promise<void>((resolve) => clock.timer(resolve).start(RETRY_MS));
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
