import type { Clock, Timer } from '../../base/clock.js';
import type { RingId } from '../../base/ring.js';
import type { KeyNews, QuorumWord } from '../../satellites/link/entries.js';
import type { Place } from '../../relay/place.js';
import type { LinkTimes, ServerOrder } from '../../satellites/server/messages.js';
import { TrackEvent } from '../../protocol/cmap.js';
import type { Icmap } from '../cmap/icmap.js';
import type { Tracker } from '../cmap/key-trackers.js';

/** Keys that satellites have a copy of. */
const COPIED = ['totem.', 'nodelist.', 'quorum.', 'runtime.members.', 'runtime.votequorum.'];
/** The first is the ring's secret, the others are about one node alone. */
const KEPT = new Set(['totem.key', 'nodelist.local_node_pos', 'runtime.votequorum.this_node_id']);
/** Longest time between two words that the ring works. */
const PULSE_MS = 500;

export interface RingNewsOptions {
  readonly clock: Clock;
  readonly map: Icmap;
  readonly times: () => LinkTimes;
  /** What the quorum provider says now. */
  readonly quorum: () => QuorumWord;
  readonly order: (order: ServerOrder) => void;
  /** Up to where satellites were told of their groups; undefined: nothing yet. */
  readonly place: () => Place | undefined;
}

/** Tells the server of satellites what they want to know of the ring. */
export class RingNews {
  private readonly pulse: Timer;
  private readonly tellKeys: Timer;
  private readonly changed = new Map<string, KeyNews>();
  private trackers: Tracker[] = [];
  private ring: { readonly ringId: RingId; readonly members: readonly number[] } | undefined;
  /** The ring runs, its services agree, and all its members are heard. */
  private works = false;
  private dueAt = 0;
  private told = '';

  constructor(private readonly options: RingNewsOptions) {
    const { clock } = options;
    this.pulse = clock.timer(() => this.beat());
    this.tellKeys = clock.timer(() => {
      options.order({ kind: 'keys', news: [...this.changed.values()], anew: false });
      this.changed.clear();
    });
  }

  start(): void {
    const { ADD, DELETE, MODIFY, PREFIX } = TrackEvent;
    const { map } = this.options;
    this.trackers = COPIED.map((prefix) =>
      map.track(prefix, ADD | DELETE | MODIFY | PREFIX, ({ key, newValue, oldValue }) => {
        if (KEPT.has(key)) return;
        this.changed.set(key, newsOf(key, newValue ?? oldValue, newValue === undefined));
        if (!this.tellKeys.running) this.tellKeys.start(0);
      }),
    );
  }

  stop(): void {
    for (const tracker of this.trackers) this.options.map.untrack(tracker);
    this.pulse.stop();
    this.tellKeys.stop();
  }

  /** The server has begun and knows nothing. */
  tellAll(): void {
    const { map, order, times } = this.options;
    const keys = COPIED.flatMap((prefix) => [...map.keys(prefix)]).filter((key) => !KEPT.has(key));
    order({ kind: 'times', times: times() });
    order({ kind: 'keys', news: keys.map((key) => newsOf(key, map.get(key), false)), anew: true });
    this.told = '';
    this.tellPicture();
    this.beat();
  }

  /** Other times hold. */
  timesChanged(): void {
    this.options.order({ kind: 'times', times: this.options.times() });
  }

  /** The ring is left, or its services synchronize: nothing is promised until they agree again. */
  interrupted(): void {
    this.works = false;
    this.beat();
  }

  /** The services agree on this ring. */
  settled(ringId: RingId, members: readonly number[]): void {
    this.ring = { ringId, members };
    this.works = true;
    this.tellPicture();
    this.beat();
  }

  /** The provider has said something. Winning waits until the services agree; losing does not. */
  quorumChanged(): void {
    this.beat();
    if (this.works || !this.options.quorum().quorate) this.tellPicture();
  }

  private tellPicture(): void {
    if (this.ring === undefined) return;
    const picture = { ...this.ring, quorum: this.options.quorum() };
    const text = JSON.stringify(picture);
    if (text === this.told) return;
    this.told = text;
    this.options.order({ kind: 'picture', picture });
  }

  private beat(): void {
    const { clock, order, times, quorum } = this.options;
    const now = clock.now();
    const everyMs = Math.min(PULSE_MS, times().tokenMs / 8);
    // This process stood still, and the ring may have gone on without it: its own timers have to see to that first.
    const wasLate = this.dueAt > 0 && now > this.dueAt + everyMs;
    this.dueAt = now + everyMs;
    this.pulse.start(everyMs);
    const place = this.options.place();
    if (place !== undefined) order({ kind: 'passed', place });
    order({ kind: 'pulse', serves: !wasLate && this.works && quorum().quorate });
  }
}

function newsOf(key: string, value: { type: number; bytes: Uint8Array } | undefined, gone: boolean): KeyNews {
  return { key, type: value?.type ?? 0, ...(!gone && value !== undefined && { value: value.bytes }) };
}
