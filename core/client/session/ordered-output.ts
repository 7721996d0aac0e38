import type { Timer } from '../../base/clock.js';
import { Fifo } from '../../base/fifo.js';
import type { OutputEntry } from '../../protocol/sessions.proto.js';
import type { SessionBindings } from './bindings.js';

export interface OutputReader {
  /** Undefined for an entry that tells the program nothing about the others. */
  isMessage(entry: OutputEntry): boolean | undefined;
  take(entry: OutputEntry): void;
  /** No entry is left. */
  taken(): void;
}

/**
 * Passes the node's output to the program in its order. Messages and results reach the program through chains of promises that differ
 * in length, so one kind is handed over only when the promises of the other have run.
 */
export class OrderedOutput {
  private readonly entries = new Fifo<OutputEntry>();
  private wasMessage = false;
  private isPaused = false;
  private timer: Timer | undefined;

  constructor(
    private readonly bindings: SessionBindings,
    private readonly reader: OutputReader,
  ) {}

  add(entries: readonly OutputEntry[]): void {
    for (const entry of entries) this.entries.push(entry);
    if (!this.isPaused) this.proceed();
  }

  /** Hands everything over now. */
  finish(): void {
    for (let entry; (entry = this.entries.shift()) !== undefined;) this.reader.take(entry);
  }

  private readonly proceed = (): void => {
    this.isPaused = false;
    for (let entry; (entry = this.entries.at(0)) !== undefined;) {
      if (this.reader.isMessage(entry) === !this.wasMessage) return this.pause();
      this.entries.shift();
      this.reader.take(entry);
    }
    this.reader.taken();
  };

  private pause(): void {
    const { afterMicrotasks, clock } = this.bindings;
    this.wasMessage = !this.wasMessage;
    this.isPaused = true;
    if (afterMicrotasks === undefined) (this.timer ??= clock.timer(this.proceed)).start(0);
    else void Promise.resolve().then(() => afterMicrotasks(this.proceed));
  }
}
