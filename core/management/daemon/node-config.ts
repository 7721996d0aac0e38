import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import { ConfigText } from '../../config/config-text.js';
import { ConfigError, formatProblem } from '../../config/errors.js';
import { useHostSettings } from '../../config/managed.js';
import type { ClusterConfig } from '../../config/model.js';
import { reloadConfig } from '../../config/reload.js';
import type { ConfigEvent, Outcome, Prepared, Request } from '../engine/contract.js';
import { ChangeKind } from '../engine/messages.proto.js';
import type { Change } from '../engine/messages.proto.js';
import type { EventPort } from '../../daemon/capabilities/event-ports.js';
import { withSecret } from '../../daemon/encryption/secret.js';
import { missingOnHost } from '../../daemon/process/requirements.js';
import type { ConfigWork } from './capability.js';
import { ConfigFile } from './config-file.js';
import { editNodelist, summaryOf } from './edits.js';

/** Bounds a node's answer on the ring. */
const MAX_PROBLEM_LENGTH = 2000;
const MAX_NOTES = 20;
const SETTLE_MS = 5000;
const POLL_MS = 50;
/** Lets the answer to "chorale node remove" out before the sockets close. */
const RETIRE_DELAY_MS = 100;
/** The configuration is no file, or its directory is closed to the daemon, which then refuses every change. */
const CANNOT_PREPARE: ReadonlySet<string | undefined> = new Set(['ENOENT', 'ENAMETOOLONG', 'EACCES']);

export interface NodeConfigDependencies {
  running(): ClusterConfig;
  /** Loads a file as a reload would. */
  load(file: string): Promise<ClusterConfig>;
  /** Rejects if a reload to this configuration would. */
  checkReload(next: ClusterConfig): Promise<void>;
  reload(): Promise<unknown>;
  /** No durable service is still changing its voters. */
  isSettled(): boolean;
  shutdown(reason: string): void;
  readonly log: Logger;
}

/** Does the management engine's work on this node's file, and passes requests to the engine. */
export class NodeConfig implements ConfigWork {
  readonly file: ConfigFile;
  private events: EventPort<ConfigEvent> | undefined;
  private queue: Promise<unknown> = Promise.resolve();
  private readonly waiting = new Map<number, (outcome: Outcome) => void>();
  private requests = 0;

  constructor(private readonly dependencies: NodeConfigDependencies) {
    this.file = new ConfigFile(dependencies.running().file);
  }

  request(request: Request): Promise<Outcome> {
    return new Promise((resolve) => {
      const id = ++this.requests;
      this.waiting.set(id, resolve);
      this.events!.emit({ kind: 'request', id, request });
    });
  }

  /** The running configuration has changed. */
  reloaded(): void {
    void this.inTurn(async () => this.announce(0));
  }

  /** The file's text. Rejects if it has edits that the node does not run, which a change must neither spread nor apply. */
  async textInUse(): Promise<ConfigText> {
    const running = this.dependencies.running();
    const text = new ConfigText(await this.file.read(), running.file);
    const { changes } = reloadConfig(running, await this.dependencies.load(running.file));
    if (changes.length === 0) return text;
    const edited = `${running.file} has edits that are not in use (${changes[0]!.path})`;
    throw new Error(`${edited}: apply them there with "chorale config push", or undo them`);
  }

  follow(events: EventPort<ConfigEvent>): void {
    this.events = events;
    void this.inTurn(async () => this.announce(await this.promised()));
  }

  answer(id: number, outcome: Outcome): void {
    this.waiting.get(id)?.(outcome);
    this.waiting.delete(id);
  }

  prepare(version: number, change: Change): Promise<Prepared> {
    return this.inTurn(async () => {
      const { file } = this.dependencies.running();
      let path: string | undefined;
      const shown = (text: string): string => (path === undefined ? text : text.replaceAll(path, 'the new file'));
      try {
        const text = await this.changed(change);
        text.set('totem.config_version', version);
        path = await this.file.prepare(version, text.bytes).catch((error: unknown) => {
          const remedy = `make ${dirname(file)} writable for the daemon, with free space`;
          throw new Error(`${file} cannot be replaced: ${messageOf(error)}; ${remedy}`);
        });
        const { summary, notes } = await this.check(path);
        return { summary, notes: change.kind === ChangeKind.REPLACE ? notes.slice(0, MAX_NOTES).map(shown) : [] };
      } catch (error) {
        await this.file.discard(version).catch(() => undefined);
        // Without the warnings, which differ between nodes and would repeat the error for each.
        const problem = error instanceof ConfigError ? error.problems.map(formatProblem).join('\n') : messageOf(error);
        return { problem: shown(problem).slice(0, MAX_PROBLEM_LENGTH) };
      }
    });
  }

  install(version: number): Promise<string | undefined> {
    return this.inTurn(async () => {
      try {
        await this.file.install(version);
        await this.dependencies.reload();
        await this.settled();
        this.announce(0);
        return undefined;
      } catch (error) {
        return messageOf(error).slice(0, MAX_PROBLEM_LENGTH);
      }
    });
  }

  discard(version: number): void {
    this.inTurn(() => this.file.discard(version)).catch(() => undefined);
  }

  read(): Promise<string | undefined> {
    return this.inTurn(async () => (await this.textInUse()).bytes.toString('base64')).catch(() => undefined);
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
    void renamed.then(() => setTimeout(stop, RETIRE_DELAY_MS));
    setTimeout(stop, 30 * RETIRE_DELAY_MS).unref();
  }

  private async changed(change: Change): Promise<ConfigText> {
    const running = this.dependencies.running();
    if (change.kind !== ChangeKind.REPLACE) {
      const text = await this.textInUse();
      editNodelist(text, change, running);
      return text;
    }
    const text = new ConfigText(Buffer.from(change.text, 'base64'), 'the new file');
    // A push also repairs a broken file. The running values are the next best source then.
    const own = await this.file
      .read()
      .then((bytes) => new ConfigText(bytes, running.file))
      .catch(() => undefined);
    const inUse = (path: string) => running.entries.find((entry) => entry.path === path)?.value.toString();
    useHostSettings(text, (path) => (own?.get('totem.version') === undefined ? inUse(path) : own.get(path)));
    return text;
  }

  /** The file must suit a reload now, and a start later. */
  private async check(path: string): Promise<Exclude<Prepared, { problem: string }>> {
    const { running, load, checkReload } = this.dependencies;
    const next = await load(path);
    const { config, notApplied } = reloadConfig(running(), next);
    await checkReload(config);
    const [missing] = missingOnHost(next);
    if (missing !== undefined) throw missing;
    const { keySource, cryptoCipher } = next.totem;
    if (keySource !== undefined) withSecret(keySource, cryptoCipher, () => undefined);
    return { summary: summaryOf(next), notes: notApplied };
  }

  /** The node takes part in no change before it knows which versions it has prepared. */
  private async promised(): Promise<number> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.file.promised();
      } catch (error) {
        if (CANNOT_PREPARE.has((error as NodeJS.ErrnoException).code)) return 0;
        const text = `Changes of the configuration wait until its directory can be read: ${messageOf(error)}`;
        if (attempt === 1) this.dependencies.log.log('warning', text);
        await delay(POLL_MS, undefined, { ref: false });
      }
    }
  }

  /** Durable services take over one nodelist at a time, and need a leaving node for that. */
  private async settled(): Promise<void> {
    for (let waited = 0; waited < SETTLE_MS && !this.dependencies.isSettled(); waited += POLL_MS) await delay(POLL_MS);
  }

  private announce(promised: number): void {
    this.events?.emit({ kind: 'running', summary: summaryOf(this.dependencies.running()), promised });
  }

  private inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.queue.then(work);
    this.queue = result.catch(() => undefined);
    return result;
  }
}
