import type { Entropy } from '../../../base/entropy.js';
import { attempt } from '../../../base/errors.js';
import { describe } from '../../../host/contract/plugin.js';
import { ClusterError, MAX_CHANGE_BYTES } from '../../../client/protocol/sessions.js';
import { Entry } from '../engine/map/entry.js';
import {
  NO_BYTES,
  THROWN,
  decodeOptional,
  encodeOptional,
  hasFailed,
  invocationOf,
  isThenable,
  own,
  validatorsOf,
  type Thrown,
} from '../protocol/defined.js';
import { Invocation, type NodeCode } from '../protocol/defined.proto.js';
import type {
  ServiceCaller,
  ServiceContext,
  ServiceDefinition,
  ServiceLog,
  ServiceStore,
  ServiceTimer,
} from '../protocol/definition.js';
import { MAX_STEPS, checkSizes } from '../protocol/map.js';
import { EFFECT_PREFIX, callOf, effectOf } from '../protocol/timer-call.js';
import { decodeValue, encodeValue, invalid, isWellFormed, limitExceeded } from '../protocol/values.js';
import { Layer } from '../store/layer.js';
import { PagedTable } from '../store/table.js';
import { historyOf } from './effects/completion.js';
import { derivedId, newEffectId } from './effects/definition.js';
import { hideSecrets } from './settings.js';
import { TIMER_PREFIX } from './timers.js';
import { checkAgreed } from './versions.js';

export const SYNCHRONOUS =
  'a handler must be synchronous, because it is one transaction: do the waiting in the caller, or in one of the service\'s "effects"';
/** The work of touching a key, as bytes of a value. */
export const KEY_COST = 256;
const UNREADABLE = 'the handler has thrown a value that cannot be read';
const MAX_MESSAGE_LENGTH = 4096;
/** Of an error's other properties together. */
const MAX_FIELD_BYTES = 16 * 1024;

/** Everything that a handler may depend on. */
export interface Input {
  readonly kind: 'changes' | 'reads' | 'timers' | 'migrate';
  readonly invocation: Invocation;
  readonly keys: Layer;
  readonly now: number;
  readonly caller: ServiceCaller | undefined;
  readonly settings: ServiceContext['settings'];
  readonly voters: readonly NodeCode[];
  /** The results of `random` so far. A second run gets the same ones. */
  readonly drawn: number[];
}

export interface TransactionHost {
  readonly entropy: Entropy;
  warn(text: string): void;
  logOf(handler: string): ServiceLog;
}

type Range = Parameters<ServiceStore['list']>[1];

/** One run of a handler. Its writes stay in a layer of their own. */
export class Transaction {
  writes: Layer;
  /** An encoded value, or the error. */
  result: Uint8Array | ClusterError;
  /** The keys and prefixes that a read has used, and whether it has used the time. */
  readonly readKeys: string[] = [];
  readonly readPrefixes: string[] = [];
  usesTime = false;
  private writtenBytes = 0;
  private origin: Thrown['origin'] = 'arguments';
  private draws = 0;
  private isOver = false;

  constructor(
    private readonly code: ServiceDefinition,
    readonly input: Input,
    private readonly node: TransactionHost,
  ) {
    // A migration may write every key, which the heap could not hold.
    this.writes = new Layer(input.keys, input.kind === 'migrate' ? new PagedTable() : undefined);
    try {
      this.result = this.run();
    } catch (thrown) {
      this.writes = new Layer(input.keys);
      this.result = attempt(() => errorOf(thrown, input.settings, this.origin)) ?? errorOf(UNREADABLE);
    }
    this.isOver = true;
  }

  get name(): string {
    return `${this.code.name}.${this.input.invocation.name}`;
  }

  /** Discards the writes. */
  fail(error: ClusterError): void {
    this.writes = new Layer(this.input.keys);
    this.result = error;
  }

  private run(): Uint8Array {
    const { code, input } = this;
    const { kind, invocation } = input;
    const table = kind === 'migrate' ? { migrate: code.migrate ?? (() => undefined) } : code[kind];
    const handler = own<(context: ServiceContext, ...args: never[]) => unknown>(table, invocation.name);
    if (handler === undefined) throw new ClusterError('NOT_SUPPORTED', `there is no handler ${this.name}`);
    const args = invocation.args.map(decodeOptional);
    if (code.validate !== undefined && input.caller !== undefined) this.validate(args);
    this.origin = 'handler';
    const returned = handler.call(table, this.context(), ...(args as never[]));
    if (isAbandoned(returned)) throw invalid(`${this.name} has returned a promise, but ${SYNCHRONOUS}`);
    return input.caller === undefined ? NO_BYTES : encodeOptional(returned, `the result of ${this.name}`);
  }

  private validate(args: unknown[]): void {
    const { name, validated } = this.input.invocation;
    validatorsOf(this.code, name, args).forEach(({ run, accept }, at) => {
      if (validated.includes(at)) return;
      const validation = run();
      if (!isAbandoned(validation)) return accept(validation, args);
      throw invalid(
        `${this.name} has an asynchronous validator, which only a client with the service's present definition can run: call it through cluster.service, or make the validator synchronous`,
      );
    });
  }

  private context(): ServiceContext {
    const { kind, invocation, now, caller, settings } = this.input;
    const log = this.node.logOf(invocation.name);
    const state: ServiceStore = {
      get: (key) => {
        checkedKey(key);
        if (kind === 'reads') this.readKeys.push(key);
        return this.read(key) as never;
      },
      list: (prefix, range) => this.keys(prefix, range).map((key) => ({ key, value: this.read(key) as never })),
      keys: (prefix, range) => this.keys(prefix, range),
      count: (prefix) => this.count(prefix),
      set: (key, value) => this.write(checkedKey(key), encodeValue(value, `the value of "${key}"`)),
      delete: (key) => this.delete(checkedKey(key)),
    };
    if (kind === 'reads') {
      const useTime = (): void => void (this.usesTime = true);
      // A getter that is added later would become part of a hidden class, and keep this transaction in memory (v8-flags.ts).
      return {
        state,
        caller,
        log,
        settings,
        get now() {
          useTime();
          return now;
        },
      } as ServiceContext;
    }
    return {
      state,
      now,
      log,
      settings,
      caller: caller as ServiceContext['caller'],
      random: () => this.random(),
      timers: {
        start: (key, delayMs, handler, ...args) => this.startTimer(checkedKey(key), delayMs, handler, args),
        stop: (key) => this.delete(TIMER_PREFIX + checkedKey(key)),
        list: (prefix, range) => this.keys(prefix, range, TIMER_PREFIX).map((key) => this.timer(key)),
      },
    };
  }

  private random(): number {
    const { entropy } = this.node;
    return (this.input.drawn[this.draws++] ??= (entropy.below(2 ** 26) * 2 ** 27 + entropy.below(2 ** 27)) / 2 ** 53);
  }

  private read(key: string): unknown {
    const entry = this.writes.get(key);
    return entry && decodeValue(entry.value);
  }

  private count(prefix = ''): number {
    if (prefix !== '') checkedKey(prefix);
    if (this.input.kind === 'reads') this.readPrefixes.push(prefix);
    return this.writes.count(prefix) - (prefix === '' ? this.writes.count(TIMER_PREFIX) : 0);
  }

  /** @param space `TIMER_PREFIX` for the timers, which come before all other keys */
  private keys(prefix = '', { after = '', limit = Infinity }: Range = {}, space = ''): string[] {
    if (prefix !== '') checkedKey(prefix);
    if (this.input.kind === 'reads') this.readPrefixes.push(prefix);
    const [wanted, skipped] = [space + prefix, space + after];
    const found = [];
    for (const key of this.writes.keysFrom(space + (after > prefix ? checkedKey(after) : prefix || '\x01'))) {
      if (!key.startsWith(wanted) || found.length >= limit) break;
      if (key !== skipped && this.writes.has(key)) found.push(key);
    }
    return found;
  }

  private timer(key: string): ServiceTimer {
    const timer = Invocation.view(this.writes.get(key)!.value);
    const { attempts = 0 } = timer;
    const delayMs = attempts > 0 ? 0 : timer.delayMs;
    return { key: key.slice(1), ...callOf(timer), delayMs, attempts, failed: hasFailed(timer) };
  }

  private delete(key: string): boolean {
    const exists = this.writes.has(key);
    if (exists || this.input.kind === 'reads') this.write(key, NO_BYTES);
    return exists;
  }

  private startTimer(key: string, delayMs: number, handler: string, args: unknown[]): void {
    const bad = (text: string): ClusterError => invalid(`timers.start(key, delayMs, handler, ...args): ${text}`);
    if (typeof delayMs !== 'number' || !(delayMs <= Number.MAX_SAFE_INTEGER))
      throw bad(`delayMs is ${describe(delayMs)}; give a number of milliseconds`);
    const { timers, effects } = this.code;
    if (typeof handler !== 'string' || (own(timers, handler) ?? own(effects, handler)) === undefined)
      throw bad(`handler is ${describe(handler)}; give the name of one of the service's "timers" or "effects"`);
    const timer = { ...invocationOf(handler, args), delayMs: Math.max(0, Math.ceil(delayMs)) };
    const { kind, invocation } = this.input;
    const seed = kind === 'timers' && invocation.seed ? derivedId(invocation.seed, key, handler) : undefined;
    const stored = own(effects, handler) ? this.asEffect(key, timer, seed) : { ...timer, ...(seed && { seed }) };
    this.write(TIMER_PREFIX + key, Invocation.encode(stored));
  }

  private asEffect(key: string, timer: Invocation, derived: string | undefined): Invocation {
    const { kind, keys, voters, now } = this.input;
    const name = EFFECT_PREFIX + timer.name;
    if (kind !== 'migrate') checkAgreed(this.code.name, name, voters, this.code.version ?? 1);
    // A migration converts work that the other system may have seen, or done, already.
    const entry = kind === 'migrate' ? keys.get(TIMER_PREFIX + key) : undefined;
    const converted = entry && Invocation.view(entry.value);
    const id = (converted && effectOf(converted)?.id) ?? derived ?? newEffectId(() => this.random());
    const call = { name, args: [encodeValue(id), ...timer.args], startedAt: converted?.startedAt ?? now };
    if (converted?.result !== undefined) return { ...timer, ...call, result: converted.result };
    if (converted?.history?.hasReturned) return { ...converted, ...call };
    // The history is a part of the stamp, by which a run that is under way still counts.
    return { ...timer, ...call, ...(converted && { history: historyOf(converted) }) };
  }

  private write(key: string, value: Uint8Array): void {
    // An exception in the author's own callback would end the daemon.
    if (this.isOver) return this.node.warn(`A write after the end of ${this.name} is ignored: ${SYNCHRONOUS}`);
    const { kind } = this.input;
    if (kind === 'reads') throw invalid(`${this.name} is a read, and cannot write: move it to "changes"`);
    const { entries } = this.writes;
    const bytes = this.writtenBytes + value.length - (entries.info(key)?.length ?? 0);
    if (kind !== 'migrate' && (bytes > MAX_CHANGE_BYTES || (entries.size >= MAX_STEPS && !entries.has(key))))
      throw limitExceeded(`${this.name} may write ${MAX_STEPS} keys and 4 MiB in one call: split it`);
    this.writtenBytes = bytes;
    this.writes.put(new Entry(key, value, 0));
  }
}

function checkedKey(key: unknown): string {
  if (typeof key !== 'string' || key === '' || key.startsWith(TIMER_PREFIX) || !isWellFormed(key))
    throw invalid(
      `a key is ${describe(key)}; give a string of valid Unicode that is not empty and does not begin with U+0000`,
    );
  checkSizes(key);
  return key;
}

/** Whether the value is a promise. Its rejection is then ignored, because it would end the daemon. */
function isAbandoned(value: unknown): value is PromiseLike<unknown> {
  if (isThenable(value)) value.then(undefined, () => undefined);
  return isThenable(value);
}

function errorOf(
  thrown: unknown,
  settings: Input['settings'] = {},
  origin: Thrown['origin'] = 'handler',
): ClusterError {
  const { name, message, code, stack } = Object(thrown) as Record<string, unknown>;
  const text = typeof message === 'string' ? message : typeof thrown === 'string' ? thrown : describe(thrown);
  const place = typeof stack === 'string' && /\n +at .*\/([^/?\n]+)(?:\?\S*)?(:\d+:\d+)/.exec(stack);
  const described: Thrown = {
    name: typeof name === 'string' ? name : 'Error',
    message: hideSecrets(text, settings).slice(0, MAX_MESSAGE_LENGTH),
    code: typeof code === 'string' || typeof code === 'number' ? code : undefined,
    origin,
    at: place && name !== 'ClusterError' ? place[1]! + place[2]! : undefined,
    ...(typeof message === 'string' && { fields: fieldsOf(thrown as object) }),
  };
  const hide = (_key: string, value: unknown): unknown =>
    typeof value === 'string' ? hideSecrets(value, settings) : value;
  return new ClusterError(THROWN, JSON.stringify(described, hide));
}

/** Leaves out a property that is no JSON value, or does not fit. */
function fieldsOf(error: object): Record<string, unknown> {
  let room = MAX_FIELD_BYTES;
  const fields = Object.keys(error).flatMap((field) => {
    if (['name', 'message', 'code', 'stack'].includes(field)) return [];
    const encoded = attempt(() => encodeValue([field, Reflect.get(error, field)]));
    if (encoded === undefined || encoded.length > room) return [];
    room -= encoded.length;
    return [decodeValue(encoded) as [string, unknown]];
  });
  return Object.fromEntries(fields);
}

/** The error of a transaction, for a log. */
export function errorText(error: ClusterError): string {
  if (error.code !== THROWN) return error.message;
  const { name, message, at } = JSON.parse(error.message) as Thrown;
  return `${name}: ${message}${at === undefined ? '' : ` (${at})`}`;
}
