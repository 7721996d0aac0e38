import { Fifo } from '../../../base/fifo.js';
import { ClusterError } from '../../../client/protocol/sessions.js';
import { DISKS_NEARLY_FULL } from '../../../replication/sessions/disks-full.js';
import { DONE, failureOf, unknownOperation } from '../../../replication/sessions/client-end.js';
import { StateFull, refusalOf, withAllFreeHeap, type Budget, type Usage } from '../budget/budget.js';
import { Entry } from '../engine/map/entry.js';
import { once, type PreparedChange } from '../idempotency/results.js';
import { DefinedOperations, HANDLER_FAILED, NO_BYTES, THROWN, hashOf, own } from '../protocol/defined.js';
import { Effects, Invocation, NodeCode, TimerRepair } from '../protocol/defined.proto.js';
import { KeyedOperations, RESULT_PREFIX } from '../protocol/idempotency.js';
import { effectOf } from '../protocol/timer-call.js';
import { encodeValue } from '../protocol/values.js';
import { BaseLayer, Layer } from '../store/layer.js';
import { completeEffect, historyOf } from './effects/completion.js';
import {
  GroupKind,
  Job,
  Outcome,
  type Caller,
  type EffectEnd,
  type Group,
  type GroupResult,
  type Task,
  type TaskResult,
} from './jobs.proto.js';
import { appendPages } from './key-copy.js';
import { parseSettings } from './settings.js';
import type { Definition } from './thread.js';
import { TIMER_PREFIX, afterFailure, withStart } from './timers.js';
import { KEY_COST, Transaction, errorText, type Input, type TransactionHost } from './transaction.js';
import { UsageTable } from './usage.js';
import { checkAgreed } from './versions.js';

/** The size of a job or an outcome, with `KEY_COST` for each item. The engine handles one in a turn of its event loop. */
export const JOB_COST = 512 * 1024;
/** Slow handlers end a job after this time, so that their results and other clients do not wait for all of them. */
const JOB_MS = 20;
/** A watch that has used more keys and prefixes depends on their common prefix. */
const MAX_DEPENDENCIES = 1000;

export interface InterpreterHost extends TransactionHost {
  now(): number;
  /** Called before a job runs. */
  received?(job: Job, settings: Input['settings']): void;
  /** Calls `run`, which runs the author's code for this task of the job. */
  enter(task: number, input: Input, run: () => Transaction): Transaction;
}

/** The thread's side of a defined service: it runs jobs on a copy of the keys. */
export class Interpreter {
  private committed = new BaseLayer();
  /** The keys as they will be when the pending writes are committed. */
  private draft = new Layer(this.committed);
  private readonly pending = new Fifo<{ readonly serial: number; readonly writes: readonly Entry[] }>();
  private voters: NodeCode[] = [];
  private settings: Input['settings'] = {};
  private readonly usage = new UsageTable();
  /** The writes of a migration that the engine has yet to fetch. */
  private migrated: Iterator<Entry, undefined> | undefined;
  private job!: Job;
  /** The first job has it, and a later one if it has changed. */
  private budget!: Budget;
  /** The writes of the present group. */
  private writes = new Map<string, Entry>();
  private task = 0;
  private cost = 0;
  private endsAt = 0;

  constructor(
    private readonly code: Definition,
    private readonly host: InterpreterHost,
  ) {}

  /** Takes an encoded `Job`, and returns the encoded `Outcome`. */
  run(encoded: Uint8Array): Uint8Array {
    const job = (this.job = Job.view(encoded));
    this.update(job);
    this.host.received?.(job, this.settings);
    this.task = this.cost = 0;
    this.endsAt = this.host.now() + JOB_MS;
    const groups: GroupResult[] = [];
    for (const group of job.groups) if (this.cost < JOB_COST) groups.push(this.runGroup(group));
    return Outcome.encode({ groups, usage: this.usage.take() });
  }

  private update({ clears, committed, dropsDraft, updates, voters, settings }: Job): void {
    const { pending, draft } = this;
    const { summary, pages, budget = this.budget, sharedHeap } = this.job;
    while (pending.length > 0 && pending.at(0)!.serial <= committed) {
      for (const entry of pending.shift()!.writes) {
        this.committed.put(entry);
        if (draft.entries.get(entry.key) === entry) draft.forget(entry.key);
      }
    }
    if (clears) this.committed = new BaseLayer(summary);
    if (pages !== undefined) appendPages(this.committed.entries, pages);
    this.budget = { ...budget, shared: sharedHeap };
    if (clears || dropsDraft) pending.clear();
    for (const { key, value } of updates) this.committed.put(Entry.view(key, value));
    if (pending.length === 0) this.draft = new Layer(this.committed);
    else if (updates.length > 0) draft.belowChanged();
    if (voters.length > 0) this.voters = voters.map((voter) => NodeCode.decode(voter));
    if (settings !== undefined) this.settings = parseSettings(settings);
  }

  private runGroup({ kind, serial, caller, tasks }: Group): GroupResult {
    if (kind === GroupKind.MIGRATED) return this.nextMigrated();
    this.migrated = undefined;
    if (kind === GroupKind.MIGRATION) return this.migrate(Invocation.view(tasks[0]!.request));
    Object.freeze(caller);
    const results: TaskResult[] = [];
    for (const task of tasks) {
      if (this.cost >= JOB_COST) break;
      const result = this.runTask(kind, task, caller!);
      results.push(result);
      this.task++;
      this.cost += this.host.now() < this.endsAt ? KEY_COST + result.body.length : JOB_COST;
    }
    if (this.writes.size === 0) return { results, writes: NO_BYTES, hasMore: false };
    const writes = [...this.writes.values()];
    this.writes = new Map();
    this.pending.push({ serial, writes });
    return { results, writes: encodeWrites(writes), hasMore: false };
  }

  private runTask(kind: GroupKind, { operation, request, key, effectEnd }: Task, caller: Caller): TaskResult {
    try {
      if (kind === GroupKind.TIMERS) return this.runTimer(key!, effectEnd);
      if (kind === GroupKind.WATCHES) return this.watch(Invocation.view(request), caller);
      if (kind === GroupKind.READS) return resultOf(this.transact('reads', Invocation.view(request), caller));
      if (operation === DefinedOperations.change.id) return this.prepare(Invocation.view(request), caller).apply();
      if (operation === KeyedOperations.change.id) return this.changeOnce(request, caller);
      if (operation === DefinedOperations.repairTimer.id) return this.repair(TimerRepair.view(request));
      throw unknownOperation(operation);
    } catch (thrown) {
      return failureOf(thrown);
    }
  }

  private prepare(invocation: Invocation, caller: Caller): PreparedChange {
    const { name, version, reads } = this.code;
    checkAgreed(name, invocation.name, this.voters, version);
    const transaction = this.transact(own(reads, invocation.name) ? 'reads' : 'changes', invocation, caller);
    if (this.exceedsQuota(transaction)) throw DISKS_NEARLY_FULL;
    if (transaction.result instanceof StateFull) throw transaction.result;
    const result = resultOf(transaction);
    const apply = (): TaskResult => {
      for (const entry of transaction.writes.entries.values()) this.write(entry);
      return result;
    };
    return { after: transaction.writes, bodyBytes: result.body.length, apply };
  }

  private changeOnce(request: Uint8Array, caller: Caller): TaskResult {
    const { idempotency, ...invocation } = KeyedOperations.change.request.view!(request);
    // A read can be repeated, so it keeps no result.
    if (own(this.code.reads, invocation.name) !== undefined) {
      if (idempotency.failure !== undefined) throw new ClusterError(HANDLER_FAILED, idempotency.failure);
      return this.prepare(invocation, caller).apply();
    }
    const keep = (entry: Entry): void => this.write(entry);
    return once({ keys: this.draft, used: this.draft, budget: this.budget, keep }, idempotency, () => {
      if (this.draft.storedBytes > (this.job.quota ?? Infinity)) throw DISKS_NEARLY_FULL;
      return this.prepare(invocation, caller);
    });
  }

  private watch(invocation: Invocation, caller: Caller): TaskResult {
    const { result, readKeys, readPrefixes, usesTime } = this.transact('reads', invocation, caller);
    if (result instanceof ClusterError) return DONE;
    if (hashOf(result) !== invocation.known) {
      this.cost += result.length;
      return { ...DONE, changed: result };
    }
    const all = [...readKeys, ...readPrefixes];
    if (all.length > MAX_DEPENDENCIES)
      return { ...DONE, unchanged: { keys: [], prefixes: [all.reduce(commonPrefix)], usesTime } };
    for (const key of all) this.cost += KEY_COST + key.length;
    return { ...DONE, unchanged: { keys: readKeys, prefixes: readPrefixes, usesTime } };
  }

  /** The quota does not apply, because a timer may be what frees the space. */
  private runTimer(key: string, effectEnd: EffectEnd | undefined): TaskResult {
    // The timer has run, or was moved or stopped.
    if (this.draft.entries.has(key)) return DONE;
    const timer = this.draft.get(key)!;
    // A timer that only starts itself again takes no more room.
    const before = new Layer(this.draft);
    this.write(new Entry(key, NO_BYTES, 0));
    if (key.startsWith(RESULT_PREFIX)) return DONE;
    const invocation = Invocation.view(timer.value);
    if (effectOf(invocation) === undefined) {
      const error = this.runTimerHandler(invocation, before);
      if (error !== undefined) this.write(afterFailure(withStart(timer, this.job.now), error, this.code));
    } else {
      const kept = completeEffect(this.code, timer, effectEnd, (handler) => this.runTimerHandler(handler, before));
      if (kept !== undefined) this.write(kept);
    }
    return DONE;
  }

  /** Returns its error. */
  private runTimerHandler(invocation: Invocation, before: Usage): string | undefined {
    const { result, writes } = this.transact('timers', invocation, undefined, before);
    for (const entry of writes.entries.values()) this.write(entry);
    return result instanceof ClusterError ? errorText(result) : undefined;
  }

  private repair({ key, drops, includesPending }: TimerRepair): TaskResult {
    // The other keys are Chorale's own.
    const entry = key >= '\x01' ? this.draft.get(TIMER_PREFIX + key) : undefined;
    const timer = entry && Invocation.view(entry.value);
    const applies = timer !== undefined && (timer.attempts !== undefined || (drops && includesPending === true));
    if (applies) {
      const again = { ...timer, delayMs: 0 };
      if (effectOf(timer) !== undefined) again.history = { ...historyOf(timer), hasReturned: false };
      delete again.attempts;
      delete again.error;
      this.write(new Entry(TIMER_PREFIX + key, drops ? NO_BYTES : Invocation.encode(again), 0));
    }
    return { error: '', body: encodeValue(applies) };
  }

  private migrate(invocation: Invocation): GroupResult {
    const transaction = this.transact('migrate', invocation);
    const result = this.exceedsQuota(transaction) ? DISKS_NEARLY_FULL : transaction.result;
    if (result instanceof ClusterError)
      return { results: [{ error: THROWN, body: encodeValue(errorText(result)) }], writes: NO_BYTES, hasMore: false };
    this.migrated = transaction.writes.entries.values();
    return this.nextMigrated();
  }

  private nextMigrated(): GroupResult {
    const writes: Entry[] = [];
    while (this.cost < JOB_COST && this.migrated !== undefined) {
      const entry = this.migrated.next().value;
      if (entry === undefined) this.migrated = undefined;
      else {
        writes.push(entry);
        this.cost += costOf(entry);
      }
    }
    return { results: [], writes: encodeWrites(writes), hasMore: this.migrated !== undefined };
  }

  private transact(
    kind: Input['kind'],
    invocation: Invocation,
    caller?: Caller,
    before: Usage = this.draft,
  ): Transaction {
    const { code, host, settings } = this;
    const input = {
      kind,
      invocation,
      keys: this.draft,
      now: this.job.now,
      caller,
      settings,
      voters: this.voters,
      drawn: [],
    };
    const began = host.now();
    const transaction = host.enter(this.task, input, () => new Transaction(code, input, host));
    const budget = kind === 'migrate' ? withAllFreeHeap(this.budget) : this.budget;
    const refusal = refusalOf(`service ${code.name}`, budget, before, transaction.writes);
    if (refusal !== undefined) transaction.fail(refusal);
    const micros = Math.round(1000 * (host.now() - began));
    const errors = Number(transaction.result instanceof ClusterError);
    this.usage.add(code, { kind, name: invocation.name, calls: 1, errors, micros });
    return transaction;
  }

  private exceedsQuota({ writes: { storedBytes } }: Transaction): boolean {
    return storedBytes > this.draft.storedBytes && storedBytes > (this.job.quota ?? Infinity);
  }

  private write(entry: Entry): void {
    this.draft.put(entry);
    this.writes.set(entry.key, entry);
    this.cost += costOf(entry);
  }
}

export function costOf({ key, length }: Pick<Entry, 'key' | 'length'>): number {
  return KEY_COST + key.length + length;
}

/** Protobuf merges messages that follow each other, so the engine appends the other fields without decoding these. */
export function encodeWrites(writes: Entry[]): Uint8Array {
  return Effects.encode({ writes, time: 0, version: 0, results: [] });
}

function resultOf({ result }: Transaction): TaskResult {
  return result instanceof ClusterError ? failureOf(result) : { error: '', body: result };
}

function commonPrefix(prefix: string, key: string): string {
  while (!key.startsWith(prefix)) prefix = prefix.replace(/.$/su, '');
  return prefix;
}
