import type { Clock, Timer } from '../../../base/clock.js';
import type { RingId } from '../../../base/ring.js';
import type { KeyChange, QuorumState } from '../link/entries.js';
import type { Place } from '../../../replication/order-log/place.js';
import type { LinkTimes, ServerOrder } from '../server/messages.js';
import type { Icmap } from '../../../services/cmap/icmap.js';
import { ValueType } from '../../../services/cmap/protocol.js';
import { SERVICES_KEY } from './forwarded-services.js';

/** Prefixes of the keys that are copied to satellites. */
const COPIED = ['totem.', 'nodelist.', 'quorum.', 'runtime.members.', 'runtime.votequorum.'];
/** Never copied: the first is the ring's secret, and the others are specific to one node. */
const KEPT = new Set(['totem.key', 'nodelist.local_node_pos', 'runtime.votequorum.this_node_id']);
/** Maximum interval between two pulses. */
const PULSE_MS = 500;

export interface RingNewsOptions {
  readonly clock: Clock;
  readonly map: Icmap;
  readonly times: () => LinkTimes;
  readonly quorum: () => QuorumState;
  /** See `announcementOf`. */
  readonly services: () => string;
  readonly order: (order: ServerOrder) => void;
  /** The position up to which group entries were passed to the server, if any. */
  readonly place: () => Place | undefined;
}

/** Sends the ring's membership, quorum state, cmap keys and forwarded services to the satellite server. */
export class RingNews {
  private readonly pulse: Timer;
  private readonly keysTimer: Timer;
  private readonly changed = new Map<string, KeyChange>();
  private unfollow: (() => void)[] = [];
  private ring: { readonly ringId: RingId; readonly members: readonly number[] } | undefined;
  /** The ring is operational and synchronized, and no member is suspected. */
  private works = false;
  private dueAt = 0;
  private told = '';
  /** The link timeouts that the server has, as JSON. Undefined until it is ready. */
  private sentTimes: string | undefined;
  private sentServices: string | undefined;

  constructor(private readonly options: RingNewsOptions) {
    const { clock } = options;
    this.pulse = clock.timer(() => this.beat());
    this.keysTimer = clock.timer(() => {
      options.order({ kind: 'keys', news: [...this.changed.values()], isFull: false });
      this.changed.clear();
    });
  }

  start(): void {
    this.unfollow = COPIED.map((prefix) =>
      this.options.map.follow(prefix, ({ key, newValue, oldValue }) => {
        if (KEPT.has(key)) return;
        this.changed.set(key, newsOf(key, newValue ?? oldValue, newValue === undefined));
        if (!this.keysTimer.running) this.keysTimer.start(0);
      }),
    );
  }

  stop(): void {
    for (const unfollow of this.unfollow) unfollow();
    this.pulse.stop();
    this.keysTimer.stop();
  }

  /** Sends the full state to a server that has just started. */
  sendSnapshot(): void {
    const { map, order } = this.options;
    const keys = COPIED.flatMap((prefix) => [...map.keys(prefix)]).filter((key) => !KEPT.has(key));
    this.sentTimes = '';
    this.sendTimes();
    this.sentServices = this.options.services();
    const news = [...keys.map((key) => newsOf(key, map.get(key), false)), servicesKey(this.sentServices)];
    order({ kind: 'keys', news, isFull: true });
    this.told = '';
    this.sendStatus();
    this.beat();
  }

  /** The ring has failed or is synchronizing. No lease is renewed until synchronization completes. */
  interrupted(): void {
    this.works = false;
    this.beat();
  }

  /** Called when synchronization completes. */
  settled(ringId: RingId, members: readonly number[]): void {
    this.ring = { ringId, members };
    this.works = true;
    this.sendStatus();
    this.beat();
  }

  /** A loss of quorum is reported at once. A gain waits until synchronization completes. */
  quorumChanged(): void {
    this.beat();
    if (this.works || !this.options.quorum().quorate) this.sendStatus();
  }

  private sendStatus(): void {
    if (this.ring === undefined) return;
    const status = { ...this.ring, quorum: this.options.quorum() };
    const text = JSON.stringify(status);
    if (text === this.told) return;
    this.told = text;
    this.options.order({ kind: 'status', status });
  }

  /** A reload may change the timeouts at any time. The removal timeout follows at once, so the satellites' lease must follow too. */
  private sendTimes(): void {
    const times = this.options.times();
    const text = JSON.stringify(times);
    if (this.sentTimes === undefined || this.sentTimes === text) return;
    this.sentTimes = text;
    this.options.order({ kind: 'times', times });
  }

  /** Loading a service forms a new ring, and so is announced at once. Unloading is announced with the next pulse. */
  private sendServices(): void {
    if (this.sentServices === undefined) return;
    const services = this.options.services();
    if (services === this.sentServices) return;
    this.sentServices = services;
    this.options.order({ kind: 'keys', news: [servicesKey(services)], isFull: false });
  }

  private beat(): void {
    const { clock, order, times, quorum } = this.options;
    const now = clock.now();
    const everyMs = Math.min(PULSE_MS, times().tokenMs / 8);
    // After a stall the ring may have moved on without this node. Its own timers must detect that before leases are renewed.
    const wasLate = this.dueAt > 0 && now > this.dueAt + everyMs;
    this.dueAt = now + everyMs;
    this.pulse.start(everyMs);
    this.sendTimes();
    this.sendServices();
    const place = this.options.place();
    if (place !== undefined) order({ kind: 'passed', place });
    order({ kind: 'pulse', serves: !wasLate && this.works && quorum().quorate });
  }
}

function servicesKey(announcement: string): KeyChange {
  return { key: SERVICES_KEY, type: ValueType.STRING, value: new TextEncoder().encode(`${announcement}\0`) };
}

function newsOf(key: string, value: { type: number; bytes: Uint8Array } | undefined, gone: boolean): KeyChange {
  return { key, type: value?.type ?? 0, ...(!gone && value !== undefined && { value: value.bytes }) };
}
