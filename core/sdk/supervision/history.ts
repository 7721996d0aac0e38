import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';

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
  /** The logical time of the earlier event from which the text was derived. */
  readonly causeMs?: number | undefined;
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
  /** Orders concurrent events of one millisecond. By default, they are in the order in which this node has learned of them. */
  breakTie?(a: Event, b: Event): number;
  /** Multicasts a message for `delivered`. */
  send(message: string): void;
}

type Stamped<Event> = Event & { readonly logicalMs?: number };
type Message<Event> = { readonly digest: number } | { readonly events: readonly Stamped<Event>[] };

/**
 * The past events of a manager. Each node stores those that it sees, and the members of a new ring exchange what they have missed.
 * After an exchange, all members have the same version of each event, including those that they recorded during it.
 * No decision depends on it, so it needs neither quorum nor a working disk.
 *
 * The nodes' clocks may differ, so a hybrid logical clock orders the events: each follows all that its witnesses knew.
 * The logical time is never displayed, because one clock in the future advances it for good.
 *
 * @internal
 */
export class History<Event extends PastEvent> {
  private readonly byId = new Map<string, Event>();
  private readonly logicalTimes = new WeakMap<Event, number>();
  private logicalMs = 0;
  private readonly saving: Timer;
  /** By digest: the first member that has announced it on this ring. */
  private readonly senders = new Map<number, number>();
  private hasSent = false;
  /** The ids of the events that this node has recorded since its digest, and not sent. */
  private readonly unsent = new Set<string>();

  constructor(private readonly options: HistoryOptions<Event>) {
    this.saving = options.clock.timer(() => this.save());
  }

  /** The oldest first. */
  get events(): Event[] {
    return [...this.byId.values()].sort((a, b) => this.compare(a, b));
  }

  latest(matches: (event: Event) => boolean): Event | undefined {
    let latest: Event | undefined;
    for (const event of this.byId.values())
      if (matches(event) && (latest === undefined || this.compare(event, latest) >= 0)) latest = event;
    return latest;
  }

  logicalTimeOf(event: Event): number {
    return this.logicalTimes.get(event)!;
  }

  load(): void {
    try {
      const bytes = this.options.store.load(KEY);
      const events = bytes === undefined ? [] : (JSON.parse(new TextDecoder().decode(bytes)) as Stamped<Event>[]);
      if (
        !events.every(
          ({ timeMs, logicalMs = 0, text }) => [timeMs, logicalMs].every(Number.isFinite) && typeof text === 'string',
        )
      )
        throw new Error('it has an unknown format');
      for (const event of events) this.merge(event);
    } catch (error) {
      this.options.log.log(
        'warning',
        `Cannot read the history (${(error as Error).message}); the other nodes' copies apply`,
      );
    }
  }

  /** Only a time that is equal on all members, such as that of a message, may advance the logical clock. */
  add(event: Event, isTimeAgreed = true): void {
    this.unsent.add(this.options.idOf(event));
    this.record({ ...event, logicalMs: Math.max(this.logicalMs + 1, isTimeAgreed ? event.timeMs : 0) });
  }

  /** Call it after each synchronization in which all members know the exchange. */
  exchange(): void {
    this.senders.clear();
    this.unsent.clear();
    this.hasSent = false;
    this.trim();
    const lines = [...this.byId].map(([id, one]) =>
      [id, this.logicalTimeOf(one), one.timeMs, one.causeMs, one.text].join(' '),
    );
    this.send({ digest: digestOf(lines.sort().join()) });
  }

  delivered(json: string, sender: number): void {
    const message = JSON.parse(json) as Message<Event>;
    if ('events' in message) {
      for (const event of message.events) this.record(event);
      // The histories differed until now, so the members may have explained their latest events differently.
      return this.sendEvents([...this.unsent].map((id) => this.byId.get(id)!));
    }
    const { senders } = this;
    if (!senders.has(message.digest)) senders.set(message.digest, sender);
    if (this.hasSent || senders.size < 2 || ![...senders.values()].includes(this.options.nodeId)) return;
    this.hasSent = true;
    this.sendEvents(this.events);
  }

  /** Call it when the engine stops. */
  flush(): void {
    if (this.saving.running) this.save();
  }

  private compare(a: Event, b: Event): number {
    return this.logicalTimeOf(a) - this.logicalTimeOf(b) || a.timeMs - b.timeMs || (this.options.breakTie?.(a, b) ?? 0);
  }

  private record(event: Stamped<Event>): void {
    if (this.merge(event) && !this.saving.running) this.saving.start(SAVE_MS);
  }

  /** Returns whether the history has changed. */
  private merge(stamped: Stamped<Event>): boolean {
    const { logicalMs = stamped.timeMs, ...fields } = stamped;
    const event = fields as Event;
    const id = this.options.idOf(event);
    const known = this.byId.get(id);
    const knownMs = known === undefined ? -Infinity : this.logicalTimeOf(known);
    const kept = known === undefined || supersedes(event, known) ? event : known;
    this.byId.set(id, kept);
    this.logicalTimes.set(kept, Math.max(knownMs, logicalMs));
    this.logicalMs = Math.max(this.logicalMs, logicalMs);
    return kept !== known || logicalMs > knownMs;
  }

  private stamped(events: readonly Event[]): Stamped<Event>[] {
    return events.map((event) => ({ ...event, logicalMs: this.logicalTimeOf(event) }));
  }

  private sendEvents(events: Event[]): void {
    this.unsent.clear();
    while (events.length > 0) this.send({ events: this.stamped(events.splice(0, EVENTS_PER_MESSAGE)) });
  }

  private send(message: Message<Event>): void {
    this.options.send(JSON.stringify(message));
  }

  private save(): void {
    this.saving.stop();
    this.trim();
    try {
      this.options.store.save(KEY, new TextEncoder().encode(JSON.stringify(this.stamped(this.events))));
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
    for (const { event } of ranked.sort((a, b) => a.rank - b.rank).slice(MAX_EVENTS)) {
      this.byId.delete(idOf(event));
      this.unsent.delete(idOf(event));
    }
  }
}

/** A total order of one event's versions: the most recent cause wins, then the longest text, then the earliest time. */
function supersedes(a: PastEvent, b: PastEvent): boolean {
  const order = (a.causeMs ?? 0) - (b.causeMs ?? 0) || a.text.length - b.text.length || b.timeMs - a.timeMs;
  return order === 0 ? a.text > b.text : order > 0;
}

/** FNV-1a. */
function digestOf(text: string): number {
  let digest = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) digest = Math.imul(digest ^ text.charCodeAt(at), 0x01000193);
  return digest;
}
