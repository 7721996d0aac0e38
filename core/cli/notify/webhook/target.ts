import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../base/errors.js';
import type { ClusterEvent, Warn, Target } from '../events.js';
import { bodyOf, type EventBody } from './event-body.js';
import { post, signedHeaders } from './request.js';

/** The limit of queued events; beyond it the oldest are dropped. */
const MAX_QUEUED = 1000;
/** The first and the longest retry delay, before jitter. */
const FIRST_WAIT_MS = 1000;
const MAX_WAIT_MS = 60_000;
/** Attempts for an event that the receiver rejects: a receiver that is being updated may accept it a moment later. */
const MAX_REFUSALS = 5;
/** The time that `close` waits for queued events. */
const CLOSE_TIMEOUT_MS = 3000;

export interface WebhookOptions {
  readonly url: URL;
  readonly cluster: () => string;
  readonly secret?: Uint8Array;
  readonly complain: Warn;
  /** Overrides of the defaults. */
  readonly firstWaitMs?: number;
  readonly maxQueued?: number;
}

/** Posts events to a URL in order, and retries each until it is accepted. */
export class WebhookTarget implements Target {
  private readonly waiting: EventBody[] = [];
  private lost = 0;
  private sending: Promise<void> | undefined;
  private readonly ended = new AbortController();

  constructor(private readonly options: WebhookOptions) {}

  notify(event: ClusterEvent): void {
    const body = bodyOf(event, this.options.cluster(), this.lost);
    if (body === undefined) return;
    this.lost = 0;
    this.waiting.push(body);
    if (this.waiting.length > (this.options.maxQueued ?? MAX_QUEUED)) this.loseOldest();
    this.sending ??= this.send().finally(() => (this.sending = undefined));
  }

  async close(): Promise<void> {
    await Promise.race([this.sending, sleep(CLOSE_TIMEOUT_MS, undefined, { ref: false })]);
    const left = this.waiting.length;
    this.ended.abort();
    if (left > 0)
      this.options.complain(`${left} events were not delivered to ${this.options.url.host} before shutdown`);
  }

  /** The next event carries the number of dropped ones. */
  private loseOldest(): void {
    const gone = this.waiting.shift()!;
    const next = this.waiting[0];
    const lost = (gone.lost ?? 0) + 1;
    if (next === undefined) this.lost = lost;
    else this.waiting[0] = { ...next, lost: (next.lost ?? 0) + lost };
  }

  private async send(): Promise<void> {
    const { options, waiting } = this;
    const { firstWaitMs = FIRST_WAIT_MS } = options;
    let refusals = 0;
    for (let waitMs = firstWaitMs; waiting.length > 0 && !this.ended.signal.aborted;) {
      const event = waiting[0]!;
      const problem = await this.tryOnce(event);
      if (problem?.isRefusal) refusals++;
      if (problem === undefined || refusals >= MAX_REFUSALS) {
        // The event may have been dropped from the queue meanwhile.
        if (waiting[0]?.id === event.id) waiting.shift();
        if (problem !== undefined)
          options.complain(`${options.url.host} rejected an event, which is dropped: ${problem.text}`);
        waitMs = firstWaitMs;
        refusals = 0;
        continue;
      }
      if (this.ended.signal.aborted) return;
      options.complain(`${options.url.host} is not accepting events, ${waiting.length} are queued: ${problem.text}`);
      const pauseMs = Math.max(waitMs * (0.5 + Math.random() / 2), Math.min(problem.retryAfterMs, MAX_WAIT_MS));
      await sleep(pauseMs, undefined, { signal: this.ended.signal }).catch(() => undefined);
      waitMs = Math.min(MAX_WAIT_MS, waitMs * 2);
    }
  }

  /** Undefined on success. `isRefusal` means that the receiver works and has rejected the event. */
  private async tryOnce(
    event: EventBody,
  ): Promise<{ readonly text: string; readonly isRefusal: boolean; readonly retryAfterMs: number } | undefined> {
    const { url, secret } = this.options;
    const body = JSON.stringify(event);
    const headers = signedHeaders(event.id, Math.floor(Date.now() / 1000), body, secret);
    try {
      const { status, retryAfter = 0 } = await post(url, body, headers, this.ended.signal);
      if (status >= 200 && status < 300) return undefined;
      const isRefusal = status < 500 && status !== 408 && status !== 425 && status !== 429;
      return { text: `it answers with status ${status}`, isRefusal, retryAfterMs: retryAfter * 1000 };
    } catch (error) {
      return { text: messageOf(error), isRefusal: false, retryAfterMs: 0 };
    }
  }
}
