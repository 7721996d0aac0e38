import { NEXT_MEMBERS } from '../protocol/members.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { WAIT_OPTIONS, checkOptions, type WaitOptions } from './options.js';
import { untilStopped } from './until-stopped.js';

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

  /** The nodes on the ring now. */
  async get(options?: WaitOptions): Promise<Member[]> {
    checkOptions('members.get', options, WAIT_OPTIONS);
    return (await this.#link.call(NEXT_MEMBERS, { members: [] }, options)).members;
  }

  /** Yields the present members, and then each change. A slow reader gets the latest. It ends when the signal aborts or the client is closed. */
  watch(options?: Pick<WaitOptions, 'signal'>): AsyncIterableIterator<Member[]> & AsyncDisposable {
    checkOptions('members.watch', options, { signal: 'signal' });
    const link = this.#link;
    return untilStopped(link, options?.signal, async function* (signal) {
      for (let members: Member[] = []; ;) {
        ({ members } = await link.call(NEXT_MEMBERS, { members }, { signal, timeoutMs: Infinity }));
        yield members.map((member) => ({ ...member }));
      }
    });
  }
}
