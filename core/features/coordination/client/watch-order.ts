import type { Timer } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import type { MessageGate, OutputKind } from '../../../client/session/ordered-output.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import type { OutputEntry } from '../../../client/protocol/sessions.proto.js';
import { DefinedOperations } from '../protocol/defined.js';
import type { WatchProgress } from '../protocol/defined.proto.js';
import { MAX_UNREAD_BYTES, TopicNotices, Topics } from '../protocol/topics.js';
import type { Progress } from '../protocol/topics.proto.js';

/** Precedes all positions. */
export const NO_POSITION = -1;
/** The longest time for which a slow watch holds a message. The manual promises 50 ms, which leaves room for a late timer. */
export const MAX_HOLD_MS = 40;
/** A watch skips to its latest result once a message has waited this long, so that the rest of the time suffices for that read. */
const SKIP_MS = 15;
/** The memory of a waiting message besides its body. */
const MESSAGE_BYTES = 128;
const QUESTION = { timeoutMs: Infinity, perConnection: true, background: true, isUnordered: true };

/** The progress of one watch. Its positions are revisions of the map, or indexes in the log of a defined service. */
export interface Cursor {
  /** Undefined for the map. */
  readonly service: string | undefined;
  readonly link: SessionClient;
  /** The program has all that the watch will yield up to this position. */
  through: number;
  /** The program is waiting for the watch's next value. */
  isAwaited: boolean;
  /** Its next values may take long: it runs a service's read, or fetches the map's entries or past changes in pages. */
  maybeSlow: boolean;
  /** While a poll is unanswered: the number of questions for the progress that were sent before it. */
  polledAfter: number | undefined;
}

/** A defined service that the client watches. */
interface Watched {
  /** The position of the last message for which the node was asked about the idle watches. */
  askedFor: number;
  isAsking: boolean;
}

function positionIn(progress: Progress | undefined, service: string | undefined): number {
  if (progress === undefined) return NO_POSITION;
  if (service === undefined) return progress.isBehind ? Infinity : progress.revision;
  return progress.logs.find((log) => log.service === service)?.index ?? NO_POSITION;
}

/**
 * Gives a program the values of its watches and the messages of its topics in one order. The node says at which position each message
 * belongs. A message waits until every watch has got `through` that position, and a value waits for the earlier messages.
 *
 * No message waits for a slow watch beyond `MAX_HOLD_MS` after its arrival. An idle watch advances without a read: the node answers a
 * question for the progress after all earlier polls that have changes.
 */
export class WatchOrder implements MessageGate {
  /** The node has confirmed a subscription. Until then no value has a message to wait for. */
  hasSubscribed = false;
  /** The map's revision at the last message that the program has got. */
  announcedRevision = 0;
  /** Called when the waiting messages exceed the limit for unread ones. */
  overflow: (() => void) | undefined;
  private readonly cursors = new Set<Cursor>();
  private latest: Progress | undefined;
  /** The position of each waiting message. */
  private readonly messages = new Fifo<Progress | undefined>();
  /** The time at which each has arrived, or 0 without a watch. */
  private readonly arrivals = new Fifo<number>();
  private deadline: Timer | undefined;
  private bytes = 0;
  /** The positions whose revision the node has yet to report. */
  private readonly incomplete = new Fifo<Progress>();
  /** A message at this position has passed, so its further messages need no check. */
  private admitted: Progress | undefined;
  private readonly values = new Map<Cursor, () => void>();
  private readonly services = new Map<string, Watched>();
  private questions = 0;
  private readonly unanswered = new Set<() => void>();

  private constructor(private readonly link: SessionClient) {
    link.onNotice(TopicNotices.progress, (progress) => {
      this.latest = progress;
      if (progress.isBehind) this.incomplete.push(progress);
    });
    link.onNotice(TopicNotices.caughtUp, ({ revision }) => {
      Object.assign(this.incomplete.shift()!, { revision, isBehind: false });
    });
    link.on('disconnected', () => {
      this.latest = undefined;
      this.incomplete.clear();
    });
    link.on('unavailable', () => this.unanswered.forEach((giveUp) => giveUp()));
    link.onStalled(() => link.output.review());
    link.on('available', () => this.pollsRepeated(undefined));
    link.on('connected', () => void (this.services.size > 0 && this.ask()));
    link.on('closed', () => link.output.review());
  }

  static of(link: SessionClient): WatchOrder {
    return (link.output.gate ??= new WatchOrder(link)) as WatchOrder;
  }

  get holdsEvents(): boolean {
    return this.values.size > 0;
  }

  /** A watch of a defined service names the service and its client. */
  open(service?: string, link = this.link): Cursor {
    const cursor = { service, link, through: NO_POSITION, isAwaited: true, maybeSlow: true, polledAfter: undefined };
    this.cursors.add(cursor);
    this.admitted = undefined;
    if (service === undefined || this.services.has(service)) return cursor;
    this.services.set(service, { askedFor: NO_POSITION, isAsking: false });
    link.onStalled(() => this.link.output.review());
    link.on('available', () => this.pollsRepeated(service));
    void this.ask();
    return cursor;
  }

  close(cursor: Cursor): void {
    this.cursors.delete(cursor);
    this.link.output.review();
  }

  /** The watch has a value. It awaits the result, if there is one, then yields the value, and then calls `awaited`. */
  turnOf(cursor: Cursor, position: number): Promise<void> | undefined {
    const { output } = this.link;
    cursor.through = position - 1;
    let turn;
    if (output.unsettled === 'message' || this.followsMessage(cursor))
      turn = new Promise<void>((resolve) => this.values.set(cursor, resolve));
    else {
      cursor.isAwaited = false;
      output.unsettled = 'result';
    }
    output.review();
    return turn;
  }

  awaited(cursor: Cursor): void {
    cursor.isAwaited = true;
    this.admitted = undefined;
  }

  /** The watch has yielded all up to `position`. */
  reached(cursor: Cursor, position: number): void {
    cursor.through = Math.max(cursor.through, position);
    this.link.output.review();
  }

  /** The watch sends its next poll now. It resets `polledAfter` as soon as the answer arrives. */
  polling(cursor: Cursor): void {
    cursor.polledAfter = this.questions;
    if (cursor.service !== undefined) this.services.get(cursor.service)!.askedFor = NO_POSITION;
    this.link.output.review();
  }

  /** Whether the waiting messages leave a watch the time to fetch a result that has been replaced. */
  get hasTime(): boolean {
    return this.waitedMs < SKIP_MS;
  }

  /** A read that begins now sees at least this position. */
  lowerBound({ service }: Cursor): number {
    // The index falls while a restarted service replays its log.
    return Math.max(positionIn(this.latest, service), positionIn(this.messages.at(0), service));
  }

  /** A read that has returned saw at most this position. It used another connection, so earlier messages may still be on their way. */
  async upperBound(cursor: Cursor): Promise<number> {
    if (this.hasSubscribed && this.link.isAvailable) await this.ask();
    return this.lowerBound(cursor);
  }

  /** The position of the first message that waits for this watch, or Infinity. */
  nextMessage({ service, through }: Cursor): number {
    for (let at = 0; at < this.messages.length; at++) {
      const position = positionIn(this.messages.at(at), service);
      if (position > through) return position;
    }
    return Infinity;
  }

  kindOfNotice(id: number): OutputKind {
    if (id === TopicNotices.message.id) return 'message';
    return id === TopicNotices.progress.id || id === TopicNotices.caughtUp.id ? 'unordered' : 'result';
  }

  arrived({ body }: OutputEntry): void {
    this.messages.push(this.latest);
    this.arrivals.push(this.cursors.size > 0 ? this.link.clock.now() : 0);
    this.bytes += MESSAGE_BYTES + body.length;
  }

  admits(): boolean {
    const progress = this.messages.at(0);
    // Topics need no quorum, so they do not wait for a watch that does.
    if (progress === undefined || progress === this.admitted || !this.link.makesProgress || this.link.isClosed)
      return true;
    const leftMs = this.cursors.size > 0 ? MAX_HOLD_MS - this.waitedMs : 0;
    let isAdmitted = true;
    for (const cursor of this.cursors) {
      const position = positionIn(progress, cursor.service);
      if (!cursor.isAwaited || !cursor.link.makesProgress || cursor.through >= position) continue;
      if (cursor.maybeSlow && leftMs <= 0) continue;
      isAdmitted = false;
      if (cursor.polledAfter === undefined) continue;
      if (cursor.service !== undefined) this.askService(cursor.service, cursor.link, position);
      else if (this.unanswered.size === 0) void this.ask();
    }
    if (isAdmitted) this.admitted = progress;
    else if (this.bytes > MAX_UNREAD_BYTES) this.overflow?.();
    if (!isAdmitted && leftMs > 0)
      (this.deadline ??= this.link.clock.timer(() => this.link.output.review())).start(Math.ceil(leftMs));
    else this.deadline?.stop();
    return isAdmitted;
  }

  passed({ body }: OutputEntry): void {
    this.announcedRevision = this.messages.shift()?.revision ?? this.announcedRevision;
    this.arrivals.shift();
    this.bytes -= MESSAGE_BYTES + body.length;
  }

  releaseEvents(): boolean {
    const { size } = this.values;
    for (const [cursor, release] of this.values) {
      if (this.followsMessage(cursor)) continue;
      this.values.delete(cursor);
      cursor.isAwaited = false;
      release();
    }
    return this.values.size < size;
  }

  /** The client sends its polls again, so the earlier questions no longer follow them. */
  private pollsRepeated(service: string | undefined): void {
    for (const cursor of this.cursors)
      if (cursor.service === service && cursor.polledAfter !== undefined) this.polling(cursor);
  }

  /** Of the oldest message. */
  private get waitedMs(): number {
    return this.link.clock.now() - (this.arrivals.at(0) ?? Infinity);
  }

  private followsMessage({ service, through }: Cursor): boolean {
    return this.messages.length > 0 && positionIn(this.messages.at(0), service) <= through;
  }

  /** The node first answers all earlier polls that have changes, so the others have missed nothing. */
  private advanceIdle(service: string | undefined, question: number, position: number): void {
    for (const cursor of this.cursors)
      if (cursor.service === service && (cursor.polledAfter ?? question) < question) cursor.through = position;
  }

  private askService(service: string, link: SessionClient, position: number): void {
    const watched = this.services.get(service)!;
    if (watched.isAsking || watched.askedFor >= position) return;
    watched.isAsking = true;
    watched.askedFor = position;
    const number = ++this.questions;
    const arrived = ({ index }: WatchProgress): void => this.advanceIdle(service, number, index);
    const done = (): void => {
      watched.isAsking = false;
      this.link.output.review();
    };
    // A node of release 0.7.0 refuses the call, so there the message waits for its deadline.
    link.call(DefinedOperations.progress, {}, { ...QUESTION, arrived }).then(done, done);
  }

  private ask(): Promise<void> {
    const { link } = this;
    const number = ++this.questions;
    const arrived = (progress: Progress): void => {
      this.latest = progress;
      this.advanceIdle(undefined, number, progress.revision);
    };
    return new Promise((resolve) => {
      const done = (): void => {
        this.unanswered.delete(done);
        link.output.review();
        resolve();
      };
      this.unanswered.add(done);
      // The call fails only with its connection, and then no message waits.
      link.call(Topics.progress, { services: [...this.services.keys()] }, { ...QUESTION, arrived }).then(done, done);
    });
  }
}
