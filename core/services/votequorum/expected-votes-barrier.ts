import { u32At, u32Bytes } from '../../base/bytes.js';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';
import type { Icmap } from '../cmap/icmap.js';
import { ValueType } from '../cmap/protocol.js';

/** Corosync's file: one u32 in the byte order of the host. */
const FILE = 'ev_tracking';

/** The highest expected votes ever seen, persisted across restarts. It has no effect without expected_votes_tracking. */
export class ExpectedVotesBarrier {
  /** 0 if nothing is tracked yet. */
  value = 0;

  constructor(
    private readonly tracking: boolean,
    private readonly store: Store,
    private readonly map: Icmap,
    private readonly logger: Logger,
  ) {
    if (!tracking) return;
    const bytes = store.load(FILE);
    if (bytes?.length === 4) this.value = u32At(bytes, 0);
    else if (bytes !== undefined)
      logger.log(
        'warning',
        `${FILE} in the state directory is damaged, so the configured expected votes apply: check them`,
      );
    this.keep();
  }

  raise(expectedVotes: number): void {
    if (!this.tracking || expectedVotes <= this.value) return;
    this.value = expectedVotes;
    this.keep();
  }

  lower(expectedVotes: number): boolean {
    if (expectedVotes >= this.value) return false;
    this.value = expectedVotes;
    this.keep();
    return true;
  }

  /** Raises `expectedVotes` to the barrier, if tracking is on. */
  atLeast(expectedVotes: number): number {
    return this.tracking ? Math.max(expectedVotes, this.value) : expectedVotes;
  }

  private keep(): void {
    this.map.setNumber('runtime.votequorum.ev_tracking_barrier', ValueType.U32, this.value);
    try {
      this.store.save(FILE, u32Bytes(this.value));
    } catch (thrown) {
      const advice = 'after a restart this node may expect too few votes; make the state directory writable';
      this.logger.log('warning', `the expected votes could not be saved (${messageOf(thrown)}): ${advice}`);
    }
  }
}
