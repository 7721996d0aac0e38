import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { CsErrorCode, adviceOf, type CsError } from '../../base/errors.js';
import { networkId, sharedMemoryId } from '../../platform/namespaces.js';
import { optionalNative } from '../../platform/native.js';
import { hasHostNames, socketName } from '../protocol/libqb/names.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { socketPath } from '../protocol/socket-path.js';
import { STREAM_SUFFIX, streamPath } from '../protocol/stream.js';
import type { Greeting } from '../protocol/stream.proto.js';
import { daemonCandidates, defaultDaemonPath, hostDaemonOf } from '../default-daemon.js';
import { connectLibqb, noteReached } from '../libqb/connect.js';
import { absentDaemon, isAbsentDaemon } from '../libqb/daemon-user.js';
import { connectStream, reachStream } from '../stream/connect.js';

export interface DaemonAddress {
  readonly instance?: string | undefined;
  readonly path?: string | undefined;
  /** The stream socket, or its directory. */
  readonly stream?: string | undefined;
}

const HANDSHAKE = { timeoutMs: 5000, background: true };
const NO_ADDON = 'shared memory needs the native addon, which does not load here';

/** Chooses a daemon, and between shared memory and the stream socket. The first connection that succeeds fixes both. */
export class DaemonRoute {
  /** A control socket stands for shared memory. */
  private chosen: string | undefined;

  constructor(private readonly choice: DaemonAddress) {
    this.chosen = namedStream(choice);
  }

  connect(service: string): Promise<ServiceConnection> {
    const { chosen: daemon } = this;
    if (daemon === undefined) return this.choose(service);
    return daemon.endsWith(STREAM_SUFFIX)
      ? connectStream(service, { daemon, ...HANDSHAKE })
      : viaSharedMemory(service, daemon);
  }

  /** The greeting on a stream socket shows whether shared memory can work, so a container never loads the addon. */
  private async choose(service: string): Promise<ServiceConnection> {
    const { path, instance } = this.choice;
    const candidates = daemonCandidates(instance, path);
    const failures = new Map<string, CsError>();
    for (const daemon of candidates) {
      const wire = await reachStream({ daemon, ...HANDSHAKE }).catch((error: CsError) => {
        // A daemon that hangs would not answer over shared memory either.
        if (error.code === CsErrorCode.ERR_TIMEOUT) throw error;
        failures.set(daemon, error);
      });
      if (wire === undefined) continue;
      if (sharesMemory(await wire.greeting, daemon) && optionalNative() !== undefined) {
        wire.close();
        break;
      }
      const connection = await wire.open(service);
      this.chosen = streamPath(daemon);
      if (hasHostNames(daemon)) noteReached(candidates[0]!);
      return connection;
    }
    const ofHost = hostDaemonOf(candidates[0]!);
    const trouble = [...failures.values()].find((error) => !isAbsentDaemon(error));
    if (optionalNative() === undefined) throw trouble ?? withAdvice(failures.get(ofHost)!, NO_ADDON);
    const daemon = path ?? defaultDaemonPath(instance);
    const connection = await viaSharedMemory(service, daemon).catch((error: unknown) => {
      if (!isAbsentDaemon(error)) throw error;
      const mount = dirname(streamPath(ofHost));
      throw trouble ?? (path === undefined ? withAdvice(error as CsError, `in a container, mount ${mount}`) : error);
    });
    this.chosen = daemon;
    return connection;
  }
}

function namedStream({ stream, path, instance }: DaemonAddress): string | undefined {
  if (stream === undefined && path !== undefined) return path.endsWith(STREAM_SUFFIX) ? path : undefined;
  const named = stream ?? process.env['CHORALE_STREAM'];
  if (!named) return undefined;
  if (named.endsWith(STREAM_SUFFIX)) return resolve(named);
  return join(resolve(named), basename(streamPath(socketPath(instance && `choraled-${instance}`))));
}

function sharesMemory({ network, sharedMemory }: Greeting, daemon: string): boolean {
  if (sharedMemory === '' || sharedMemory !== sharedMemoryId()) return false;
  const isAbstract = socketName('cmap', { path: daemon }).startsWith('@');
  return isAbstract ? network === networkId() : existsSync(daemon);
}

function viaSharedMemory(service: string, daemon: string): Promise<ServiceConnection> {
  return connectLibqb(service, { name: socketName(service, { path: daemon }), daemon, ...HANDSHAKE });
}

function withAdvice(absent: CsError, advice: string): CsError {
  return absentDaemon(`${adviceOf(absent)}; ${advice}`);
}
