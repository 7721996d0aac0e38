import type { Timer } from '../../base/clock.js';
import { Fifo } from '../../base/fifo.js';
import type { OutputEntry } from '../protocol/sessions.proto.js';
import type { SessionBindings } from './bindings.js';

/**
 * - `message`: another client's message. `result`: anything else that tells the program about the others.
 * - `neutral`: it tells nothing about them. `loss`: it reports the loss of the service or the session, so nothing may delay it.
 * - `unordered`: it is handled on arrival.
 */
export type OutputKind = 'message' | 'result' | 'neutral' | 'loss' | 'unordered';

export interface OutputReader {
  kindOf(entry: OutputEntry): OutputKind;
  take(entry: OutputEntry): void;
  /** No further entry can be taken now. */
  taken(): void;
}

/** Merges the messages with events that the client fetches for the program. */
export interface MessageGate {
  kindOfNotice(id: number): OutputKind;
  arrived(message: OutputEntry): void;
  /** Whether the program has all events that precede the oldest message. */
  admits(): boolean;
  passed(message: OutputEntry): void;
  /** Whether events wait for earlier messages. */
  readonly holdsEvents: boolean;
  /** The program has the messages so far. Returns true if it is given events that have waited for them. */
  releaseEvents(): boolean;
}

/**
 * Passes the node's output to the program in its order. Messages and results reach the program through chains of promises that differ
 * in length, so one kind is handed over only when the promises of the other have run.
 */
export class OrderedOutput {
  gate: MessageGate | undefined;
  /** The kind whose promises may not have run yet. */
  unsettled: 'message' | 'result' | undefined;
  private readonly entries = new Fifo<OutputEntry>();
  private readonly kinds = new Fifo<OutputKind>();
  private losses = 0;
  private isPaused = false;
  private timer: Timer | undefined;

  constructor(
    private readonly bindings: SessionBindings,
    private readonly reader: OutputReader,
  ) {}

  add(entries: readonly OutputEntry[]): void {
    for (const entry of entries) {
      const kind = this.reader.kindOf(entry);
      if (kind === 'unordered') {
        this.proceed();
        // The renewal of a lease must not pass the report that has ended it.
        this.reportLosses();
        this.reader.take(entry);
        continue;
      }
      if (kind === 'message') this.gate!.arrived(entry);
      if (kind === 'loss') this.losses++;
      this.entries.push(entry);
      this.kinds.push(kind);
    }
    this.proceed();
    this.reader.taken();
  }

  /** Hands everything over now. */
  finish(): void {
    while (this.entries.length > 0) this.takeNext();
    if (this.gate?.holdsEvents) this.pause();
  }

  /** Hands a waiting report of a loss over now, with all that precedes it. */
  reportLosses(): void {
    if (this.losses > 0) this.finish();
  }

  /** Asks the gate again when the pending promises have run. */
  review(): void {
    if (this.entries.length > 0 || this.gate?.holdsEvents) this.pause();
  }

  private proceed(): void {
    if (this.isPaused) return;
    for (let kind; (kind = this.kinds.at(0)) !== undefined; this.takeNext()) {
      if (kind === 'neutral') continue;
      const shown = kind === 'message' ? kind : 'result';
      if ((this.unsettled ?? shown) !== shown) return this.pause();
      if (kind === 'message' && this.losses === 0 && !this.gate!.admits()) break;
      this.unsettled = shown;
    }
    if (this.unsettled === 'message' && this.gate!.holdsEvents) this.pause();
  }

  private takeNext(): void {
    const entry = this.entries.shift()!;
    const kind = this.kinds.shift();
    if (kind === 'message') this.gate!.passed(entry);
    if (kind === 'loss') this.losses--;
    this.reader.take(entry);
  }

  private pause(): void {
    const { afterMicrotasks, clock } = this.bindings;
    if (this.isPaused) return;
    this.isPaused = true;
    if (afterMicrotasks === undefined) (this.timer ??= clock.timer(this.resume)).start(0);
    else void Promise.resolve().then(() => afterMicrotasks(this.resume));
  }

  private readonly resume = (): void => {
    this.isPaused = false;
    this.unsettled = this.gate?.releaseEvents() ? 'result' : undefined;
    this.proceed();
    this.reader.taken();
  };
}
