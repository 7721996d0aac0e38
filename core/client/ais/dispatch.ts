import { SaError } from '../protocol/ais/error.js';

/** SaDispatchFlagsT. */
export const DispatchFlags = {
  /** Run one pending callback, if there is one. */
  ONE: 1,
  /** Run all pending callbacks, including those that are queued meanwhile. */
  ALL: 2,
  /** Run callbacks as they arrive, until the handle is finalized. */
  BLOCKING: 3,
} as const;
export type DispatchFlags = (typeof DispatchFlags)[keyof typeof DispatchFlags];

/**
 * SaSelectionObjectT for Node.js: readable exactly while a callback is pending. A library handle keeps the same one for life.
 *
 * ```ts
 * for await (const _ of handle.selectionObjectGet()) await handle.dispatch(DispatchFlags.ALL);
 * ```
 */
export interface SelectionObject extends AsyncIterable<void> {
  readonly readable: boolean;
  /** Resolves to true once it is readable, to false when the handle was finalized. Rejects with ERR_LIBRARY if the service is gone. */
  ready(): Promise<boolean>;
}

interface Pending {
  readonly run: () => void;
  readonly priority: number;
  /** Returns false if the callback's object was closed meanwhile; the callback is then skipped. */
  readonly valid: (() => boolean) | undefined;
}

export interface QueueOptions {
  /** Lower priorities run first, and equal ones in order. Default: 0. */
  readonly priority?: number;
  /** Called just before the callback; false skips it. */
  readonly valid?: () => boolean;
}

/**
 * The pending callbacks of one library handle. They run only inside `dispatch`, or with `automatic` as they arrive, each in its own
 * microtask.
 */
export class CallbackQueue implements SelectionObject {
  private readonly pending: Pending[] = [];
  private change: PromiseWithResolvers<boolean> | undefined;
  private ended = false;
  private failure: SaError | undefined;
  private scheduled = false;

  constructor(private readonly automatic: boolean) {}

  get readable(): boolean {
    // Drops invalidated callbacks from the front.
    while (this.pending[0]?.valid?.() === false) this.pending.shift();
    return this.pending.length > 0;
  }

  async ready(): Promise<boolean> {
    // The callback that ends a wait may belong to an object that is closed by now.
    while (!this.readable) {
      if (this.failure !== undefined) throw this.failure;
      if (this.ended) return false;
      await (this.change ??= Promise.withResolvers()).promise;
    }
    return true;
  }

  async *[Symbol.asyncIterator](): AsyncIterator<void> {
    while (await this.ready()) yield;
  }

  /** Queues a callback for the program's next dispatch. */
  add(run: () => void, { priority = 0, valid }: QueueOptions = {}): void {
    if (this.ended) return;
    let at = this.pending.length;
    while (at > 0 && this.pending[at - 1]!.priority > priority) at--;
    if (at === this.pending.length) this.pending.push({ run, priority, valid });
    else this.pending.splice(at, 0, { run, priority, valid });
    if (this.automatic) this.schedule();
    this.change?.resolve(true);
    this.change = undefined;
  }

  /** Runs pending callbacks. Rejects with ERR_INVALID_PARAM for unknown flags. */
  async dispatch(flags: DispatchFlags): Promise<void> {
    if (flags === DispatchFlags.ONE) this.one();
    else if (flags === DispatchFlags.ALL) while (this.one());
    else if (flags === DispatchFlags.BLOCKING) {
      while (await this.ready()) while (this.one());
    } else {
      throw new SaError('ERR_INVALID_PARAM', `${String(flags)} is not a dispatch flag: ONE is 1, ALL 2, BLOCKING 3`);
    }
    if (this.failure !== undefined) throw this.failure;
  }

  /** Ends the queue. Without `failure` (finalize) pending callbacks are dropped; with it (service lost) they can still run. */
  end(failure?: SaError): void {
    this.failure = failure;
    if (failure !== undefined) return this.change?.reject(failure);
    this.ended = true;
    this.pending.length = 0;
    this.change?.resolve(false);
  }

  private one(): boolean {
    const next = this.readable ? this.pending.shift() : undefined;
    next?.run();
    return next !== undefined;
  }

  private schedule(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    void Promise.resolve().then(() => {
      this.scheduled = false;
      if (this.one() && this.pending.length > 0) this.schedule();
    });
  }
}
