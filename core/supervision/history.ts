import type { Clock, Timer } from '../base/clock.js';
import type { Logger } from '../base/logger.js';
import type { Store } from '../base/store.js';

const KEY = 'history';
const MAX_EVENTS = 500;
const EVENTS_PER_MESSAGE = 50;
/** A failover has many events, which share one write. */
const SAVE_MS = 200;

/** @internal */
export interface PastEvent {
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly text: string;
}

/** @internal */
export interface HistoryOptions<Event> {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly store: Store;
  /** It is equal on all nodes that have seen the event. */
  idOf(event: Event): string;
  workloadOf(event: Event): string | undefined;
  /** Multicasts a message for `delivered`. */
  send(message: string): void;
}

type Message<Event> = { readonly digest: number } | { readonly events: readonly Event[] };

/**
 * The past events of a manager. Each node stores those that it sees, and the members of a new ring exchange what they have missed.
 * No decision depends on it, so it needs neither quorum nor a working disk.
 *
 * @internal
 */
export class History<Event extends PastEvent> {
  private readonly byId = new Map<string, Event>();
  private readonly saving: Timer;
  /** By digest: the first member that has announced it on this ring. */
  private readonly senders = new Map<number, number>();
  private hasSent = false;

  constructor(private readonly options: HistoryOptions<Event>) {
    this.saving = options.clock.timer(() => this.save());
  }

  /** The oldest first. */
  get events(): Event[] {
    return [...this.byId.values()].sort((a, b) => a.timeMs - b.timeMs);
  }

  latest(matches: (event: Event) => boolean): Event | undefined {
    let latest: Event | undefined;
    for (const event of this.byId.values()) if (matches(event) && event.timeMs >= (latest?.timeMs ?? 0)) latest = event;
    return latest;
  }

  load(): void {
    try {
      const bytes = this.options.store.load(KEY);
      const events = bytes === undefined ? [] : (JSON.parse(new TextDecoder().decode(bytes)) as Event[]);
      if (!events.every(({ timeMs, text }) => Number.isFinite(timeMs) && typeof text === 'string'))
        throw new Error('it has an unknown format');
      for (const event of events) this.byId.set(this.options.idOf(event), event);
    } catch (error) {
      this.options.log.log(
        'warning',
        `Cannot read the history (${(error as Error).message}); the other nodes' copies apply`,
      );
    }
  }

  add(event: Event): void {
    const id = this.options.idOf(event);
    const known = this.byId.get(id);
    // Nodes may have dated or explained an event differently. All keep the version that says most.
    if (known !== undefined && (known.text.length - event.text.length || event.timeMs - known.timeMs) >= 0) return;
    this.byId.set(id, event);
    if (!this.saving.running) this.saving.start(SAVE_MS);
  }

  /** Call it after each synchronization in which all members know the exchange. */
  exchange(): void {
    this.senders.clear();
    this.hasSent = false;
    this.trim();
    const lines = [...this.byId].map(([id, { timeMs, text }]) => `${id} ${timeMs} ${text.length}`);
    this.send({ digest: digestOf(lines.sort().join()) });
  }

  delivered(json: string, sender: number): void {
    const message = JSON.parse(json) as Message<Event>;
    if ('events' in message) return message.events.forEach((event) => this.add(event));
    const { senders } = this;
    if (!senders.has(message.digest)) senders.set(message.digest, sender);
    if (this.hasSent || senders.size < 2 || ![...senders.values()].includes(this.options.nodeId)) return;
    this.hasSent = true;
    for (const { events } = this; events.length > 0;) this.send({ events: events.splice(0, EVENTS_PER_MESSAGE) });
  }

  /** Call it when the engine stops. */
  flush(): void {
    if (this.saving.running) this.save();
  }

  private send(message: Message<Event>): void {
    this.options.send(JSON.stringify(message));
  }

  private save(): void {
    this.saving.stop();
    this.trim();
    try {
      this.options.store.save(KEY, new TextEncoder().encode(JSON.stringify(this.events)));
    } catch (error) {
      this.options.log.log('warning', `Cannot store the history: ${(error as Error).message}`);
    }
  }

  /** The workloads with the most events lose their oldest, so that a crash loop does not displace the others. */
  private trim(): void {
    if (this.byId.size <= MAX_EVENTS) return;
    const { idOf, workloadOf } = this.options;
    const counts = new Map<string | undefined, number>();
    const ranked = this.events.reverse().map((event) => {
      const rank = counts.get(workloadOf(event)) ?? 0;
      counts.set(workloadOf(event), rank + 1);
      return { event, rank };
    });
    for (const { event } of ranked.sort((a, b) => a.rank - b.rank).slice(MAX_EVENTS)) this.byId.delete(idOf(event));
  }
}

/** FNV-1a. */
function digestOf(text: string): number {
  let digest = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) digest = Math.imul(digest ^ text.charCodeAt(at), 0x01000193);
  return digest;
}
