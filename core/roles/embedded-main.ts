/** The thread of an embedded node. `process.exit` ends only the thread here. */
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { createServer } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData, type MessagePort } from 'node:worker_threads';
import { causesOf, messageOf } from '../base/errors.js';
import { ConfigError } from '../daemon/config/errors.js';
import { isLocalAddress } from '../daemon/config/node-addresses.js';
import { thisHost } from '../daemon/config/host.js';
import { createLogging, type Logging } from '../daemon/log/logging.js';
import { RecentLines } from '../daemon/log/recent-lines.js';
import type { Sink } from '../daemon/log/sink.js';
import { UdpBindError } from '../totem/net/bind.js';
import { loadNative } from '../platform/native.js';
import type { EmbeddedSettings, FromNode, StartFailure, ToNode } from '../client/protocol/embedded.js';
import { claimStateDirectory } from '../daemon/state/claim.js';
import { StateDirectoryInUse } from '../daemon/state/errors.js';
import { claimantOf } from '../daemon/claimant.js';
import { createDaemonNode, type Daemon } from './compose.js';
import { embeddedNode } from './embedded.js';
import { embeddedConfig } from '../daemon/embedded/config.js';
import { MulticastOrder } from '../host/clients/multicast-order.js';
import { onUncaughtError } from '../host/loading/stray-errors.js';
import { backlogPoolOf } from '../daemon/backlog-limits.js';
import { PortChannel } from '../daemon/embedded/port-channel.js';
import { ClusterError } from '../client/protocol/cluster-error.js';

/** Time limit for a graceful shutdown after its handover. The other nodes then see a failure. */
const LEAVE_DEADLINE_MS = 5000;

/** Time limit for the thread to end after the node, which a plugin's timer or a hanging disk may prevent. */
const EXIT_DEADLINE_MS = 5000;

const settings = workerData as EmbeddedSettings;
const post = (message: FromNode): void => parentPort!.postMessage(message);
const ports = new Set<MessagePort>();
let logging: Logging | undefined;

async function start(): Promise<Daemon> {
  // Only the development node may do without the addon, even if it fails to load on this thread alone.
  if (settings.socketPath === undefined) loadNative();
  const { config, warnings } = await embeddedConfig(settings);
  const fd = settings.logFd;
  const sink: Sink = {
    write: async (lines) => post({ kind: 'log', lines }),
    ...(fd !== undefined && { destination: (prefix) => ({ kind: 'descriptor', fd, prefix }) }),
  };
  const recent = new RecentLines();
  const identity = { program: 'chorale', hostname: hostname(), pid: process.pid };
  logging = createLogging(
    config.logging,
    identity,
    { stderr: () => sink, syslog: () => sink, file: () => sink },
    recent,
    // The user of the development node wants to see what the handlers log, but not the node's routine.
    settings.socketPath === undefined ? undefined : 'info',
  );
  // The listeners are this thread's, so they see no error of the program. It gets a fatal one from the thread's end.
  onUncaughtError({ log: logging.loggerOf('MAIN') });
  if (config.nodes.length > 1) requireOwnAddress(config.localNode.address);
  for (const warning of warnings) logging.loggerOf('MAIN').log('warning', warning);
  if (process.platform === 'linux') await lockStateDirectory(settings.stateDir);
  const role = embeddedNode(config, settings);
  const stateLock = await claimStateDirectory({ ...claimantOf(config), kind: 'embedded' }, logging.loggerOf('MAIN'));
  const reads = { readConfig: async () => config, readEncryption: async () => config.totem };
  const socket = settings.socketPath && { socketPath: settings.socketPath };
  return createDaemonNode({
    config,
    logging,
    recent,
    role,
    stateLock,
    ...reads,
    ...socket,
    transport: { bindAttempts: 3 },
  });
}

/** A daemon waits for its address, but a program that names another node's has made a mistake. */
function requireOwnAddress(address: string): void {
  if (isLocalAddress(address, thisHost())) return;
  const text = `node "${settings.self.name}" has the address ${address}, which is not one of this host`;
  throw new ClusterError('INVALID_ARGUMENT', `${text}: correct "name" or "nodes"`);
}

/** An abstract socket holds within a network namespace, also where the file system has no locks or is read-only. */
async function lockStateDirectory(path: string): Promise<void> {
  const { dev, ino } = statSync(path, { bigint: true });
  const lock = createServer((socket) => socket.destroy())
    .listen(`\0chorale-state-${dev}-${ino}`)
    .unref();
  await once(lock, 'listening').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EADDRINUSE') throw error;
    throw new ClusterError('STATE_DIR_IN_USE', `another node uses ${path}: give each node its own "stateDir"`);
  });
}

function failureOf(error: unknown): { code: StartFailure; text: string } {
  if (error instanceof ClusterError) return { code: error.code as StartFailure, text: error.message };
  if (error instanceof StateDirectoryInUse)
    return { code: 'STATE_DIR_IN_USE', text: `${error.message}: stop it, or give each node its own "stateDir"` };
  if (error instanceof ConfigError) return { code: 'INVALID_ARGUMENT', text: error.message };
  const [, cause] = causesOf(causesOf(error).find((one) => one instanceof UdpBindError));
  if (cause?.code === 'EADDRINUSE') {
    const remedy = 'stop the node or program that has it, or give all nodes another "port"';
    return {
      code: 'ADDRESS_IN_USE',
      text: `node "${settings.self.name}" cannot use its UDP port (${cause.message}): ${remedy}`,
    };
  }
  return { code: 'START_FAILED', text: messageOf(error) };
}

async function finish(last: FromNode): Promise<void> {
  await logging?.close();
  post(last);
  // The thread ends by itself once the last descriptors and threads of the node are closed.
  parentPort!.unref();
  for (const port of ports) port.close();
  setTimeout(() => process.exit(), EXIT_DEADLINE_MS).unref();
}

async function serve(daemon: Daemon): Promise<FromNode> {
  const log = logging!.loggerOf('IPC');
  const pool = backlogPoolOf(daemon.node, daemon.config);
  const order = new MulticastOrder();
  const asked = new Promise<void>((leave) =>
    parentPort!.on('message', (message: ToNode) => {
      if (message.kind === 'leave') return leave();
      ports.add(message.port.once('close', () => ports.delete(message.port)));
      new PortChannel(message, pool, order, log).open(daemon.node.clients);
    }),
  );
  onUncaughtError({ log: logging!.loggerOf('MAIN'), host: daemon.node.host });
  post({ kind: 'started' });
  const end = await Promise.race([asked, daemon.ended]);
  // `chorale leave` is a regular end for a development node, as for a daemon.
  if (end !== undefined && end.reason === undefined && settings.socketPath !== undefined) return { kind: 'ended' };
  if (end !== undefined) return { kind: 'ended', reason: end.reason ?? 'it was told to shut down' };
  // The program's multicasts were accepted, and no daemon stays to send them.
  void daemon.node.hub.processEnds(process.pid, order.handled(process.pid));
  await daemon.handOver();
  await Promise.race([daemon.leave(), sleep(LEAVE_DEADLINE_MS, undefined, { ref: false })]);
  return { kind: 'ended' };
}

export async function main(): Promise<void> {
  await finish(await start().then(serve, (error: unknown): FromNode => ({ kind: 'failed', ...failureOf(error) })));
}
