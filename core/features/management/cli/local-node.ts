import { accessSync, constants, existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { attempt, messageOf } from '../../../base/errors.js';
import type { ConfigText } from '../../../daemon/config/config-text.js';
import { modeFor, restrictIfSecret } from '../../../daemon/config/file-mode.js';
import { DEFAULT_CONFIG_FILE } from '../../../daemon/config/default-file.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import { thisHost } from '../../../daemon/config/host.js';
import { loadConfig } from '../../../daemon/config/load.js';
import { dropUnusableListeners, isJoining, isPlainName, useHostSettings } from '../../../daemon/config/managed.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { defaultDirectories } from '../../../daemon/config/system.js';
import { Source, isWarning, textsOf, type Fault } from '../../../daemon/config/validation/faults.js';
import { runValidator } from '../../../daemon/config/validation/validator-process.js';
import { namedFile } from '../../../platform/named-file.js';
import { runningCorosync } from '../../../platform/running-corosync.js';
import { socketPath } from '../../../client/protocol/socket-path.js';
import { StateDirectoryInUse } from '../../../daemon/state/errors.js';
import { StateLock, isLocked, unlessMissing } from '../../../daemon/state/lock.js';
import { REPLACED, nodeIdOf } from '../../../daemon/state/owner.js';
import { inspectLog } from '../../../daemon/state/stored-log.js';
import { disableAndStopNode, enableAndStartNode } from '../../../client/command/systemd/node-unit.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { failed, usage, type DaemonChoice } from '../../../client/command/context.js';
import type { JsonOption } from '../../../client/command/options.js';
import type { SharedFile } from '../protocol/join-channel.js';
import { askDaemon, isRunning, isUnitOf, startInBackground, untilStopped, untilUnlocked } from './local-daemon.js';
import { NewFiles } from './new-files.js';

/** The entries of the state directory that belong to an earlier cluster, and must not be merged into the state of this one. */
const CLUSTER_STATE =
  /^(?!.*\.bak$)(.*\.durable|.*\.node\d+\.(stopped|snapshot|unstored)|owner_\d+|ev_tracking|fence\.node\d+\.(ring|watchdogs|ports)|clustermap\..*)$/;

export interface HostOptions extends JsonOption {
  readonly name?: string;
  readonly link?: readonly string[];
  readonly config: string;
  readonly stateDir?: string;
  readonly force?: true;
  readonly start: boolean;
}

/** Puts a backup into a locked state directory, and resolves to the directories that it has created. */
export type Restore = (stateDir: string, nodeId: number) => Promise<string[]>;

export function checkName(name: string, what: string): void {
  if (isPlainName(name)) return;
  const text = `${what} must be 1 to 63 letters, digits, dots, dashes or underscores, the first a letter or digit`;
  throw usage(text);
}

/** The files and the daemon of the node that `init` or `join` sets up on this host. */
export class LocalNode {
  readonly name: string;
  readonly file: string;
  readonly daemon: DaemonChoice;
  /** Reports progress, on standard error if standard output is for JSON. */
  readonly say: (line: string) => void;
  private readonly keyFile: string;
  private readonly stateDir: string | undefined;
  private readonly isUnit: boolean;
  private readonly files: NewFiles;
  private readonly oldState: NewFiles;
  private stateLock: StateLock | undefined;
  /** The configuration of the daemon that this command has started, or has asked a supervisor to start. */
  private started: ClusterConfig | undefined;

  constructor(
    private readonly options: HostOptions,
    { io, daemon }: CommandContext,
  ) {
    const { instance, socket } = daemon();
    if (socket !== undefined) {
      throw usage('a new daemon has no --socket: use --instance, or set CHORALE_RUN_DIR');
    }
    this.daemon = { ...daemon(), socket: socketPath(instance === undefined ? 'choraled' : `choraled-${instance}`) };
    this.name = options.name ?? instance ?? hostname();
    checkName(this.name, `the node's name "${this.name}" (--name)`);
    if (attempt(() => namedFile(options.config, 1).kind !== 'file'))
      throw usage(`--config ${options.config} is not a regular file: name the file that the daemon will read`);
    this.file = resolve(options.config);
    this.keyFile = join(dirname(this.file), 'authkey');
    const isDefault = this.file === DEFAULT_CONFIG_FILE;
    const stateDir = options.stateDir ?? (isDefault ? undefined : join(dirname(this.file), 'state'));
    this.stateDir = stateDir && resolve(stateDir);
    if (/[\n\r{]/.test(`${this.file}${this.stateDir}`))
      throw failed('corosync.conf cannot name a path with "{" or a line break');
    this.isUnit = isDefault && isUnitOf(daemon());
    this.say = (line) => (options.json ? io.err(line) : io.out(line));
    this.files = new NewFiles(this.say);
    this.oldState = new NewFiles(this.say);
  }

  /** Rejects unless the host is free for a new node. It changes nothing, but stops the daemon of an interrupted join. */
  async check(command: 'init' | 'join'): Promise<void> {
    const { file, options } = this;
    const corosync = this.daemon.instance === undefined && file === DEFAULT_CONFIG_FILE ? runningCorosync() : undefined;
    if (corosync !== undefined) {
      throw failed(
        `Corosync is running here (pid ${corosync}). If this host is in no cluster, stop it ("systemctl stop corosync") and ` +
          'repeat the command with --force. To move a running cluster to Chorale, see docs/guides/operators/from-corosync.md',
      );
    }
    const leftOver = await this.leftOverConfig();
    const isLeftOver = leftOver !== undefined;
    if (isLeftOver) await this.stop(leftOver, this.isUnit);
    if (await isRunning(this.daemon)) {
      throw failed(
        'a daemon is already running here: remove this node from its cluster ("chorale node remove") or stop it',
      );
    }
    if (existsSync(file) && !options.force && !isLeftOver) {
      throw failed(`${file} exists: if this host is in no cluster, replace it with --force, which keeps a backup`);
    }
    const keyUser = this.otherUserOfKey();
    if (keyUser !== undefined)
      throw failed(`${keyUser} uses ${this.keyFile} too: give each node a directory of its own`);
    for (const directory of [dirname(file), this.stateDir ?? dirname(file)]) checkWritable(directory);
    // The cluster has all the state of a node that it has removed, or that never got its vote.
    if (!options.force) await this.refuseState(command === 'join' && (isLeftOver || existsSync(`${file}.removed`)));
  }

  /** Writes the key, and the file with this host's own paths. Rejects if the host could not run it as node `nodeId`. */
  async write(text: ConfigText, key: Uint8Array | undefined, nodeId: number): Promise<ClusterConfig> {
    const { file, files, keyFile, stateDir } = this;
    const own = {
      'totem.keyfile': file === DEFAULT_CONFIG_FILE || key === undefined ? undefined : keyFile,
      'system.state_dir': stateDir,
      'system.instance': this.daemon.instance,
    };
    useHostSettings(text, (path) => own[path]);
    // Only the first node has written its file itself.
    if (nodeId !== 1) for (const note of dropUnusableListeners(text)) this.say(`Warning: ${note}`);
    files.directory(dirname(file));
    if (stateDir !== undefined) files.directory(stateDir);
    if (key !== undefined) files.write(keyFile, key, 0o400);
    // An earlier file stays as a backup.
    await restrictIfSecret(file);
    files.setAside(file);
    const { config, warnings } = await loadConfig(text.asSource(file), thisHost());
    if (config.localNode.nodeId !== nodeId) {
      throw failed(
        `this host would take itself for node ${config.localNode.nodeId}: give each node on one host an --instance NAME`,
      );
    }
    for (const warning of warnings) this.say(`Warning: ${warning}`);
    await this.validate(config, text);
    await this.setStateAside(config.system.stateDir, nodeId);
    // The daemon reads Corosync's copy too.
    if (config.system.standardDirs) files.setAside(join(config.system.standardDirs.corosync, 'ev_tracking'));
    // Last, because a supervisor may start the daemon as soon as the file exists.
    files.write(file, text.bytes, modeFor(text.bytes, 0o644));
    this.say(`Wrote ${file}${key === undefined ? '' : ` and ${keyFile}`}.`);
    return config;
  }

  async restore({ system: { stateDir }, localNode: { nodeId } }: ClusterConfig, restore: Restore): Promise<void> {
    this.files.directory(stateDir);
    this.stateLock = new StateLock(stateDir, nodeId);
    for (const path of await this.stateLock.during(() => restore(stateDir, nodeId))) this.oldState.created(path);
  }

  writeShared({ path, bytes, isKey }: SharedFile): void {
    const content = Buffer.from(bytes, 'base64');
    if (existsSync(path) && (!isKey || readFileSync(path).subarray(0, content.length).equals(content))) return;
    this.files.directory(dirname(path));
    this.files.write(path, content, 0o400);
    this.say(`Wrote ${path}.`);
  }

  async start(config: ClusterConfig): Promise<void> {
    const command = `choraled${this.file === DEFAULT_CONFIG_FILE ? '' : ` -c ${this.file}`}`;
    this.started = config;
    if (!this.options.start) return this.say(`Start the daemon with: ${command}`);
    if (this.isUnit) return enableAndStartNode(this.say);
    await startInBackground(['-c', this.file]);
    this.say(`Started "${command}" in the background. It does not start at boot.`);
  }

  /** Stops the daemon, and restores the files that were there. */
  async undo(): Promise<void> {
    const { started } = this;
    if (started !== undefined)
      await this.stop(started, this.isUnit && this.options.start).catch((error: unknown) =>
        this.say(`Cannot stop the daemon: ${messageOf(error)}`),
      );
    // A daemon that had got on the ring has renamed its file on removal.
    if (started !== undefined && !existsSync(this.file)) rmSync(`${this.file}.removed`, { force: true });
    await this.stateLock
      ?.during(() => this.oldState.undo())
      .catch((error: unknown) => this.say(`Cannot put the previous state back: ${messageOf(error)}`));
    this.files.undo();
  }

  /** A hazard in the file of a cluster that runs already is not the joining host's to refuse. */
  private async validate(config: ClusterConfig, { bytes }: ConfigText): Promise<void> {
    const faults = (await runValidator({ config, text: decodeConfig(bytes) })).filter(
      (fault) => !isWarning(fault) || fault.source !== Source.HOST,
    );
    const isRefused = (fault: Fault): boolean =>
      fault.severity === 'hazard' ? config.nodes.length === 1 || fault.source === Source.UNCHECKED : !isWarning(fault);
    const fatal = faults.filter(({ severity }) => severity === 'fatal');
    // With --no-start, the operator may still provide what is missing.
    if (fatal.length > 0 && this.options.start)
      throw failed(['the daemon would not start:', ...textsOf(fatal)].join('\n'));
    const refused = this.options.force ? [] : faults.filter(isRefused);
    if (refused.length > 0) throw failed([...textsOf(refused), 'correct that, or add --force'].join('\n'));
    for (const { text } of faults) this.say(`Warning: ${text}`);
  }

  /** Rejects if `write` would set data aside. A restored backup is never obsolete. */
  private async refuseState(isObsolete: boolean): Promise<void> {
    const directory = this.stateDir ?? defaultDirectories(this.daemon.instance, thisHost()).stateDir;
    for (const name of (await readdir(directory).catch(unlessMissing)) ?? []) {
      const owner = nodeIdOf(name);
      if (!CLUSTER_STATE.test(name) || name.includes(REPLACED)) continue;
      if (owner !== undefined && (await isLocked(directory, owner))) continue;
      const log = name.endsWith('.durable') ? await inspectLog(join(directory, name)) : undefined;
      if (!(isObsolete ? log?.isRestored : (log?.isUsed ?? name.startsWith('clustermap.')))) continue;
      throw failed(
        `${directory} has ${log?.isRestored ? 'a restored backup' : "an earlier cluster's state"} (${name}). To go on without it, ` +
          'add --force, which renames it. To create a cluster with it, run "chorale init --force --from-backup FILE"' +
          (log?.isRestored === false ? `, after "chorale backup --state-dir ${directory} FILE"` : ''),
      );
    }
  }

  /** It leaves the files of the running daemons that share the directory. */
  private async setStateAside(directory: string, nodeId: number): Promise<void> {
    if (((await readdir(directory).catch(unlessMissing)) ?? []).length === 0) return;
    const lock = new StateLock(directory, nodeId);
    const setAside = async (): Promise<void> => {
      this.stateLock = lock;
      for (const name of readdirSync(directory).filter((one) => CLUSTER_STATE.test(one))) {
        const owner = nodeIdOf(name) ?? nodeId;
        if (owner === nodeId || !(await isLocked(directory, owner))) this.oldState.setAside(join(directory, name));
      }
    };
    await lock.during(setAside).catch((error: unknown) => {
      throw error instanceof StateDirectoryInUse
        ? failed(`${error.message}: stop it, or give another --state-dir`)
        : error;
    });
  }

  private async stop(config: ClusterConfig, disablesUnit: boolean): Promise<void> {
    if (disablesUnit) await disableAndStopNode(this.say);
    await askDaemon(this.daemon, (control) => control.leave());
    await untilStopped(this.daemon);
    await untilUnlocked(config);
  }

  /** The configuration, if the file is that of a join that was killed before the node got on the ring. */
  private async leftOverConfig(): Promise<ClusterConfig | undefined> {
    const { config } = await loadConfig(this.file, thisHost()).catch(() => ({ config: undefined }));
    if (config === undefined || !isJoining(config, config.localNode)) return undefined;
    const status = await askDaemon(this.daemon, (control) => control.status());
    return (status?.members.length ?? 0) <= 1 ? config : undefined;
  }

  private otherUserOfKey(): string | undefined {
    if (this.file === DEFAULT_CONFIG_FILE || !existsSync(this.keyFile)) return undefined;
    const directory = dirname(this.file);
    const others = readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isFile() && entry.name.endsWith('.conf'))
      .map(({ name }) => join(directory, name))
      .filter((path) => path !== this.file);
    return others.find(
      (path) => path === DEFAULT_CONFIG_FILE || decodeConfig(readFileSync(path)).includes(this.keyFile),
    );
  }
}

function checkWritable(directory: string): void {
  if (!existsSync(directory)) return checkWritable(dirname(directory));
  try {
    accessSync(directory, constants.W_OK);
  } catch (error) {
    throw failed(
      `${directory} is not writable (${messageOf(error)}): run as root, or name a file of your own with --config`,
    );
  }
}
