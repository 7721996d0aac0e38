import { Worker } from 'node:worker_threads';
import type { Logger } from '../../base/logger.js';
import { messageOf } from '../../base/errors.js';
import type { HttpConfig } from '../../config/model.js';
import type { NativeAddon } from '../../platform/native.js';
import type { Answered, Asked, Questions, QuestionName } from './questions.js';

const MAIN = new URL(import.meta.url.endsWith('.ts') ? './thread/main.ts' : './thread/main.js', import.meta.url);
/** Texts of a few hundred kilobytes are all that it holds. */
const MEMORY = { maxOldGenerationSizeMb: 64, maxYoungGenerationSizeMb: 4 };
/** Before a thread that has died is started again. */
const PAUSE_MS = 5000;

/** How the daemon answers each question. */
export type HttpAnswers = {
  readonly [Name in QuestionName]: (
    question: Questions[Name]['question'],
  ) => Questions[Name]['answer'] | Promise<Questions[Name]['answer']>;
};

/** What the thread says besides its questions. */
export interface ThreadNews {
  readonly severity: 'info' | 'error';
  readonly text: string;
}

/**
 * Metrics, health and the page, served by a thread of its own: connections, texts and whoever asks too much are its matter, and the
 * ring's loop only gives a few pictures a second.
 */
export class HttpService {
  private thread: Worker | undefined;
  private restart: NodeJS.Timeout | undefined;
  private closed = false;

  constructor(
    private readonly config: HttpConfig,
    private readonly answers: HttpAnswers,
    private readonly native: Pick<NativeAddon, 'setChildrenOrdinary'>,
    private readonly log: Logger,
  ) {}

  /** Never throws: the node goes on without HTTP, and it is tried again. */
  start(): void {
    try {
      this.begin();
    } catch (error) {
      this.failed(error);
      this.ended();
    }
  }

  close(): void {
    this.closed = true;
    clearTimeout(this.restart);
    void this.thread?.terminate();
  }

  private begin(): void {
    // The daemon's real-time priority is for the ring.
    this.native.setChildrenOrdinary(true);
    try {
      const thread = new Worker(MAIN, { workerData: this.config, resourceLimits: MEMORY, name: 'http' });
      this.thread = thread;
      thread.unref();
      thread.on('message', (message: Asked | ThreadNews) => {
        if ('severity' in message) this.log.log(message.severity, message.text);
        else void this.answer(thread, message);
      });
      thread.on('error', (error) => this.failed(error));
      thread.on('exit', () => this.ended());
    } finally {
      this.native.setChildrenOrdinary(false);
    }
  }

  private failed(error: unknown): void {
    this.log.log('error', `HTTP is not served for ${PAUSE_MS / 1000} s: ${messageOf(error)}`);
  }

  private ended(): void {
    if (this.closed) return;
    this.restart = setTimeout(() => this.start(), PAUSE_MS).unref();
  }

  private async answer(thread: Worker, { id, name, question }: Asked): Promise<void> {
    const say = (answered: Answered): void => thread.postMessage(answered);
    try {
      const answer = this.answers[name] as (question: unknown) => unknown;
      say({ id, answer: await answer(question) });
    } catch (error) {
      // Also of an answer that cannot be sent.
      say({ id, failure: messageOf(error) });
    }
  }
}
