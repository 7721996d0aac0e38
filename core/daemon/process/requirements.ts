import { accessSync, constants, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isLoopback } from '../config/http.js';
import { CLUSTER_DOCUMENT_KEY } from '../../base/cluster-document.js';
import type { ClusterConfig } from '../config/model.js';
import { discoversNodes } from '../config/nodes.js';
import { StartError } from '../../host/contract/errors.js';
import { messageOf } from '../../base/errors.js';
import { checkDirectory, socketPath } from '../../client/protocol/socket-path.js';
import { locateState, refusalOf } from '../../migrations/files/state-location.js';
import { LARGE_FRAME_BYTES } from '../../totem/net/frame-memory.js';
import { framePoolOf } from '../../totem/net/frame-pool.js';
import { loadNative } from '../../platform/native.js';
import { corosyncIsRunning, runningCorosync } from '../../platform/running-corosync.js';
import {
  commentLikeWarnings,
  emptyFileWarnings,
  readAccessTokens,
  throwTokenFaults,
} from '../monitoring/http/access-tokens.js';
import { checkHttpFiles } from '../monitoring/http/secrets.js';
import { StateDirectoryInUse } from '../state/errors.js';
import { ForeignState } from '../state/ownership.js';
import type { Role } from '../parts/role.js';
import { DaemonExit } from './exit-codes.js';
import { pidFileError } from './pid-file.js';

const { W_OK, X_OK } = constants;
const CAP_IPC_LOCK = 14n;
const CAP_SYS_NICE = 23n;

/** The role and options with which the daemon is started. */
export interface Call {
  readonly role: Pick<Role, 'isInNodelist' | 'isLatencyCritical'>;
  /** `-i NAME`. */
  readonly instance?: string | undefined;
}

/**
 * One error for each prerequisite that the host lacks. They are checked before the node creates anything, and by the validator.
 */
export function missingOnHost(config: ClusterConfig, call: Call): StartError[] {
  const { stateDir } = config.system;
  return errorsOf([
    [() => instanceName(config, call), exitWith(DaemonExit.CONFIGURATION)],
    [loadNative, exitWith(DaemonExit.TRANSPORT)],
    [() => runDirectory(config), (cause) => pidFileError(pidFilePath(config), cause)],
    [() => stateDirectory(config), (cause) => stateDirectoryError(stateDir, cause)],
  ]);
}

/** The faults that the validator refuses, but with which a node starts, because the ring is safe without these things. */
export function toleratedOnHost(config: ClusterConfig): StartError[] {
  const { http } = config.system;
  const errors = errorsOf([
    [() => logFiles(config), exitWith(DaemonExit.LOGGING)],
    [() => http && checkHttpFiles(http), exitWith(DaemonExit.CONFIGURATION)],
    [() => throwTokenFaults(readAccessTokens(config)), exitWith(DaemonExit.CONFIGURATION)],
  ]);
  return [...errors, ...(config.grantFaults ?? []).map(({ text }) => new StartError(DaemonExit.CONFIGURATION, text))];
}

const exitWith = (exitCode: number) => (cause: unknown) => new StartError(exitCode, messageOf(cause), { cause });

function errorsOf(requirements: [check: () => unknown, errorOf: (cause: unknown) => StartError][]): StartError[] {
  return requirements.flatMap(([check, errorOf]) => failureOf(check).map(errorOf));
}

/** The error that `check` throws, if any. */
function failureOf(check: () => unknown): unknown[] {
  try {
    check();
    return [];
  } catch (error) {
    return [error];
  }
}

/** Warnings about problems that do not prevent a start. */
export function hostWarnings(config: ClusterConfig, call: Call): string[] {
  const { system, totem } = config;
  const warnings = [...instanceNameWarnings(config, call), ...stateWarnings(config)];
  // Nodes that all share one machine cannot be partitioned.
  const isUnlisted = discoversNodes(config);
  if (
    config.quorum.provider === 'none' &&
    config.nodes.slice(isUnlisted ? 0 : 1).some(({ address }) => !isLoopback(address))
  ) {
    warnings.push(
      'there is no quorum provider, so each side of a partition counts as quorate: add "quorum { provider: corosync_votequorum }"' +
        (isUnlisted ? ' with "expected_votes"' : ''),
    );
  }
  if (reliesOnDefaultOfSecauth(config)) {
    const isClusterConf = config.entries.some(({ path }) => path === CLUSTER_DOCUMENT_KEY);
    warnings.push(
      isClusterConf
        ? 'packets are not encrypted, because the cluster has no key: create one with "chorale keygen" and write ' +
            '<totem keyfile="FILE"/>, or confirm this with <totem secauth="off"/>'
        : "packets are not encrypted, because totem.secauth is not set, but Corosync's development version encrypts by default: " +
            'write "secauth: on" or "secauth: off" before such a node joins',
    );
  }
  if (system.schedRr && call.role.isLatencyCritical && !mayHaveRealTimePriority()) {
    warnings.push(
      'this user gets no real-time priority, and a busy machine can delay the token past its timeout: run the daemon as root, or ' +
        'with CAP_SYS_NICE or LimitRTPRIO=99; or set "system { sched_rr: no }"',
    );
  }
  const { http } = system;
  if (http?.tokenFile !== undefined && http.tls === undefined && !isLoopback(http.host)) {
    warnings.push(
      'system.http: the token is sent unencrypted, so anyone on the network path can read it: set a certificate in http_cert_file and http_key_file',
    );
  }
  if (http === undefined && config.access?.some(({ tokenFile }) => tokenFile !== undefined)) {
    warnings.push('access.token_file has no effect on this node, which does not serve HTTP: set system.http');
  }
  const tokens = readAccessTokens(config);
  warnings.push(...emptyFileWarnings(tokens), ...commentLikeWarnings(tokens, http).map(({ text }) => text));
  const { slotBytes, slots, largeSlots } = framePoolOf(totem);
  const frameBytes = slotBytes * slots + LARGE_FRAME_BYTES * largeSlots;
  if (totem.transport === 'iba' && !mayLockMemory(frameBytes)) {
    warnings.push(
      `this user may not lock the ${frameBytes >> 20} MiB of memory to register with the RDMA device, without which the node does not start: run ` +
        'the daemon as root, or with CAP_IPC_LOCK or LimitMEMLOCK=infinity',
    );
  }
  const recording = system.flightRecorder?.file;
  // The state directory is checked separately, and may not exist yet.
  if (recording !== undefined && dirname(recording) !== system.stateDir) {
    for (const error of failureOf(() => writableFile(recording))) {
      warnings.push(
        `the flight recorder cannot write ${recording}: ${messageOf(error)}; the node would run without it`,
      );
    }
  }
  return warnings;
}

/** Says why the node's data stays in Corosync's directory. */
export function stateWarnings({ system: { standardDirs } }: ClusterConfig): string[] {
  const stays = standardDirs && locateState(standardDirs).stays;
  return stays === undefined ? [] : [stays];
}

/** Warns if `system.instance` matches no node. It is not an error, because the address identifies the node. */
export function instanceNameWarnings(config: ClusterConfig, call: Call): string[] {
  const { file, nodes, localNode, system } = config;
  const { instance } = system;
  if (!call.role.isInNodelist || call.instance !== undefined || instance === undefined || localNode.name === instance)
    return [];
  return [
    `${file}: system.instance: no node of the nodelist has the name "${instance}" (${namesOf(nodes)}), so this is node ` +
      `${localNode.nodeId}, by its address`,
  ];
}

/** Names a running Corosync as the likely cause, if one of the errors is of the kind that a taken port or socket name causes. */
export function corosyncConflict(errors: readonly StartError[]): string[] {
  const mayConflict = errors.some(
    ({ exitCode }) => exitCode === DaemonExit.TRANSPORT || exitCode === DaemonExit.SERVICE_ENGINE,
  );
  const pid = mayConflict ? runningCorosync() : undefined;
  return pid === undefined ? [] : [corosyncIsRunning(pid)];
}

/** Throws one error for all of them, with the exit code of the first. */
export function throwMissing(missing: readonly StartError[]): void {
  const [first] = missing;
  if (first !== undefined) throw new StartError(first.exitCode, missing.map(messageOf).join('\n'));
}

/** Whether Corosync's main branch would interpret the file differently. A cluster on one machine has no Corosync nodes. */
function reliesOnDefaultOfSecauth({ entries, nodes, totem }: ClusterConfig): boolean {
  const isWritten = entries.some(({ path }) => /^totem\.(secauth|crypto_cipher|crypto_hash)$/.test(path));
  return !isWritten && totem.transport !== 'iba' && nodes.slice(1).some(({ address }) => !isLoopback(address));
}

/** The pid file is in the same directory as the sockets. */
export function pidFilePath({ system }: Pick<ClusterConfig, 'system'>): string {
  return join(dirname(resolve(socketPath(system.runName))), `${system.runName}.pid`);
}

/** Whether the configuration sets the state directory. Only the default one is created if missing. */
export function namesStateDirectory({ entries }: ClusterConfig): boolean {
  return entries.some(({ path }) => path === 'system.state_dir');
}

export function stateDirectoryError(stateDir: string, cause: unknown): StartError {
  if (cause instanceof ForeignState) return new StartError(DaemonExit.STATE_DIRECTORY, cause.message);
  if (cause instanceof StateDirectoryInUse)
    return new StartError(
      DaemonExit.STATE_DIRECTORY,
      `${cause.message}: stop it, or give this node its own system.state_dir.`,
    );
  return new StartError(
    DaemonExit.STATE_DIRECTORY,
    `the state directory ${stateDir} cannot be used: ${messageOf(cause)}. ` +
      'Create it, writable by the daemon, or set system.state_dir to one that is.',
    { cause },
  );
}

function instanceName({ nodes, file }: ClusterConfig, call: Call): void {
  const { instance } = call;
  if (instance === undefined || !call.role.isInNodelist || nodes.some(({ name }) => name === instance)) return;
  throw new Error(
    `${file}: no node of the nodelist has the name "${instance}" that -i gives (${namesOf(nodes)}): correct it, or write "name: ${instance}" ` +
      'into the section of this node.',
  );
}

function logFiles({ logging }: ClusterConfig): void {
  const files = [logging, ...logging.subsystems.values()].flatMap(({ toLogfile, logfile }) =>
    toLogfile && logfile !== undefined ? [logfile] : [],
  );
  const problems: string[] = [];
  for (const file of new Set(files)) {
    for (const error of failureOf(() => writableFile(file))) {
      problems.push(
        `the log file ${file} cannot be written: ${messageOf(error)}; create its directory, writable by the daemon, or correct logging.logfile`,
      );
    }
  }
  if (problems.length > 0) throw new Error(problems.join('\n'));
}

function runDirectory(config: ClusterConfig): void {
  const directory = dirname(pidFilePath(config));
  checkDirectory(resolve(socketPath(config.system.runName)));
  writableDirectory(statSync(directory, { throwIfNoEntry: false }) ? directory : dirname(directory));
}

function stateDirectory(config: ClusterConfig): void {
  const { stateDir, standardDirs } = config.system;
  const refusal = standardDirs === undefined ? refusalOf(stateDir) : locateState(standardDirs).refusal;
  if (refusal !== undefined) throw new ForeignState(refusal);
  try {
    let place = stateDir;
    if (!namesStateDirectory(config)) while (!statSync(place, { throwIfNoEntry: false })) place = dirname(place);
    writableDirectory(place);
  } catch (error) {
    // The node can run on a read-only file system, but missing permissions are a configuration error.
    if ((error as NodeJS.ErrnoException).code !== 'EROFS') throw error;
  }
}

function namesOf(nodes: ClusterConfig['nodes']): string {
  return nodes.flatMap(({ name }) => name ?? []).join(', ') || 'none has a name';
}

function hasCapability(number: bigint): boolean {
  const capabilities = /^CapEff:\s*([0-9a-f]+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  return ((BigInt(`0x${capabilities}`) >> number) & 1n) === 1n;
}

function mayLockMemory(bytes: number): boolean {
  const limit = /^Max locked memory\s+(\d+)\s/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
  return limit === undefined || Number(limit) >= bytes || hasCapability(CAP_IPC_LOCK);
}

function mayHaveRealTimePriority(): boolean {
  if (hasCapability(CAP_SYS_NICE)) return true;
  return !/^Max realtime priority\s+0\s/m.test(readFileSync('/proc/self/limits', 'utf8'));
}

/** Also accepts a file that does not exist yet but can be created. */
function writableFile(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory()) throw new Error('it is a directory');
  if (stats === undefined) writableDirectory(dirname(path));
  else accessSync(path, W_OK);
}

function writableDirectory(path: string): void {
  if (!statSync(path).isDirectory()) throw new Error(`${path} is not a directory`);
  accessSync(path, W_OK | X_OK);
}
