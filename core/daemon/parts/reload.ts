import { readFile } from 'node:fs/promises';
import { rethrowViolation } from '../../base/invariant.js';
import { CsErrorCode, messageOf } from '../../base/errors.js';
import { loadConfig } from '../config/load.js';
import type { ClusterConfig } from '../config/model.js';
import { reloadConfig } from '../config/reload.js';
import { lastTextOf } from '../config/sources/module.js';
import { decodeConfig } from '../../platform/text/decode.js';
import { NODE } from '../../client/protocol/node-conditions.js';
import type { Overview } from '../../client/protocol/overview.js';
import type { CfgActions, ReloadProgress } from '../../services/cfg/index.js';
import { withoutKey, type DaemonCommands } from '../flight-recorder.js';
import { NodePlugins, type PluginChanges } from '../node-plugins.js';
import { dependencies } from './dependencies.js';
import { exposurePart } from './exposure.js';
import { cfgOf, networkPart } from './network.js';
import { definePart, later, optional, type PartContext, type Part, type Injected } from './part.js';
import { recorderPart } from './recorder.js';

/** The services that the configuration names or an operator loads. */
export const pluginsPart = definePart('plugins', {
  uses: { recorder: later(recorderPart) },
  create: (daemon, { recorder }): Part<PluginChanges> & { plugins: NodePlugins } => {
    const plugins = new NodePlugins(daemon, (...command) => recorder().command(...command));
    const conditions = () =>
      plugins.leftOut.map(({ section: { name }, cause }) => NODE.raise('service-left-out', { name, cause }));
    return {
      plugins,
      conditions,
      start: () => conditions().forEach(({ text }) => daemon.log.log('error', text)),
      checkReload: (next) => plugins.changesFor(next),
      prepareReload: (next) => plugins.prepare(next),
      abortReload: (changes, isCommitted) => void (isCommitted || plugins.abort(changes)),
      commitReload: (_next, changes) => plugins.apply(changes),
    };
  },
});

const RELOAD_USES = {
  options: dependencies.options,
  exposure: optional(exposurePart),
  plugins: pluginsPart,
  network: networkPart,
  recorder: recorderPart,
};

/** Runs reloads. Its own commit switches `PartContext.config`, so later parts of the list commit with the new one in use. */
export const reloadPart = definePart('reload', {
  uses: RELOAD_USES,
  create: (daemon, uses) => new Reloader(daemon, uses),
});

/** A node's side of the distribution of a cluster.conf. Files are in base64. */
export interface FileExchange {
  /** Rejects unless this node can run the file and store it. */
  accept(file: string): Promise<{ config: ClusterConfig; text: string; install(): Promise<void> }>;
  /** The file that was last loaded, whatever is stored now. Undefined if it may not be sent. */
  fileInUse(): Promise<string | undefined>;
}

export class Reloader implements Part {
  /** The configuration as it was last read, with the settings that wait for a restart. */
  loaded: ClusterConfig;
  /** The text of `loaded`, if it is known. An operator edits the file before a reload. */
  loadedText: string | undefined;
  /** While set, reloads use it in place of the file. */
  substitute: ClusterConfig | undefined;
  /** Set if the configuration is a cluster.conf. */
  exchange: FileExchange | undefined;
  private readonly installs = new WeakMap<ClusterConfig, () => Promise<void>>();
  private pending: readonly string[] = [];
  /** The result of the last reload, for the operator. */
  private outcome = '';
  /** A reload has begun, and may still replace the configuration. */
  isRunning = false;
  /** The number of unfinished requests that may stop work or discard data. */
  private forced = 0;
  private reading: Promise<void> = Promise.resolve();

  constructor(
    private readonly daemon: PartContext,
    private readonly uses: Injected<typeof RELOAD_USES>,
  ) {
    this.loaded = daemon.config;
  }

  start(): void {
    void this.readText().then((text) => (this.loadedText ??= text));
  }

  extendOverview(overview: Overview): Overview {
    return this.pending.length === 0 ? overview : { ...overview, pendingRestart: this.pending.join(', ') };
  }

  commitReload(config: ClusterConfig): void {
    this.uses.recorder.command('reloadConfig', { config: withoutKey(config) }, () => this.daemon.useConfig(config));
  }

  /** Goes through the cfg service, so that votequorum and clients that track `config.*` keys notice. */
  request(force = false, file?: string): Promise<string> {
    if (force) this.forced++;
    return new Promise<string>((resolve, reject) => {
      const cfg = cfgOf(this.daemon)!;
      // The service queues reloads, and calls this at the end of ours.
      const done = (error: number, problem = this.outcome): void =>
        error === CsErrorCode.OK ? resolve(this.outcome) : reject(new Error(problem));
      this.uses.recorder.command('reloadHere', file === undefined ? null : { file }, () => cfg.reloadHere(done, file));
    }).finally(() => force && this.forced--);
  }

  /** Reads and checks the configuration for a service. Calls are answered in order. */
  readonly readNext: NonNullable<CfgActions['readNext']> = (done, file) => {
    this.reading = this.reading.then(async () => {
      const read = { ...(await this.check(file)), fileInUse: await this.exchange?.fileInUse() };
      const recorded = { ...read, ...(read.config && { config: withoutKey(read.config) }) };
      this.uses.recorder.command('nextRead', recorded, () =>
        done(read.config, read.problem, read.losses, read.fileInUse),
      );
    });
  };

  /** @param read the result of `readNext`; if missing, the configuration is read now */
  async run(progress: ReloadProgress, read?: ClusterConfig): Promise<void> {
    const { daemon, substitute } = this;
    const { network, exposure, recorder } = this.uses;
    const finish = (error: number, problem?: string): void => {
      this.isRunning = false;
      recorder.command('reloadFinished', { error, ...(problem !== undefined && { problem }) }, () =>
        progress.finished(error, problem),
      );
    };
    this.isRunning = true;
    try {
      const install = read && this.installs.get(read);
      if (install !== undefined) await install();
      // Before anything slow: the other nodes change their keys now.
      const { keys, readEncryption } = network;
      // Awaited in either case, because the caller is inside a recorded input, and those do not nest.
      const encryption = await (substitute?.totem ?? readEncryption());
      // The ring would drop its encryption even if the reload were then refused.
      if (encryption.cryptoCipher === 'none' && daemon.config.totem.cryptoCipher !== 'none')
        await exposure?.checkReload?.(substitute ?? read ?? (await this.read()));
      keys.load(encryption);
      recorder.command('reloadKey', { wanted: keys.wanted }, () => progress.keyLoaded());
      const loaded = substitute ?? read ?? (await this.read());
      const { config, changes, notApplied, pending } = reloadConfig(daemon.config, loaded, substitute !== undefined);
      const text = substitute === undefined ? await this.readText() : this.loadedText;
      // The nodes have agreed on the other two.
      const losses = (substitute ?? read) ? undefined : await this.lossesOf(config, text);
      if (losses !== undefined) throw new Error(losses);
      await reloadParts(daemon.parts, config, () => recorder.command('reloadParsed', null, () => progress.parsed()));
      this.loaded = loaded;
      this.loadedText = text;
      this.pending = pending;
      for (const line of notApplied) daemon.log.log('warning', line);
      const waiting = notApplied.length > 0 ? `; ${notApplied.length} require a restart of the node (see the log)` : '';
      this.outcome = `configuration reloaded from ${config.file}: ${changes.length} keys changed${waiting}`;
      for (const { text } of daemon.parts.flatMap((part) => part.conditions?.() ?? [])) this.outcome += `; ${text}`;
      daemon.log.log('notice', this.outcome);
      finish(CsErrorCode.OK);
    } catch (error) {
      rethrowViolation(error);
      this.outcome = `reload failed, the configuration is unchanged: ${messageOf(error)}`;
      daemon.log.log('error', this.outcome);
      finish(CsErrorCode.ERR_INVALID_PARAM, this.outcome);
    }
  }

  /** Reads the configuration, or a pushed file, and finds what a reload would object to. */
  async check(file?: string): Promise<DaemonCommands['nextRead']> {
    let config: ClusterConfig | undefined;
    try {
      if (file !== undefined && this.exchange === undefined) throw new Error('it does not run a cluster.conf');
      const pushed = file === undefined ? undefined : await this.exchange!.accept(file);
      if (pushed !== undefined) this.installs.set(pushed.config, pushed.install);
      config = pushed?.config ?? this.substitute ?? (await this.read());
      const next = reloadConfig(this.daemon.config, config).config;
      for (const part of this.daemon.parts) await part.checkReload?.(next);
      const losses = await this.lossesOf(next, pushed?.text ?? (await this.readText()));
      return { config, ...(losses !== undefined && { losses }) };
    } catch (error) {
      return { ...(config && { config }), problem: messageOf(error) };
    }
  }

  /** The reason to refuse a reload that nobody has forced. Each node may be reloading, so none counts on another's copy. */
  private async lossesOf(next: ClusterConfig, text: string | undefined): Promise<string | undefined> {
    if (this.forced > 0) return undefined;
    const losses = await this.uses.plugins.plugins.lossesOf(next, text);
    const stored = { config: this.loaded, text: this.loadedText };
    for (const part of this.daemon.parts)
      losses.push(...((await part.reloadRisks?.({ config: next, text }, stored)) ?? []));
    return losses.length === 0 ? undefined : `${losses.join('; ')}. If you intend this, run "chorale reload --force"`;
  }

  private readText(): Promise<string | undefined> {
    const { file } = this.daemon.config;
    const { readText = async () => lastTextOf(file) ?? decodeConfig(await readFile(file)) } = this.uses.options;
    return readText().catch(() => undefined);
  }

  private async read(): Promise<ClusterConfig> {
    const { readConfig } = this.uses.options;
    return readConfig ? readConfig() : (await loadConfig(this.daemon.config.file)).config;
  }
}

/** Prepares all parts, then commits all in one turn. If a step fails, the prepared parts are aborted. */
export async function reloadParts(parts: readonly Part[], next: ClusterConfig, onPrepared: () => void): Promise<void> {
  const prepared: unknown[] = [];
  let committed = 0;
  try {
    for (const part of parts) prepared.push(await part.prepareReload?.(next));
    onPrepared();
    for (; committed < parts.length; committed++) parts[committed]!.commitReload?.(next, prepared[committed]);
  } catch (error) {
    prepared.forEach((value, i) => parts[i]!.abortReload?.(value, i < committed));
    throw error;
  }
}
