import { DispatchFlags, SaError, SaVersionError, type InitializeOptions, type LibraryBindings, type SaVersion, type SelectionObject } from 'chorale/sdk';
import { array, as, empty, made, struct, u16, u32, u64, u8, type Block, type Layout } from './memory.js';
import { puppet, type Argument, type Call } from './puppet.js';

const OK = 1n;
const POLLIN = 1;

/** SaVersionT. */
const version: Layout<SaVersion> = as(
  struct({ releaseCode: u8, majorVersion: u8, minorVersion: u8 }),
  (read) => ({ ...read, releaseCode: String.fromCharCode(read.releaseCode) }),
  (given) => ({ ...given, releaseCode: given.releaseCode.charCodeAt(0) }),
);

/** Calls from one process to one service's library. */
export class Caller {
  readonly process: number;

  constructor(
    /** `saClm`. */
    readonly prefix: string,
    bindings: LibraryBindings,
  ) {
    this.process = puppet().process(bindings);
  }

  start(name: string, given: readonly Argument[], calledBack?: (which: string, ...given: bigint[]) => void): Call {
    return puppet().call(this.process, this.prefix + name, given, calledBack);
  }

  /** A call that may wait. Rejects with what it refuses. */
  async wait(name: string, ...given: Argument[]): Promise<void> {
    this.check(name, await this.start(name, given).ended);
  }

  /** A call that does not. Throws what it refuses. */
  now(name: string, ...given: Argument[]): void {
    const { result } = this.start(name, given);
    if (result === undefined) throw new Error(`${this.prefix}${name} waits`);
    this.check(name, result);
  }

  /**
   * A call that is answered by a callback. It waits for room to ask, if at all: then a promise takes the place of what it throws, for
   * who awaits it.
   */
  ask(name: string, ...given: Argument[]): void {
    const { result, ended } = this.start(name, given);
    if (result !== undefined) return this.check(name, result);
    return ended.then((late) => this.check(name, late)) as never;
  }

  /** Throws for anything but SA_AIS_OK. */
  check(name: string, result: bigint): void {
    const error = BigInt.asUintN(32, result);
    if (error !== OK) throw new SaError(Number(error), `${this.prefix}${name} answers so`);
  }
}

/** Library handles that nobody has finalized. */
const opened = new Set<{ finalize(): Promise<void> }>();

/** The C program ends all that it has open, as between two tests. Throws when calls wait in spite of that. */
export function resetPuppet(): void {
  puppet().reset(() => {
    for (const handle of [...opened]) void handle.finalize().catch(() => undefined);
    opened.clear();
  });
}

/** Callbacks of the C program, in the order of the callbacks structure, by the name that TypeScript gives each. */
export type CallbackNames<C> = readonly (readonly [name: keyof C & string, which: string])[];

/** A service's C library, as a process has it; used as the TypeScript one. */
export abstract class CLibrary<C extends object, H extends CHandle<C>> {
  protected readonly caller: Caller;
  private readonly handles = new Map<bigint, H>();

  constructor(
    prefix: string,
    private readonly names: CallbackNames<C>,
    bindings: LibraryBindings,
  ) {
    this.caller = new Caller(prefix, bindings);
  }

  protected abstract create(session: CSession<C>): H;

  async initialize(
    callbacks: Partial<C> | null | undefined,
    asked: SaVersion | null,
    { dispatch = 'manual' }: InitializeOptions = {},
  ): Promise<H> {
    const handle = empty(u64);
    const served = asked ? made(version, asked) : null;
    const copy = { ...callbacks } as Partial<C>;
    const result = await this.caller.start('Initialize', [handle, callbacks ? this.table(copy) : null, served]).ended;
    const answered = served && version.read(served.view, 0);
    if (result === 3n) throw new SaVersionError(answered!);
    this.caller.check('Initialize', result);
    const number = handle.view.getBigUint64(0, true);
    const ended = (): void => void (this.handles.delete(number) && opened.delete(created));
    const created = this.create({ caller: this.caller, handle: number, version: answered!, callbacks: copy, ended });
    this.handles.set(number, created);
    opened.add(created);
    if (dispatch === 'automatic') void created.dispatch(DispatchFlags.BLOCKING).catch(() => undefined);
    return created;
  }

  /** What has this number, or what finds out that nothing has. */
  at(handle: bigint): H {
    const ended = (): void => undefined;
    const none = { caller: this.caller, handle, version: { releaseCode: 'A', majorVersion: 0, minorVersion: 0 } };
    return this.handles.get(handle) ?? this.create({ ...none, callbacks: {} as Partial<C>, ended });
  }

  private table(callbacks: Partial<C>): Block {
    const pointers = array(u64, this.names.length);
    return made(
      pointers,
      this.names.map(([name, which]) => (callbacks[name] ? puppet().symbol(which) : 0n)),
    );
  }
}

export interface CSession<C> {
  readonly caller: Caller;
  readonly handle: bigint;
  readonly version: SaVersion;
  readonly callbacks: Readonly<Partial<C>>;
  readonly ended: () => void;
}

const polled = struct({ fd: u32, events: u16, revents: u16 });

/** A library handle of a C program, used as the one of the TypeScript library. */
export abstract class CHandle<C extends object> {
  readonly handle: bigint;
  readonly version: SaVersion;
  protected readonly caller: Caller;
  protected readonly callbacks: Readonly<Partial<C>>;
  private readonly objects = new Map<bigint, object>();
  private readonly ended: () => void;
  private selection: SelectionObject | undefined;
  private open = true;

  constructor({ caller, handle, version, callbacks, ended }: CSession<C>) {
    this.caller = caller;
    this.handle = handle;
    this.version = version;
    this.callbacks = callbacks;
    this.ended = ended;
  }

  /** Runs the program's callback of this C function. */
  protected abstract called(which: string, ...given: bigint[]): void;

  selectionObjectGet(): SelectionObject {
    const object = empty(u64);
    this.caller.now('SelectionObjectGet', this.handle, object);
    const descriptor = Number(object.view.getBigUint64(0, true));
    return (this.selection ??= this.selectionObject(descriptor));
  }

  async dispatch(flags: DispatchFlags): Promise<void> {
    const called = (which: string, ...given: bigint[]): void => this.called(which, ...given);
    this.caller.check('Dispatch', await this.caller.start('Dispatch', [this.handle, flags], called).ended);
  }

  async finalize(): Promise<void> {
    await this.caller.wait('Finalize', this.handle);
    this.open = false;
    this.ended();
    this.objects.clear();
  }

  /** What has this number: an object that is open, or one that finds out that it is not. */
  protected object<T extends object>(handle: bigint, create: () => T): T {
    const known = this.objects.get(handle) as T | undefined;
    if (known !== undefined) return known;
    const object = create();
    this.objects.set(handle, object);
    return object;
  }

  /** @internal */
  closed(handle: bigint): void {
    this.objects.delete(handle);
  }

  private selectionObject(descriptor: number): SelectionObject {
    const isReadable = (): boolean => {
      const asked = made(polled, { fd: descriptor, events: POLLIN, revents: 0 });
      puppet().direct('poll', asked, 1, 0);
      return (polled.read(asked.view, 0).revents & POLLIN) !== 0;
    };
    const ready = (): Promise<boolean> =>
      new Promise((resolve) => {
        puppet().watch(() => {
          if (this.open && !isReadable()) return false;
          resolve(this.open);
          return true;
        });
      });
    return {
      get readable() {
        return isReadable();
      },
      ready,
      async *[Symbol.asyncIterator]() {
        while (await ready()) yield;
      },
    };
  }
}

/** An SaAisErrorT that a callback was given. */
export function errorOf(error: bigint): SaError | undefined {
  const number = Number(BigInt.asUintN(32, error));
  return BigInt(number) === OK ? undefined : new SaError(number, 'the callback was given this');
}
