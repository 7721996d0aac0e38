import { closeSync, openSync, readSync } from 'node:fs';
import { fromMilliseconds, type LibraryBindings, type SaTime } from 'chorale/sdk';
import type { Timer } from '../../../../core/base/clock.js';
import { saErrorOf } from '../../../../core/client/protocol/ais/error.js';
import { builtPuppet, type ProgramOptions } from './build.js';
import { Connection } from './connection.js';
import { Frames, Order, Word, u32, u64 } from './frames.js';
import { Block } from './memory.js';

/** What a C function is called with. A block is given by pointer, null is a null pointer. */
export type Argument = bigint | number | Block | null;

/** A call of a C function. */
export interface Call {
  /** What it returned; undefined while it waits. */
  result: bigint | undefined;
  readonly ended: Promise<bigint>;
}

/** What the C program called back with, from within a call of `dispatch`. */
export type CallbackListener = (which: string, ...given: bigint[]) => void;

interface Running extends Call {
  readonly blocks: readonly Block[];
  readonly end: (result: bigint) => void;
  readonly calledBack: CallbackListener | undefined;
}

interface Callback {
  readonly call: number;
  readonly thread: number;
  readonly callback: number;
  readonly which: string;
  readonly given: bigint[];
}

const EPOCH = fromMilliseconds(Date.UTC(2026, 0, 1));
const NEVER = 2n ** 63n - 1n;
const HEAD_BYTES = 8;
const MAX_TEXT = 4096;
const HELD_MS = 0.3;
/** As in puppet.c. */
const PLACES = 8192;
const PLACE_BYTES = 8;

/**
 * The C libraries in a process of their own, one thread of which runs at a time and only within `exchange`, which waits for it:
 * for a simulated cluster it is as if they were called in this process. Their connections are those of simulated programs,
 * their time is the cluster's.
 */
export class Puppet {
  private readonly frames: Frames;
  private readonly memory: number;
  private readonly calls = new Map<number, Running>();
  private readonly connections = new Map<number, Connection>();
  private readonly processes = new Map<number, LibraryBindings>();
  private readonly symbols = new Map<string, bigint>();
  private readonly watchers = new Set<() => void>();
  private lookup = 0n;
  private placed = 0;
  private lastCall = 0;
  private lastProcess = 0;
  private clock: LibraryBindings['clock'] | undefined;
  private alarm: Timer | undefined;
  private depth = 0;
  /** The thread whose callback runs now: what it calls is called there. */
  private inside = 0;
  private callsThatWait = 0;
  /** Asked at each event: whether the program is to see it only together with what comes next. */
  holds: (() => boolean) | undefined;
  /** The calendar, where it is not the simulated nodes'. */
  calendar: (() => SaTime) | undefined;

  constructor(program: readonly string[]) {
    this.frames = new Frames(program);
    this.listen();
    // Not before it has said something: valgrind starts as another program, whose memory is gone then.
    this.memory = openSync(`/proc/${this.frames.pid}/mem`, 'r');
  }

  /** A new process for the C program to stand for, with these connections. */
  process(bindings: LibraryBindings): number {
    if (this.clock !== bindings.clock) {
      this.alarm?.stop();
      this.clock = bindings.clock;
      this.alarm = this.clock.timer(() => this.exchange(Order.TIME, []));
    }
    // The upper half of the number is the same for all libraries of one program.
    const own = ++this.lastProcess & 0x7fff;
    const [sibling = own << 16] = [...this.processes].find(([, other]) => other === bindings) ?? [];
    const number = (sibling & ~0xffff) | own;
    this.processes.set(number, bindings);
    return number;
  }

  /** Calls a function of a library. It has returned, or waits, when this does. */
  call(process: number, name: string, given: readonly Argument[], calledBack?: CallbackListener): Call {
    return this.order(Order.CALL, process, name, given, calledBack);
  }

  /** Calls a function that does not wait, and is of no service's library. */
  direct(name: string, ...given: Argument[]): bigint {
    return this.order(Order.DIRECT, 0, name, given, undefined).result!;
  }

  /** Eight bytes of the program that stay, until as many others as it has of them were taken. */
  place(): bigint {
    return this.symbol('places') + BigInt(PLACE_BYTES * (this.placed++ % PLACES));
  }

  /** Memory of the program, read without its help. */
  peek(address: bigint, length: number): DataView {
    const bytes = new Uint8Array(length);
    const read = readSync(this.memory, bytes, 0, length, address);
    if (read < length) throw new Error(`the C program has no ${length} bytes at ${address.toString(16)}`);
    return new DataView(bytes.buffer);
  }

  /** Text of the program, up to its zero. */
  text(address: bigint): string {
    const found = Buffer.alloc(MAX_TEXT);
    const read = readSync(this.memory, found, 0, MAX_TEXT, address);
    return found.toString('utf8', 0, found.subarray(0, read).indexOf(0));
  }

  /** The address of a function or variable. */
  symbol(name: string): bigint {
    let found = this.symbols.get(name);
    if (found === undefined) {
      found = this.invoke(Order.DIRECT, 0, this.lookup, [0n, new Block(Buffer.from(`${name}\0`))], undefined).result!;
      if (found === 0n) throw new Error(`the C program has no ${name}`);
      this.symbols.set(name, found);
    }
    return found;
  }

  /** Has `look` called each time that the program has done something, until it says true. */
  watch(look: () => boolean): void {
    const watcher = (): void => void (look() && this.watchers.delete(watcher));
    this.watchers.add(watcher);
    watcher();
  }

  /** Ends all connections. Throws when calls wait in spite of that. */
  reset(finalize: () => void): void {
    for (const [number, connection] of this.connections) {
      this.connections.delete(number);
      connection.close();
      this.exchange(Order.ENDED, [u32(number)]);
    }
    finalize();
    this.watchers.clear();
    this.processes.clear();
    this.alarm?.stop();
    this.clock = undefined;
    this.calendar = undefined;
    this.holds = undefined;
    if (this.callsThatWait > 0) throw new Error(`${this.callsThatWait} calls of the C libraries never return`);
  }

  get hasEnded(): boolean {
    return this.frames.hasEnded;
  }

  /** Ends the program. */
  close(): void {
    this.frames.close();
    closeSync(this.memory);
  }

  private order(
    order: number,
    process: number,
    name: string,
    given: readonly Argument[],
    calledBack: CallbackListener | undefined,
  ): Running {
    return this.invoke(order, process, this.symbol(name), given, calledBack);
  }

  private invoke(
    order: number,
    process: number,
    address: bigint,
    given: readonly Argument[],
    calledBack: CallbackListener | undefined,
  ): Running {
    const blocks: Block[] = [];
    const numberOf = (block: Block): number => {
      const known = blocks.indexOf(block);
      if (known >= 0) return known + 1;
      blocks.push(block);
      for (const { to } of block.pointers) numberOf(to);
      return blocks.indexOf(block) + 1;
    };
    const words = given.map((one) =>
      one instanceof Block ? [u32(numberOf(one)), u64(0n)] : [u32(0), u64(BigInt(one ?? 0))],
    );
    const call = ++this.lastCall;
    let end: (result: bigint) => void;
    const ended = new Promise<bigint>((resolve) => (end = resolve));
    const running: Running = { result: undefined, ended, blocks, end: end!, calledBack };
    this.calls.set(call, running);
    this.exchange(order, [
      ...[call, this.inside, process].map(u32),
      u64(address),
      u32(words.length),
      ...words.flat(),
      u32(blocks.length),
      ...blocks.flatMap(({ bytes, pointers }) => [
        u32(bytes.length),
        u32(1),
        u32(pointers.length),
        ...pointers.flatMap(({ at, to }) => [u32(at), u32(numberOf(to))]),
        bytes,
      ]),
    ]);
    return running;
  }

  /** Tells the program something and waits until it has done all that it can. */
  private exchange(order: number, parts: readonly Uint8Array[]): void {
    if (order === Order.EVENT && this.holds?.()) {
      this.tell(order | Order.HELD, parts);
      this.alarm!.start(HELD_MS);
      return;
    }
    this.depth++;
    this.tell(order, parts);
    const callbacks = this.listen();
    for (let next = callbacks.shift(); next !== undefined; next = callbacks.shift()) {
      this.calledBack(next);
      this.tell(Order.RETURN, [u32(next.thread), u32(next.callback)]);
      callbacks.push(...this.listen());
    }
    this.depth--;
    if (this.depth > 0 || order === Order.DIRECT) return;
    for (const look of [...this.watchers]) look();
  }

  private calledBack({ call, thread, which, given }: Callback): void {
    const outer = this.inside;
    this.inside = thread;
    try {
      this.calls.get(call)!.calledBack!(which, ...given);
    } finally {
      this.inside = outer;
    }
  }

  private tell(order: number, parts: readonly Uint8Array[]): void {
    const steady = fromMilliseconds(this.clock?.now() ?? 0);
    this.frames.say([u32(order), u64(steady), u64(this.calendar?.() ?? EPOCH + steady), ...parts]);
  }

  /** Does what the program says, until it waits; gives what it has called back. */
  private listen(): Callback[] {
    const callbacks: Callback[] = [];
    for (;;) {
      const frame = this.frames.next();
      const word = frame.readUInt32LE(0);
      const number = frame.length >= HEAD_BYTES ? frame.readUInt32LE(4) : 0;
      const rest = frame.subarray(HEAD_BYTES);
      if (word === Word.IDLE) {
        this.idle(frame.subarray(4));
        return callbacks;
      }
      if (word === Word.HELLO) this.lookup = frame.readBigUInt64LE(4);
      else if (word === Word.CALLBACK) callbacks.push(callbackOf(number, rest));
      else if (word === Word.ANSWER) this.answered(number, rest);
      else if (word === Word.CONNECT) void this.connect(number, rest.readUInt32LE(0), rest.toString('latin1', 4));
      else if (word === Word.SEND) this.connections.get(number)?.send(rest);
      else {
        const connection = this.connections.get(number);
        this.connections.delete(number);
        connection?.close();
      }
    }
  }

  private idle(said: Buffer): void {
    const until = said.readBigInt64LE(0);
    this.callsThatWait = said.readUInt32LE(8);
    if (until === NEVER || this.clock === undefined) this.alarm?.stop();
    else this.alarm!.start(Number(until) / 1e6 - this.clock.now());
  }

  private answered(number: number, rest: Buffer): void {
    const call = this.calls.get(number)!;
    this.calls.delete(number);
    let at = 8;
    for (const { bytes } of call.blocks) {
      bytes.set(rest.subarray(at, at + bytes.length));
      at += bytes.length;
    }
    call.result = rest.readBigUInt64LE(0);
    call.end(call.result);
  }

  private async connect(number: number, process: number, service: string): Promise<void> {
    let error = 1;
    try {
      const connection = await this.processes.get(process)!.connect(service);
      this.connections.set(number, new Connection(connection));
      connection.onEvent((event) => this.exchange(Order.EVENT, [u32(number), event]));
      connection.onClose(() => {
        if (this.connections.delete(number)) this.exchange(Order.ENDED, [u32(number)]);
      });
    } catch (thrown) {
      error = saErrorOf(thrown).code;
    }
    this.exchange(Order.CONNECTED, [u32(number), u32(error)]);
  }
}

function callbackOf(call: number, rest: Buffer): Callback {
  const [thread, callback, place] = [0, 4, 8].map((at) => rest.readUInt32LE(at)) as [number, number, number];
  const given: bigint[] = [];
  for (let at = 12; at < rest.length; at += 8) given.push(rest.readBigUInt64LE(at));
  return { call, thread, callback, which: `callback_${given.length}_${place}`, given };
}

let shared: Puppet | undefined;
let program: ProgramOptions = {};

/** The one of this process; a new one if a test has ended it. */
export function puppet(): Puppet {
  if (shared?.hasEnded) linkWith(program);
  return (shared ??= new Puppet(builtPuppet(program)));
}

/** From now on the program is another one. */
export function linkWith(options: ProgramOptions): void {
  shared?.close();
  shared = undefined;
  program = options;
}
