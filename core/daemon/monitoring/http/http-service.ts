import { setTimeout as sleep } from 'node:timers/promises';
import { MessageChannel, type Worker } from 'node:worker_threads';
import type { Logger } from '../../../base/logger.js';
import { messageOf } from '../../../base/errors.js';
import type { HttpConfig } from '../../config/model.js';
import type { PriorityControl } from '../../../platform/ordinary-priority.js';
import { RESTART_SECONDS, RestartingThread } from '../../../platform/restarting-thread.js';
import { startThread } from '../../loader/start-entry.js';
import type { HttpMount, HttpThreadData } from './mount.js';
import type { AnswerMessage, QueryMessage, Queries, QueryName } from './queries.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './thread/main.ts' : './thread/main.js', import.meta.url);
/** Parsing the largest body of a mounted route can take 50 MiB. */
const MEMORY = { maxOldGenerationSizeMb: 512, maxYoungGenerationSizeMb: 4 };
/** A thread that hangs, as in the read of a certificate, must not fail the node's start. */
const MAX_START_MS = 5000;

export type HttpAnswers = {
  readonly [Name in QueryName]: (
    query: Queries[Name]['query'],
  ) => Queries[Name]['answer'] | Promise<Queries[Name]['answer']>;
};

/** A log line from the HTTP thread. */
export interface ThreadLogLine {
  readonly severity: 'info' | 'error';
  readonly text: string;
  /** After an attempt to listen: why it failed, or empty. */
  readonly failure?: string;
}

/**
 * Serves metrics, health checks and the web page on a worker thread. The thread handles connections, formatting and rate limits, so
 * the ring's event loop only takes a few snapshots per second.
 */
export class HttpService {
  /** Why the server does not listen, or empty. */
  failure = '';
  private thread: RestartingThread | undefined;
  private attempted: (() => void) | undefined;

  constructor(
    private readonly config: HttpConfig,
    private readonly answers: HttpAnswers,
    private readonly native: PriorityControl,
    private readonly log: Logger,
    private readonly mounts: readonly HttpMount[] = [],
  ) {}

  /** Resolves after the first attempt to listen. Never rejects: on failure the node runs without HTTP and retries. */
  start(): Promise<void> {
    const attempt = new Promise<void>((resolve) => (this.attempted = resolve));
    this.thread = new RestartingThread(this.native, this.createWorker, (error) => {
      this.failure = messageOf(error);
      this.log.log('error', `The HTTP server failed and restarts in ${RESTART_SECONDS} s: ${this.failure}`);
      this.attempted?.();
    });
    return Promise.race([attempt, sleep(MAX_START_MS, undefined, { ref: false })]);
  }

  close(): void {
    this.thread?.release();
    void this.thread?.worker?.terminate();
  }

  private readonly createWorker = (): Worker => {
    const mounts = this.mounts.map((mount) => {
      const { port1, port2 } = new MessageChannel();
      mount.connect(port1);
      return { prefix: mount.prefix, module: mount.module.href, port: port2 };
    });
    const workerData: HttpThreadData = { config: this.config, mounts };
    const transferList = mounts.map(({ port }) => port);
    const worker = startThread(MAIN, { workerData, transferList, resourceLimits: MEMORY, name: 'http' });
    worker.unref();
    return worker.on('message', (message: QueryMessage | ThreadLogLine) => {
      if (!('severity' in message)) return void this.answer(worker, message);
      this.failure = message.failure ?? this.failure;
      this.log.log(message.severity, message.text);
      if (message.failure !== undefined) this.attempted?.();
    });
  };

  private async answer(thread: Worker, { id, name, query }: QueryMessage): Promise<void> {
    const respond = (answered: AnswerMessage): void => thread.postMessage(answered);
    try {
      const answer = this.answers[name] as (query: unknown) => unknown;
      respond({ id, answer: await answer(query) });
    } catch (error) {
      // This also catches an answer that cannot be cloned.
      respond({ id, failure: messageOf(error) });
    }
  }
}
