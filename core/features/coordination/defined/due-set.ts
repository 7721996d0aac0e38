import { Invocation } from '../protocol/defined.proto.js';
import { RESULT_PREFIX } from '../protocol/idempotency.js';
import { effectOf } from '../protocol/timer-call.js';
import type { Outline } from './thread.js';
import { hasHandler } from './timers.js';

export interface Queues {
  /** The timers that a handler can take at once. */
  readonly ready: Set<string>;
  /** The timers whose effect has to run first, by its name. No set is empty. */
  readonly effects: Map<string, Set<string>>;
  /** The timers whose handler the code lacks. They wait for other code. */
  readonly unhandled: Set<string>;
}

/** The keys of the timers that have expired, in that order. Its queues spare the executor a scan of all effects that wait. */
export class DueSet extends Set<string> {
  /** They are sorted on demand, because a snapshot has them before their timers. */
  readonly #unsorted = new Set<string>();
  readonly #queues: Queues = { ready: new Set(), effects: new Map(), unhandled: new Set() };
  #code: Outline | undefined;

  /** @param code undefined if this node does not know the handlers */
  useCode(code: Outline | undefined): void {
    if (code === this.#code) return;
    this.#code = code;
    for (const queue of [this.#unsorted, ...Object.values(this.#queues)]) queue.clear();
    for (const key of this) this.#unsorted.add(key);
  }

  override add(key: string): this {
    this.#unsorted.add(key);
    return super.add(key);
  }

  override delete(key: string): boolean {
    if (!super.delete(key)) return false;
    const { ready, effects, unhandled } = this.#queues;
    this.#unsorted.delete(key);
    ready.delete(key);
    unhandled.delete(key);
    for (const [name, keys] of effects) if (keys.delete(key) && keys.size === 0) effects.delete(name);
    return true;
  }

  queues(timers: { get(key: string): { readonly value: Uint8Array } | undefined }): Queues {
    const { ready, effects, unhandled } = this.#queues;
    for (const key of this.#unsorted) {
      const timer = Invocation.view(timers.get(key)!.value);
      const name = timer.result === undefined ? effectOf(timer)?.name : undefined;
      if (this.#code && !key.startsWith(RESULT_PREFIX) && !hasHandler(this.#code, timer.name)) unhandled.add(key);
      else if (name === undefined) ready.add(key);
      else effects.set(name, (effects.get(name) ?? new Set<string>()).add(key));
    }
    if (this.#unsorted.size > 0) this.#unsorted.clear();
    return this.#queues;
  }
}
