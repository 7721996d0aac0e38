import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../base/clock.js';
import { CsError, CsErrorCode } from '../base/errors.js';
import { nodeClock } from '../platform/node-clock.js';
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

/** A node that is not a daemon: `program(nodeId)` of a SimulatedCluster, or an embedded node. */
export interface ProgramBindings {
  readonly connect: (service: string) => Promise<ServiceConnection>;
  readonly clock: Clock;
  /** The program's process id. Default: `process.pid`. */
  readonly pid?: number;
}

/** A connection, with the clock and the process id of the program that has it. */
export interface Connected {
  readonly connection: ServiceConnection;
  readonly clock: Clock;
  readonly pid: number;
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
      if (!isStarting(thrown) || !(performance.now() + RETRY_MS < deadline)) throw thrown;
    }
    await delay(RETRY_MS);
  }
}

/** Like `connect`, but also through bindings. */
export async function connectTo(service: string, node: ConnectOptions | ProgramBindings): Promise<Connected> {
  if (!('connect' in node)) return { connection: await connect(service, node), clock: nodeClock, pid: process.pid };
  const { clock, pid = process.pid } = node;
  const deadline = clock.now() + DEFAULT_TIMEOUT_MS;
  for (;;) {
    try {
      return { connection: await node.connect(service), clock, pid };
    } catch (thrown) {
      if (!isStarting(thrown) || clock.now() + RETRY_MS >= deadline) throw thrown;
    }
    await new Promise<void>((resolve) => clock.timer(resolve).start(RETRY_MS));
  }
}

function isStarting(thrown: unknown): boolean {
  return thrown instanceof CsError && thrown.code === CsErrorCode.ERR_TRY_AGAIN;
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
