import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { MODULE_SCHEME } from '../../../base/config-source-name.js';
import { messageOf } from '../../../base/errors.js';
import { optionalNative } from '../../../platform/native.js';
import { atOrdinaryPriority } from '../../../platform/ordinary-priority.js';
import { configBytes, decodeConfig } from '../../../platform/text/decode.js';
import { MAX_FILE_BYTES, tooLarge } from '../../../platform/text/read-file.js';
import { startThread } from '../../loader/start-entry.js';
import { ConfigError } from '../errors.js';
import { checkSize } from './content.js';
import type { FromModule, ToModule } from './module-main.js';
import type { ConfigSource, Watcher } from './source.js';

/** A function, because a program's CommonJS bundle contains this module, and has no `import.meta`. */
const mainOfThread = (): URL =>
  new URL(import.meta.url.endsWith('.ts') ? './module-main.ts' : './module-main.js', import.meta.url);
const TIMES = { timeoutMs: 10_000, retryMs: 5000 };
const MAX_PROBLEM_LENGTH = 500;
/** A host that is still booting fails in these ways. */
const NETWORK_FAULT = /\b(ENETUNREACH|EHOSTUNREACH|EAI_AGAIN|ENOTFOUND|ETIMEDOUT)\b|no answer within/;

/** By name. A module runs once in a process, so that its `watch` and its default export can share variables. */
const sources = new Map<string, ModuleSource>();

export function moduleSourceAt(path: string): ModuleSource {
  const source = sources.get(MODULE_SCHEME + path) ?? new ModuleSource(path);
  sources.set(source.name, source);
  return source;
}

/** The text that a module has returned last, which stands for the content of a file. Undefined for another source. */
export const lastTextOf = (name: string): string | undefined => sources.get(name)?.text;

/** The text that a user's module returns. The module has its own thread, so it can neither stall the ring nor end the daemon. */
export class ModuleSource implements ConfigSource {
  readonly name: string;
  readonly directory: string;
  text: string | undefined;
  private thread: Worker | undefined;
  /** Identifies the version of the module's file that the thread has imported. */
  private stamp = '';
  private readonly reads = new Map<number, (answer: string | Uint8Array | Error) => void>();
  private lastId = 0;
  /** Since the watcher's last reload, the text has changed, or a read has failed that the reload may have needed. */
  private isStale = false;
  private watcher: { changed(): void; failed(problem: string): void } | undefined;

  constructor(
    private readonly path: string,
    private readonly times = TIMES,
  ) {
    this.name = MODULE_SCHEME + path;
    this.directory = dirname(path);
  }

  async read(): Promise<Buffer> {
    try {
      const answer = Buffer.from(await this.ask());
      if (answer.length > MAX_FILE_BYTES) throw tooLarge(answer.length, MAX_FILE_BYTES);
      const bytes = configBytes(answer);
      const text = decodeConfig(bytes);
      checkSize(text, false);
      this.isStale ||= this.text !== undefined && text !== this.text;
      this.text = text;
      return bytes;
    } catch (error) {
      const problem = shown(error);
      this.isStale = this.text !== undefined;
      this.watcher?.failed(problem);
      const text = `the module has given no configuration: ${problem}; its default export must return the text of a corosync.conf or a cluster.conf`;
      const mayPass = NETWORK_FAULT.test(problem);
      throw new ConfigError([{ origin: { file: this.name, line: 0 }, stage: 'parse', key: '', text, mayPass }]);
    }
  }

  watch(changed: () => void, { log }: Watcher): () => void {
    let [logged, isReading, isWanted] = ['', false, false];
    let retry: NodeJS.Timeout | undefined;
    const check = async (): Promise<void> => {
      isWanted = true;
      if (isReading) return;
      isReading = true;
      while (isWanted && this.watcher !== undefined) {
        isWanted = false;
        if ((await this.read().catch(() => undefined)) === undefined || !this.isStale) continue;
        [this.isStale, logged] = [false, ''];
        changed();
      }
      isReading = false;
    };
    const failed = (problem: string): void => {
      if (problem !== logged)
        log.log('warning', `${this.name} has failed, and the configuration is unchanged: ${problem}`);
      logged = problem;
      retry ??= setTimeout(() => {
        retry = undefined;
        this.resumeWatch();
      }, this.times.retryMs).unref();
    };
    this.watcher = { changed: () => void check(), failed };
    this.resumeWatch();
    return () => {
      this.watcher = undefined;
      clearTimeout(retry);
      this.endThread(new Error('the node has stopped'));
    };
  }

  private resumeWatch(): void {
    try {
      (this.thread ?? this.newThread()).postMessage({ kind: 'watch' } satisfies ToModule);
    } catch (error) {
      this.watcher?.failed(shown(error));
    }
  }

  private async ask(): Promise<string | Uint8Array> {
    const { ino, size, mtimeMs } = await stat(this.path);
    const stamp = `${ino} ${size} ${mtimeMs}`;
    // A thread never imports a file twice, and a reload must see what "choraled -t" has seen.
    if (stamp !== this.stamp) this.endThread(new Error('its file has changed during the call'));
    this.stamp = stamp;
    const isNew = this.thread === undefined;
    const thread = this.thread ?? this.newThread();
    if (isNew && this.watcher !== undefined) this.resumeWatch();
    const { timeoutMs } = this.times;
    const id = ++this.lastId;
    const timer = setTimeout(() => this.endThread(new Error(`no answer within ${timeoutMs / 1000} s`)), timeoutMs);
    const answer = await new Promise<string | Uint8Array | Error>((resolve) => {
      this.reads.set(id, resolve);
      thread.postMessage({ kind: 'read', id } satisfies ToModule);
    });
    clearTimeout(timer);
    this.reads.delete(id);
    if (answer instanceof Error) throw answer;
    return answer;
  }

  private newThread(): Worker {
    const options = { workerData: this.path, name: 'configuration', resourceLimits: { maxOldGenerationSizeMb: 256 } };
    const thread = atOrdinaryPriority(optionalNative(), () => startThread(mainOfThread(), options));
    const ended = (error: unknown): void => {
      if (thread !== this.thread) return;
      this.endThread(new Error(messageOf(error)));
      this.watcher?.failed(shown(error));
    };
    thread.on('error', ended).on('exit', (code) => ended(`it has exited with code ${code}`));
    thread.on('message', (message: FromModule) => {
      if (message?.kind === 'changed') this.watcher?.changed();
      else this.reads.get(message?.id)?.(message.kind === 'text' ? message.text : new Error(message.problem));
    });
    thread.unref();
    return (this.thread = thread);
  }

  private endThread(reason: Error): void {
    void this.thread?.terminate();
    this.thread = undefined;
    for (const answer of this.reads.values()) answer(reason);
  }
}

/** An error of an HTTP client may quote its URL, with the password or a token. */
function shown(error: unknown): string {
  const [whole = ''] = messageOf(error).split('\n', 1);
  const start = whole.slice(0, MAX_PROBLEM_LENGTH);
  // The cut may have removed the "@" by which a password is recognized.
  const line = start === whole ? whole : start.replace(/(:\/\/)[^\s/]*$/, '$1***');
  return line.replace(/(:\/\/)[^\s/]*@/g, '$1***@').replace(/(:\/\/[^\s?]*\?)\S+/g, '$1***');
}
