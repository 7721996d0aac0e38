import type { SessionClient } from '../../../client/session/session-client.js';
import { DefinedOperations, decodeOptional } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import { callOf } from '../protocol/timer-call.js';
import { invalid } from '../protocol/values.js';
import { WAIT_OPTIONS, checkOptions, type WaitOptions } from './options.js';

export interface FailedTimer {
  readonly key: string;
  readonly handler: string;
  readonly args: unknown[];
  /** The `id` of an effect. */
  readonly effectId?: string;
  readonly attempts: number;
  /** That of the last attempt. */
  readonly error: string;
}

/** The timers of a defined service that were set aside; see `Cluster.failedTimers`. */
export class FailedTimers {
  readonly #link: SessionClient;

  /** @internal */
  constructor(link: SessionClient) {
    this.#link = link;
  }

  /** In the order of their keys. */
  async list(options: WaitOptions = {}): Promise<FailedTimer[]> {
    checkOptions('failedTimers.list', options, WAIT_OPTIONS);
    for (const found: FailedTimer[] = []; ;) {
      const { timers } = await this.#link.call(
        DefinedOperations.failedTimers,
        { after: found.at(-1)?.key ?? '' },
        options,
      );
      if (timers.length === 0) return found;
      for (const { key, value } of timers) {
        const timer = Invocation.view(value);
        const { attempts = 0, error = '' } = timer;
        found.push({ key, ...callOf(timer), attempts, error });
      }
    }
  }

  /** Runs them now, with a new count of attempts. Resolves to the number of those that had failed. */
  retry(keys: readonly string[] | 'all', options: WaitOptions = {}): Promise<number> {
    return this.#repair('retry', keys, options);
  }

  /** Removes them. Resolves to the number of those that had failed. */
  drop(keys: readonly string[] | 'all', options: WaitOptions = {}): Promise<number> {
    return this.#repair('drop', keys, options);
  }

  async #repair(action: 'retry' | 'drop', keys: readonly string[] | 'all', options: WaitOptions): Promise<number> {
    checkOptions(`failedTimers.${action}`, options, WAIT_OPTIONS);
    const chosen = keys === 'all' ? (await this.list(options)).map(({ key }) => key) : keys;
    if (!Array.isArray(chosen) || chosen.some((key) => typeof key !== 'string'))
      throw invalid(`failedTimers.${action} takes an array of keys, or 'all'`);
    const replies = await Promise.all(
      chosen.map((key) => this.#link.call(DefinedOperations.repairTimer, { key, drops: action === 'drop' }, options)),
    );
    return replies.filter(decodeOptional).length;
  }
}
