import { basename } from 'node:path';
import { COORDINATION_SERVICE } from '../protocol/service.js';
import { sessionBindings } from '../../../client/session/daemon-bindings.js';
import { SessionClient, type SessionBindings, type SessionOptions } from '../../../client/session/session-client.js';
import { invalid } from '../protocol/values.js';
import { Cluster } from './cluster.js';
import { WAIT_OPTIONS, checkName, checkOptions } from './options.js';

export interface ConnectOptions extends SessionOptions {
  /** The daemon's instance name (`system.instance`), if this user runs several on one host. */
  readonly instance?: string;
  /** The daemon's socket path; overrides `instance`. */
  readonly path?: string;
  /** The daemon's stream socket or its directory, as mounted into a container; overrides `path`. Default: `CHORALE_STREAM`. */
  readonly stream?: string;
}

const SESSION_OPTIONS = { ...WAIT_OPTIONS, name: 'string', sessionTimeoutMs: 'count' } as const;
const MAX_SESSION_TIMEOUT_MS = 24 * 3600_000;

/**
 * Connects to the daemon on this host, or to the node that `bindings` lead to, such as a program of a `SimulatedCluster`. It resolves
 * with or without quorum, and from then on the client reconnects by itself. Rejects with a ClusterError: UNAVAILABLE if no daemon
 * runs (`timeoutMs: Infinity` waits for one), ACCESS_DENIED, NOT_SUPPORTED if the daemon lacks the service, INVALID_ARGUMENT.
 */
export async function connect(options?: ConnectOptions): Promise<Cluster>;
export async function connect(bindings: SessionBindings, options?: SessionOptions): Promise<Cluster>;
export async function connect(first?: ConnectOptions | SessionBindings, second?: SessionOptions): Promise<Cluster> {
  const given = typeof first === 'object' && first !== null && 'connect' in first ? first : undefined;
  const options = given === undefined ? (first as ConnectOptions | undefined) : second;
  checkOptions('connect', options, {
    ...SESSION_OPTIONS,
    ...(given ? {} : { instance: 'string', path: 'string', stream: 'string' }),
  });
  const { instance, path, stream, ...session }: ConnectOptions = options ?? {};
  if (session.name !== undefined) checkName('the option name of connect', session.name);
  if ((session.sessionTimeoutMs ?? 0) > MAX_SESSION_TIMEOUT_MS) {
    throw invalid(`the option sessionTimeoutMs of connect may be ${MAX_SESSION_TIMEOUT_MS} (a day) at most`);
  }
  const bindings = given ?? sessionBindings({ instance, path, stream });
  // A simulated run must not depend on how its process was started.
  const name = session.name ?? (bindings.keepAlive ? basename(process.argv[1] ?? process.title) : 'program');
  const link = new SessionClient(COORDINATION_SERVICE.name, bindings, { ...session, name });
  const cluster = new Cluster(link);
  await link.open();
  return cluster;
}
