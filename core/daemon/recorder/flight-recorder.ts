import type { Clock, Timer } from '../../base/clock.js';
import type { LogRecord } from '../../client/protocol/overview.js';
import type { FrameMemory } from '../../totem/net/frame-memory.js';
import type { FrameBatch } from '../../totem/net/transport.js';
import { BlockFile, type WriteBlocks } from './block-file.js';
import { OUTPUTS, Tag, toJson, type Mark, type RecordingHeader, type StopReason } from './format.js';
import { OutputDigest } from './output-digest.js';

/** Maximum number of inputs, and of microseconds, between two output digests. */
const DIGEST_INPUTS = 64;
const DIGEST_US = 1_000_000;

/** The log lines of one mark. Even the longest ones fit into the smallest file. */
const MARK_LINES = 32;

/** Maximum size of an encoded number. */
const NUMBER_BYTES = 9;

const encoder = new TextEncoder();

export interface FlightRecorderOptions {
  /** An existing file is renamed to FILE.1. */
  readonly file: string;
  /** Maximum file size in bytes. */
  readonly limit: number;
  /** The node's real clock. */
  readonly clock: Clock;
  /** The node's real frame memory. */
  readonly frames: FrameMemory;
  readonly header: Pick<RecordingHeader, 'version' | 'startedMs' | 'options' | 'outside' | 'composition'>;
  /** At most `limit` of the lines that the log still has, from behind the one with this number. */
  readonly lines?: (after: number, limit: number) => readonly LogRecord[];
  /** Called with a log line if the recording stops before the node does. */
  readonly stopped: (text: string) => void;
  /** The default is `fs.writev`. */
  readonly writeBlocks?: WriteBlocks;
}

export interface FlightRecorderStatus {
  readonly file: string;
  readonly bytes: number;
  readonly state: 'recording' | 'overwriting' | StopReason;
}

/**
 * Records all inputs of a node and the results of all its queries, in order, so that `Replay` can take another node through the same
 * states. It never blocks the node: if it cannot write, the recording stops.
 *
 * Every call into the node is an input: `begin`, the call, `end`. The node's queries in between are recorded as values; queries by
 * others (a status, a dump) are not.
 */
export class FlightRecorder {
  /** The clock for the node and its dependencies. It records every reading and timer expiry. */
  readonly clock: Clock = { now: () => this.now(), timer: (onExpiry) => this.timer(onExpiry) };
  readonly digest = new OutputDigest();
  /** Services that belong to the program that embeds the node. */
  readonly outside: ReadonlySet<string>;
  /** Still recording. */
  on = true;
  private readonly file: BlockFile;
  private readonly raw: Clock;
  /** The time of the last input or clock reading. */
  private lastUs: number;
  private depth = 0;
  /** Outgoing calls in progress, and whether the innermost has caused an input. */
  private outs = 0;
  private outWritten = false;
  /** Outgoing calls since the last one that caused an input. */
  private quietOuts = 0;
  private inputs = 0;
  private digestUs = 0;
  private calls = 0;
  private timers = 0;
  private connections = 0;
  private readonly startUs: number;
  private readonly lines: FlightRecorderOptions['lines'];
  private markUs = 0;
  private markedLine = 0;

  /** Throws the system's error if the file cannot be written. */
  constructor(options: FlightRecorderOptions) {
    const { clock, frames, header, limit } = options;
    this.raw = clock;
    this.outside = new Set(header.outside);
    const stopped = (reason: StopReason, text: string): void => {
      this.on = false;
      const rest = `${options.file} can be replayed up to here; the node keeps running`;
      options.stopped(`the flight recorder has stopped (${reason}): ${text}. ${rest}.`);
    };
    this.file = new BlockFile(options.file, limit, stopped, options.writeBlocks);
    this.lastUs = this.readUs();
    this.digestUs = this.startUs = this.lastUs;
    this.lines = options.lines;
    const { slotBytes, slots, largeSlots } = frames.lent;
    const whole: RecordingHeader = { ...header, clockUs: this.lastUs, slotBytes, slots, largeSlots };
    this.text(toJson(whole));
    this.file.endHeader();
  }

  get status(): FlightRecorderStatus {
    const { path, bytes, stopReason, isOverwriting } = this.file;
    return { file: path, bytes, state: stopReason ?? (isOverwriting ? 'overwriting' : 'recording') };
  }

  /** Reads the clock in whole microseconds, so that a replay reproduces the value exactly. */
  private readUs(): number {
    return Math.round(this.raw.now() * 1000);
  }

  /** Whether a query made now comes from the node, and is to be recorded. */
  get isInInput(): boolean {
    return this.on && this.depth > 0;
  }

  /** Records the queries that the node makes during its construction, until `end`. */
  beginConstruction(): void {
    this.depth++;
  }

  /** Starts an input. The caller then writes its fields, calls the node, and calls `end`. */
  begin(tag: number): void {
    if (this.depth++ > 0) {
      this.file.stop('reentered', `the node was called re-entrantly (input ${tag}); report this`);
      return;
    }
    if (!this.on) return;
    const now = this.readUs();
    if (this.outs === 0) {
      if (++this.inputs % DIGEST_INPUTS === 0 || now - this.digestUs >= DIGEST_US) this.writeDigest(now);
      if (this.file.needsMarks && (this.file.isMarkDue || now - this.markUs >= DIGEST_US)) this.mark();
    } else if (!this.outWritten) {
      this.value(Tag.OUT, this.quietOuts);
      this.quietOuts = 0;
      this.outWritten = true;
    }
    this.value(tag, now - this.lastUs);
    this.lastUs = now;
    if (tag === Tag.OPEN || tag === Tag.OPEN_GRANTED) this.connections++;
  }

  end(): void {
    this.depth--;
  }

  /** Records an input with these fields. */
  input<T>(tag: number, fields: readonly (number | string)[], call: () => T): T {
    this.begin(tag);
    try {
      for (const field of this.on ? fields : []) {
        if (typeof field === 'string') this.text(field);
        else this.number(field);
      }
      return call();
    } finally {
      this.end();
    }
  }

  /** Records a command of the embedding program, as a name and plain data. */
  command<T>(name: string, data: unknown, call: () => T): T {
    return this.input(Tag.COMMAND, this.on ? [name, toJson(data) ?? 'null'] : [], call);
  }

  /**
   * Wraps an outgoing call of the node, whose callee may call the node back. A replay reaches the same points in the same order,
   * whether or not it calls anything there.
   */
  out<T>(call: () => T): T {
    this.quietOuts++;
    const { depth, outWritten } = this;
    this.depth = 0;
    this.outWritten = false;
    this.outs++;
    try {
      return call();
    } finally {
      if (this.outWritten) this.tag(Tag.OUT_END);
      this.outs--;
      this.outWritten = outWritten;
      this.depth = depth;
    }
  }

  /** Starts the input for a batch of frames. */
  received(batch: FrameBatch, memory: FrameMemory): void {
    this.begin(Tag.RECEIVE);
    if (!this.on) return;
    this.number(batch.count);
    for (let i = 0; i < batch.count; i++)
      this.field(memory.bytes, memory.offsetOf(batch.frames[i]!), batch.lengths[i]!);
  }

  /** Records and returns the result of a query, if the node has made it. */
  result(tag: number, number: number, bytes?: Uint8Array): number {
    if (!this.isInInput) return number;
    this.value(tag, number);
    if (bytes !== undefined) this.field(bytes, 0, bytes.length);
    return number;
  }

  /** The same for a frequent query. It is only counted if its answer is the one that a replay assumes. */
  answer(answer: number, isUsual: boolean): number {
    this.calls++;
    if (isUsual || !this.isInInput) return answer;
    this.value(Tag.UNUSUAL, this.calls);
    this.number(answer + 1);
    this.calls = 0;
    return answer;
  }

  private now(): number {
    const us = this.readUs();
    if (this.isInInput) this.lastUs += this.result(Tag.NOW, us - this.lastUs);
    return us / 1000;
  }

  /** Timers are numbered in order of creation. */
  private timer(onExpiry: () => void): Timer {
    const fields = [this.timers++];
    return this.raw.timer(() => this.input(Tag.TIMER, fields, onExpiry));
  }

  private value(tag: number, number: number): void {
    this.tag(tag);
    this.number(number);
  }

  private tag(tag: number): void {
    this.file.ensure(1);
    this.file.block[this.file.at++] = tag;
  }

  /** Writes an integer from 0 to 2^53 as a varint. */
  number(number: number): void {
    const { file } = this;
    file.ensure(NUMBER_BYTES);
    const { block } = file;
    while (number >= 0x80) {
      block[file.at++] = (number & 0x7f) | 0x80;
      number = Math.floor(number / 0x80);
    }
    block[file.at++] = number;
  }

  /** Writes a length-prefixed byte string. */
  field(bytes: Uint8Array, offset: number, length: number): void {
    this.number(length);
    this.file.copy(bytes, offset, length);
  }

  text(text: string): void {
    const bytes = encoder.encode(text);
    this.field(bytes, 0, bytes.length);
  }

  /** Ends the recording and writes all pending data synchronously. */
  close(): void {
    if (this.on) this.writeDigest(this.readUs());
    if (this.on && this.file.needsMarks && this.depth + this.outs === 0) this.mark();
    this.on = false;
    this.file.close();
  }

  private mark(): void {
    const { connections } = this;
    this.markUs = this.lastUs;
    for (let count = MARK_LINES; count === MARK_LINES;) {
      const lines = this.lines?.(this.markedLine, MARK_LINES) ?? [];
      this.file.mark(JSON.stringify({ timeUs: this.lastUs - this.startUs, connections, lines } satisfies Mark));
      this.markedLine = lines.at(-1)?.number ?? this.markedLine;
      count = lines.length;
    }
  }

  private writeDigest(nowUs: number): void {
    this.digestUs = nowUs;
    this.tag(Tag.DIGEST);
    for (let kind = 0; kind < OUTPUTS.length; kind++) {
      this.number(this.digest.counts[kind]!);
      this.number(this.digest.hashes[kind]! >>> 0);
    }
  }
}
