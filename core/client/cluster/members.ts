import { NEXT_MEMBERS } from '../../protocol/coordination/members.js';
import type { SessionClient } from '../session/session-client.js';
import { WAIT_OPTIONS, checkOptions } from './options.js';
import type { WaitOptions } from './options.js';

/** A node of the ring. */
export interface Member {
  readonly nodeId: number;
  /** Its name in the configuration, or else its address. */
  readonly name: string;
  readonly address: string;
}

/** The nodes on the same ring as the client's node, by ascending id. They are known with or without quorum. */
export class Members {
  readonly #link: SessionClient;

  /** @internal */
  constructor(link: SessionClient) {
    this.#link = link;
  }

  async get(options?: WaitOptions): Promise<Member[]> {
    checkOptions('members.get', options, WAIT_OPTIONS);
    return (await this.#link.call(NEXT_MEMBERS, { members: [] }, options)).members;
  }

  /** Yields the present members, and then each change. A slow reader gets the latest. It ends when the signal aborts or the client is closed. */
  watch(options?: Pick<WaitOptions, 'signal'>): AsyncIterableIterator<Member[]> & AsyncDisposable {
    checkOptions('members.watch', options, { signal: 'signal' });
    const link = this.#link;
    const left = new AbortController();
    const { signal } = left;
    if (options?.signal?.aborted) left.abort();
    else options?.signal?.addEventListener('abort', () => left.abort(), { signal });
    const changes = (async function* () {
      try {
        for (let members: Member[] = []; ;) {
          ({ members } = await link.call(NEXT_MEMBERS, { members }, { signal, timeoutMs: Infinity }));
          yield members.map((member) => ({ ...member }));
        }
      } catch (thrown) {
        if (!link.isClosed && !signal.aborted) throw thrown;
      } finally {
        left.abort();
      }
    })();
    // A generator's own `return` would wait for the next change.
    const end = (): Promise<IteratorResult<Member[]>> => {
      left.abort();
      return changes.return();
    };
    return {
      next: () => changes.next(),
      return: end,
      [Symbol.asyncDispose]: async () => void (await end()),
      [Symbol.asyncIterator]() {
        return this;
      },
    };
  }
}
