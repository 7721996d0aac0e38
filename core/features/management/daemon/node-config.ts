import { dirname } from 'node:path';
import { requireWritable } from '../../../base/config-source-name.js';
import { attempt, messageOf } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import { ConfigText } from '../../../daemon/config/config-text.js';
import type { SettingValue } from '../../../daemon/config/directive-fields.js';
import { ConfigError, formatProblem } from '../../../daemon/config/errors.js';
import { differentSettings, effectiveSettings } from '../../../daemon/config/effective.js';
import { shownDifference } from '../../../daemon/config/fingerprint.js';
import { withAddressesInUse } from '../../../daemon/config/host-names.js';
import type { LoadedConfig } from '../../../daemon/config/load.js';
import { keepOwnSettings } from '../../../daemon/config/managed.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { reloadConfig } from '../../../daemon/config/reload.js';
import type { ConfigSource } from '../../../daemon/config/sources/source.js';
import { claimantOf } from '../../../daemon/claimant.js';
import type { Reloader } from '../../../daemon/parts/reload.js';
import { decodeConfig } from '../../../platform/text/decode.js';
import type { NodeReferences } from '../../../host/contract/node-references.js';
import { differenceText, type PushDifference } from '../../../client/protocol/management.js';
import { refused, type ConfigEvent, type Outcome, type Prepared, type Request } from '../engine/contract.js';
import { ChangeKind, type Change } from '../engine/messages.proto.js';
import type { EventPort } from '../../../daemon/capabilities/event-ports.js';
import type { ConfigWork } from './capability.js';
import { cleartextObjection } from './cleartext.js';
import { ConfigFile } from './config-file.js';
import type { ConfigHost } from './config-host.js';
import { editNodelist, isStep, sequelOf, summaryOf } from './edits.js';
import { FileHistory, type Origin, type Version } from './file-history.js';
import { changesCipher, dropsLink, risksAtStart, risksNow, type Connectivity } from './risks.js';
import { judgeEdit, judgePush, type Validator, type Verdict } from './verdict.js';

/** Bounds a node's answer on the ring. */
const MAX_PROBLEM_LENGTH = 2000;
const MAX_NOTES = 20;
const MAX_USER_LENGTH = 64;
const POLL_MS = 50;
const RETRY_MS = 1000;
/** Well within the time that the coordinator waits for a member. */
const CHECKING_MS = 3000;
/** A busy host imports a plugin with its packages in 20 s. An import that hangs must not block other changes for good. */
const MAX_IMPORT_MS = 90_000;
const NODE_SETTING_AT_START = /^nodelist\.node\(\d+\)\.(system|satellites|rings)\./;
const NEW_FILE = 'the new file';
/** Lets the answer to "chorale node remove" out before the sockets close. */
const RETIRE_DELAY_MS = 100;
/** The configuration is no file, or its directory is closed to the daemon, which then refuses every change. */
const CANNOT_PREPARE: ReadonlySet<string | undefined> = new Set(['ENOENT', 'ENAMETOOLONG', 'EACCES']);

export interface NodeConfigDependencies {
  running(): ClusterConfig;
  /** Loads a file as a reload would. */
  load(source: ConfigSource): Promise<LoadedConfig>;
  /** Rejects if a reload to this configuration would. */
  checkReload(next: ClusterConfig): Promise<void>;
  /** The work and data that this configuration would end. */
  lossesOf(next: ClusterConfig, text: string, absent: readonly string[]): Promise<string[]>;
  /** Why the ring must carry no secret, code or command. */
  exposure(): string | undefined;
  validator(): Validator;
  reloader(): Pick<Reloader, 'request' | 'loaded' | 'loadedText' | 'substitute'>;
  connectivity(): Connectivity;
  /** The hooks of the loaded plugins. */
  nodeReferences(): readonly NodeReferences[];
  shutdown(reason: string): void;
  readonly log: Logger;
}

/** The command that waits for a request. */
export interface Caller {
  /** It has disconnected. */
  readonly gone: AbortSignal;
  progress(text: string): void;
}

interface PreparedFile {
  readonly config: ClusterConfig;
  readonly bytes: Buffer;
}

/** Does the management engine's work on this node's file, and passes requests to the engine. */
export class NodeConfig implements ConfigWork {
  readonly file: ConfigFile;
  private events: EventPort<ConfigEvent> | undefined;
  private queue: Promise<unknown> = Promise.resolve();
  private readonly waiting = new Map<number, { resolve(outcome: Outcome): void; caller: Caller | undefined }>();
  private requests = 0;
  private readonly prepared = new Map<number, PreparedFile>();
  private alternates: ReadonlyMap<number, Buffer> = new Map();
  /** The file at the last start or reload, since an operator may edit it in place before a push. */
  private bytes: Buffer | undefined;
  /** The file's configuration while the node runs another. */
  private displaced: ClusterConfig | undefined;

  constructor(
    private readonly dependencies: NodeConfigDependencies,
    private readonly host: ConfigHost,
  ) {
    this.file = new ConfigFile(dependencies.running().file, host.files);
  }

  /** The configuration of the file in use, with the settings that wait for a restart. */
  get stored(): ClusterConfig {
    return this.displaced ?? this.dependencies.reloader().loaded;
  }

  request(request: Request, caller?: Caller): Promise<Outcome> {
    const objection = request.kind === 'push' && this.objectionTo(Buffer.from(request.text, 'base64'));
    if (objection) return Promise.resolve(refused('change-refused', objection));
    return new Promise((resolve) => {
      const id = ++this.requests;
      this.waiting.set(id, { resolve, caller });
      const cancel = () => this.waiting.has(id) && this.events!.emit({ kind: 'cancel', id });
      // A connection closes inside a call of the node.
      caller?.gone.addEventListener('abort', () => setImmediate(cancel));
      this.events!.emit({ kind: 'request', id, request });
    });
  }

  /** The running configuration has changed. */
  reloaded(): void {
    if (this.displaced === undefined) void this.inTurn(() => this.fileLoaded(0));
  }

  async isEdited(): Promise<boolean> {
    return this.bytes?.equals(await this.file.read().catch(() => this.bytes!)) === false;
  }

  history(): Promise<FileHistory> {
    return this.inTurn(() => this.readHistory());
  }

  /** The value for `Change.origin`. */
  originOf(user: string | undefined, of?: string): string {
    const { nodeId, name = `node ${nodeId}` } = this.dependencies.running().localNode;
    const author = `${String(user ?? 'a program').slice(0, MAX_USER_LENGTH)} on ${name}`;
    return JSON.stringify({ timeMs: this.host.now(), author, of } satisfies Origin);
  }

  /** The effect of a pushed file on this node. */
  async preview(bytes: Buffer): Promise<{ differences: PushDifference[]; warnings: readonly string[] }> {
    const { config, warnings } = await this.load((await this.withOwnSettings(bytes)).text);
    const reloaded = effectiveSettings(reloadConfig(this.dependencies.running(), config, true).config);
    const next = effectiveSettings(config);
    const differences = differencesOf(this.stored, config).map((one) => ({
      ...one,
      needsRestart: reloaded.get(one.key) !== next.get(one.key) || NODE_SETTING_AT_START.test(one.key),
    }));
    return { differences, warnings };
  }

  /** The file's text. Rejects if it has edits that the node does not run, which a change must neither spread nor apply. */
  async textInUse(command = 'chorale config push'): Promise<ConfigText> {
    const running = this.stored;
    requireWritable(running.file);
    const text = new ConfigText(await this.file.read(), running.file);
    const { changes } = reloadConfig(running, (await this.load(text)).config);
    if (changes.length === 0) return text;
    const edited = `${running.file} has edits that are not in use (${changes[0]!.path})`;
    throw new Error(`${edited}: apply them there with "${command}", or undo them`);
  }

  follow(events: EventPort<ConfigEvent>): void {
    this.events = events;
    void this.inTurn(async () => this.fileLoaded(await this.promised()));
  }

  answer(id: number, outcome: Outcome): void {
    this.waiting.get(id)?.resolve(outcome);
    this.waiting.delete(id);
  }

  progress(id: number, text: string): void {
    this.waiting.get(id)?.caller?.progress(text);
  }

  prepare(version: number, change: Change): Promise<Prepared> {
    return this.inTurn(async () => {
      const { file } = this.dependencies.running();
      const unwritable = (error: unknown): never => {
        const remedy = `make ${dirname(file)} writable for the daemon, with free space`;
        throw new Error(`${file} cannot be replaced: ${messageOf(error)}; ${remedy}`);
      };
      try {
        requireWritable(file);
        const { text, kept } = await this.changed(change);
        text.set('totem.config_version', version);
        await this.file.prepare(version, text.bytes).catch(unwritable);
        const judge = change.kind === ChangeKind.REPLACE ? judgePush : judgeEdit;
        const { config, summary, notApplied, verdict } = await this.check(text, judge, isStep(change, this.stored));
        const notes =
          change.kind === ChangeKind.REPLACE
            ? [...(await this.acceptedRisks(change, text, config, verdict)), ...notApplied, ...kept]
            : [...kept, ...(await this.checkSequel(change, text, config))];
        const history = await this.historyWith({ version, bytes: text.bytes }, change);
        await this.file.prepareHistory(version, history.bytes).catch(unwritable);
        this.prepared.set(version, { config, bytes: text.bytes });
        return { summary, notes: [...new Set([...notes, ...verdict.notes])].slice(0, MAX_NOTES) };
      } catch (error) {
        await this.file.discard(version).catch(() => undefined);
        // Without the warnings, which differ between nodes and would repeat the error for each.
        const problem = error instanceof ConfigError ? error.problems.map(formatProblem).join('\n') : messageOf(error);
        return { problem: problem.slice(0, MAX_PROBLEM_LENGTH) };
      }
    });
  }

  install(version: number): Promise<string | undefined> {
    return this.attempt(async () => {
      const { config, bytes } = this.prepared.get(version)!;
      const reloader = this.dependencies.reloader();
      if (this.bytes !== undefined) await this.file.restore(version, this.bytes);
      const warning = await this.file.install(version);
      if (warning !== undefined) this.dependencies.log.log('warning', warning);
      await this.recordNames(config);
      try {
        if (reloader.substitute !== config) await this.run(config);
      } finally {
        this.displaced = reloader.substitute = undefined;
      }
      this.bytes = bytes;
      reloader.loadedText = decodeConfig(bytes);
      for (const old of this.prepared.keys()) if (old <= version) this.prepared.delete(old);
      this.announce(0);
    });
  }

  tryOut(version: number): Promise<string | undefined> {
    return this.attempt(async () => {
      const alternate = this.alternates.get(version);
      if (alternate !== undefined) return this.run((await this.load(new ConfigText(alternate, NEW_FILE))).config);
      // After a crash the node must start with the previous file.
      if (this.bytes !== undefined) await this.file.restore(version, this.bytes);
      await this.run(this.prepared.get(version)!.config);
    });
  }

  /** Retries, because another program may have taken the port of a removed link. The reload logs the cause. */
  revert(): Promise<void> {
    return this.inTurn(async () => {
      while (this.displaced !== undefined) {
        await this.run(this.displaced).then(
          () => (this.displaced = this.dependencies.reloader().substitute = undefined),
          () => this.host.delay(RETRY_MS),
        );
      }
    });
  }

  keepAlternate(version: number): Promise<string | undefined> {
    return this.attempt(async () => {
      const { stored } = this;
      const { config, bytes } = this.prepared.get(version)!;
      if (!dropsLink(stored, config) && !changesCipher(stored, config)) return;
      const both = new Map([[version, bytes]]).set(summaryOf(stored).version, await this.file.read());
      await this.file.setAlternates(both);
      this.alternates = both;
      this.announce(0);
    });
  }

  forgetAlternate(): void {
    void this.attempt(() => this.file.setAlternates((this.alternates = new Map())));
  }

  discard(version: number): void {
    this.prepared.delete(version);
    void this.attempt(() => this.file.discard(version));
  }

  read(): ReturnType<ConfigWork['read']> {
    return this.inTurn(async () => {
      const { bytes } = await this.textInUse();
      const { log, exposure } = this.dependencies;
      const objection = this.objectionTo(bytes);
      if (objection !== undefined)
        return void log.log('error', `A member has missed a change, and cannot get this node's file: ${objection}`);
      // It shows the values of earlier files.
      const history = exposure() === undefined ? await this.readHistory().catch(() => undefined) : undefined;
      return { text: bytes.toString('base64'), history: history && JSON.stringify(history.changes) };
    }).catch(() => undefined);
  }

  /** Does not wait for its turn, since a hanging disk may be the reason for the removal. */
  retire(): void {
    const { log, shutdown, running } = this.dependencies;
    const renamed = this.file.setAside().then(
      (path) => log.log('notice', `this node has been removed from the cluster, and its configuration is now ${path}`),
      (error: unknown) =>
        log.log('error', `this node has been removed: delete ${running().file} (${messageOf(error)})`),
    );
    const stop = (): void => shutdown('this node has been removed from the cluster');
    void renamed.then(() => this.host.delay(RETIRE_DELAY_MS)).then(stop);
    void this.host.delay(30 * RETIRE_DELAY_MS).then(stop);
  }

  private async historyWith(
    file: Version,
    { origin, missed, rollback, history: theirs }: Change,
  ): Promise<FileHistory> {
    const history = await this.readHistory();
    if (missed) return history.caughtUp(file, theirs);
    const sent = attempt(() => JSON.parse(origin!) as Origin);
    return history.with(file, sent ?? { timeMs: this.host.now(), ...(rollback && { of: history.undoable }) });
  }

  private async readHistory(): Promise<FileHistory> {
    const stored = await this.file.history();
    const versionOf = (bytes: Buffer) =>
      Number(attempt(() => new ConfigText(bytes, NEW_FILE).get('totem.config_version'))) || 0;
    const earlier = Array.isArray(stored) ? stored.map((bytes) => ({ version: versionOf(bytes), bytes })) : stored;
    const inUse = { version: summaryOf(this.stored).version, bytes: this.bytes ?? (await this.file.read()) };
    return FileHistory.of(earlier, inUse, (before, after) => this.describe(before, after));
  }

  private async describe(before: Buffer, after: Buffer): Promise<string[]> {
    const load = async (bytes: Buffer) => (await this.load(new ConfigText(bytes, NEW_FILE))).config;
    try {
      return differencesOf(await load(before), await load(after)).map(differenceText);
    } catch {
      // It may name a key file or a host that is gone.
      return ['the differences are unknown, because one of the files can no longer be loaded'];
    }
  }

  /** A start refuses a state whose record has neither the cluster's name nor the node's. */
  private async recordNames(config: ClusterConfig): Promise<void> {
    const [{ owner: before }, { owner }] = [claimantOf(this.stored), claimantOf(config)];
    const directory = this.dependencies.running().system.stateDir;
    if (owner.cluster === before.cluster && owner.name === before.name) return;
    await this.host
      .writeOwner(directory, owner)
      .catch((error: unknown) =>
        this.dependencies.log.log('warning', `cannot record the new names in ${directory}: ${messageOf(error)}`),
      );
  }

  private async run(config: ClusterConfig): Promise<void> {
    const reloader = this.dependencies.reloader();
    this.displaced = this.stored;
    reloader.substitute = config;
    await reloader.request();
  }

  /** Why this file may neither be sent over the ring nor be taken from it. */
  private objectionTo(bytes: Buffer): string | undefined {
    const exposure = this.dependencies.exposure();
    const objection = exposure && cleartextObjection(bytes, this.bytes);
    return objection && `${objection}, but ${exposure}. Then run "chorale reload"`;
  }

  private load(text: ConfigText): Promise<LoadedConfig> {
    return this.dependencies.load(text.asSource(this.stored.file));
  }

  private async changed(change: Change): Promise<{ text: ConfigText; kept: string[] }> {
    if (change.kind === ChangeKind.REPLACE) {
      const pushed = Buffer.from(change.text, 'base64');
      const objection = this.objectionTo(pushed);
      if (objection !== undefined) throw new Error(objection);
      return this.withOwnSettings(pushed);
    }
    // A push needs a quorum that outlasts a reload, and the forced one of a recovery does not.
    const text = await this.textInUse(change.gone.length > 0 ? 'chorale reload' : undefined);
    this.bytes = text.bytes;
    return { text, kept: editNodelist(text, change, this.stored, this.dependencies.nodeReferences()) };
  }

  /** A join or removal begins only if its last file is valid too. Returns the notes on that one. */
  private async checkSequel(change: Change, { bytes }: ConfigText, config: ClusterConfig): Promise<string[]> {
    const sequel = sequelOf(change);
    if (sequel === undefined) return [];
    const text = new ConfigText(bytes, config.file);
    const notes = editNodelist(text, sequel, config, this.dependencies.nodeReferences());
    return [...notes, ...(await this.check(text)).verdict.notes];
  }

  private async withOwnSettings(pushed: Buffer): Promise<{ text: ConfigText; kept: string[] }> {
    const running = this.dependencies.running();
    const text = new ConfigText(pushed, NEW_FILE);
    // A push also repairs a broken file. The running values are the next best source then.
    const own = await this.file
      .read()
      .then((bytes) => new ConfigText(bytes, running.file))
      .catch(() => undefined);
    const inUse = (path: string) => running.entries.find((entry) => entry.path === path)?.value.toString();
    const kept = keepOwnSettings(text, (path) =>
      own?.get('totem.version') === undefined ? inUse(path) : own.get(path),
    );
    return { text, kept };
  }

  /** The file must suit a reload now, and a start later. */
  private async check(text: ConfigText, judge = judgeEdit, skipsPlugins = false) {
    const { running, checkReload, validator } = this.dependencies;
    const { config: next } = await this.load(text);
    const { config, notApplied } = reloadConfig(running(), next, true);
    await this.askingForTime(checkReload(config), MAX_IMPORT_MS);
    const judged = judge(validator(), {
      stored: { config: this.stored, text: this.bytes && decodeConfig(this.bytes) },
      next: { config: next, text: decodeConfig(text.bytes) },
      needsRestart: notApplied.length > 0,
      skipsPlugins,
    });
    const verdict = await this.askingForTime(judged);
    const keyId = this.host.keyIdOf(next.totem);
    return { config: next, summary: { ...summaryOf(next), ...(keyId && { keyId }) }, notApplied, verdict };
  }

  /** The coordinator waits for every step of a check that runs a plugin's code. A step without a time limit of its own needs `limitMs`. */
  private askingForTime<T>(step: Promise<T>, limitMs = Infinity): Promise<T> {
    const deadline = performance.now() + limitMs;
    const ask = (): void => {
      if (performance.now() < deadline) this.events!.emit({ kind: 'checking' });
    };
    const timer = setInterval(ask, CHECKING_MS).unref();
    return step.finally(() => clearInterval(timer));
  }

  /** Notes on the risks of a pushed file. Throws them instead unless the push is forced. */
  private async acceptedRisks(
    { force, missed }: Change,
    text: ConfigText,
    loaded: ClusterConfig,
    verdict: Verdict,
  ): Promise<string[]> {
    const running = this.dependencies.running();
    const next = withAddressesInUse(loaded, running);
    const known = this.bytes && new ConfigText(this.bytes, running.file).unknownDirectives();
    const unknown = [...text.unknownDirectives()].filter(([path]) => !known?.has(path)).map(([, warning]) => warning);
    const connectivity = this.dependencies.connectivity();
    const absent = running.nodes.filter(({ nodeId }) => !connectivity.members.includes(nodeId));
    const names = absent.map(({ nodeId, name = `node ${nodeId}` }) => name);
    const risks = [
      ...(missed ? [] : await this.dependencies.lossesOf(next, decodeConfig(text.bytes), names)),
      ...verdict.risks,
      ...risksNow(running, next, connectivity, this.host.environment()),
      ...risksAtStart(running, this.stored, next),
    ];
    if (force) return risks;
    if (risks.length + unknown.length === 0) return [];
    throw new Error([...unknown, ...risks, 'if you intend this, add --force'].join('\n'));
  }

  /** The node takes part in no change before it knows which versions it has prepared. */
  private async promised(): Promise<number> {
    for (let attempt = 1; ; attempt++) {
      try {
        this.alternates = await this.file.alternates();
        return await this.file.promised();
      } catch (error) {
        if (CANNOT_PREPARE.has((error as NodeJS.ErrnoException).code)) return 0;
        const text = `Changes of the configuration wait until its directory can be read: ${messageOf(error)}`;
        if (attempt === 1) this.dependencies.log.log('warning', text);
        await this.host.delay(POLL_MS);
      }
    }
  }

  private async fileLoaded(promised: number): Promise<void> {
    this.bytes = await this.file.read().catch(() => undefined);
    this.announce(promised);
  }

  private announce(promised: number): void {
    const summary = summaryOf(this.stored);
    const alternate = [...this.alternates.keys()].find((version) => version !== summary.version);
    const isOpen = alternate !== undefined && this.alternates.has(summary.version);
    // A crash has left one of the two, or a later version has replaced both.
    if (!isOpen && this.alternates.size > 0) this.forgetAlternate();
    this.events?.emit({ kind: 'running', summary, promised, ...(isOpen && { alternate }) });
  }

  /** Resolves to the problem, if there is one. */
  private attempt(work: () => Promise<void>): Promise<string | undefined> {
    return this.inTurn(work).then(
      () => undefined,
      (error: unknown) => messageOf(error).slice(0, MAX_PROBLEM_LENGTH),
    );
  }

  private inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.queue.then(work);
    this.queue = result.catch(() => undefined);
    return result;
  }
}

/** As they may leave the process. */
function differencesOf(old: ClusterConfig, next: ClusterConfig): Omit<PushDifference, 'needsRestart'>[] {
  return differentSettings(effectiveSettings(old), effectiveSettings(next))
    .filter(({ key }) => key !== 'totem.config_version')
    .map(({ key, before, after }) => ({ key, before: asWritten(old, key, before), after: asWritten(next, key, after) }))
    .filter(({ before, after }) => before !== after)
    .map(shownDifference);
}

/** Totem's numbers derive from each other, so they are shown as the file has them. */
function asWritten({ entries }: ClusterConfig, key: string, value: SettingValue | undefined): string | null {
  if (typeof value !== 'number' || !key.startsWith('totem.')) return value?.toString() ?? null;
  const path = key.replace('interface.', 'interface.0.').replace(/\((\d)\)/, '.$1');
  return entries.find((entry) => entry.path === path)?.value.toString() ?? null;
}
