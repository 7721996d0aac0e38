import type { Clock, Timer } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import { ClusterError, FRAGMENT_BYTES } from '../../../client/protocol/sessions.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import type { ClientEnd } from '../../../replication/sessions/client-end.js';
import type { OpenCall } from '../../../replication/sessions/part.js';
import { SESSIONS } from '../../../replication/sessions/session-engine.js';
import { HANDLER_FAILED, NOT_HERE, own } from '../protocol/defined.js';
import type { PastResult } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { JOB_COST } from './interpreter.js';
import { GroupKind, type Dependencies, type Group, type Task, type TaskResult } from './jobs.proto.js';
import { Runner, type JobEnd } from './runner.js';
import { uidOf } from './submissions.js';
import { KEY_COST } from './transaction.js';
import type { UndoLog } from './undo-log.js';
import type { Watches } from './watches.js';

/** The reads of one queue in a job. */
const TURN_READS = 64;
/** The interval at which a client that is behind with its output is looked at again. */
const RETRY_MS = 10;
/** The most comparisons of one watch's prefixes with the keys that were written while its read ran. */
const MAX_COMPARISONS = 2000;
/** The time in which the clients of a failed member arrive on the others. */
const FAILOVER_MS = 10_000;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export interface Read extends Task {
  readonly name: string;
  readonly isWatch: boolean;
  /** The index of the state that a watch asks for. */
  readonly position: number | undefined;
  /** See `Invocation.after`. */
  readonly after: number | undefined;
  readonly call: OpenCall<object>;
  isOver: boolean;
  /** Answers the questions for the watches' progress that have come after it. */
  readonly followers: (() => void)[];
}

/** The reads of one client. */
interface Queue {
  readonly end: ClientEnd;
  readonly reads: Fifo<Read>;
}

/** Runs reads in one thread, in which the clients take turns. */
export class Reader {
  runner: Runner;
  /** The queues with reads, in the order of their turns. A read stays in its queue while the thread has it. */
  private readonly queues = new Set<Queue>();
  private readonly queuesOf = new WeakMap<ClientEnd, Queue>();
  private running = new Map<Read, Queue>();
  /** The index of the state that those reads see. */
  private runningAt = 0;
  /** Since the last job began. */
  private hasNewCode = false;
  /** A node has no thread for reads until its first one, and `loading` lasts until that thread has the keys. */
  private phase: 'unused' | 'loading' | 'serving' = 'unused';
  private failoverEndsAt = -Infinity;
  private readonly timer: Timer;

  constructor(
    private readonly host: DefinedEngine,
    clock: Clock,
    private readonly watches: Watches,
    private readonly undo: UndoLog,
  ) {
    this.timer = clock.timer(() => host[SESSIONS].ends.batched(() => this.work()));
    this.runner = new Runner(
      host,
      clock,
      (end) => host[SESSIONS].ends.batched(() => this.ended(end)),
      () => this.timer.start(0),
    );
  }

  add(read: Read): void {
    if (this.phase === 'unused' && own(this.host.code.reads, read.name) !== undefined) this.phase = 'loading';
    const end = read.call.connection as ClientEnd;
    if (!this.queuesOf.has(end)) this.queuesOf.set(end, { end, reads: new Fifo() });
    const queue = this.queuesOf.get(end)!;
    queue.reads.push(read);
    this.queues.add(queue);
    this.host[SESSIONS].ends.charge(end, KEY_COST + read.request.length);
    if (!this.runner.isBusy || this.prefersExecutor) this.timer.start(0);
  }

  /** Calls `follower` when the present reads of this client have left its queue. */
  afterReads(end: ClientEnd, follower: () => void): void {
    const reads = this.queuesOf.get(end)?.reads;
    if (reads === undefined || reads.length === 0) follower();
    else reads.at(reads.length - 1)!.followers.push(follower);
  }

  /** Looks for work in a later turn, after a change of the state or of the members. */
  wake(): void {
    if ((this.needsUpdate || this.prefersExecutor) && !this.timer.running) this.timer.start(0);
  }

  memberLeft(): void {
    this.failoverEndsAt = this.host.context.clock.now() + FAILOVER_MS;
  }

  codeChanged(): void {
    this.hasNewCode = true;
    this.timer.start(0);
  }

  private get applied(): number {
    return this.host[DURABLE]!.replica.applied;
  }

  private get needsUpdate(): boolean {
    return this.phase !== 'unused' && this.runner.needsUpdate;
  }

  /** The executor has the keys already. It gets reads only during a failover, because a slow one delays the changes there. */
  private get prefersExecutor(): boolean {
    const { host } = this;
    if (this.phase !== 'loading' || !host.isLarge) return false;
    return host.mayExecute && host.context.clock.now() < this.failoverEndsAt;
  }

  private work(): void {
    const { host, queues } = this;
    if (this.prefersExecutor && !host[SESSIONS].ends.isPaused) this.passToExecutor();
    if (this.runner.isBusy) return;
    const runner = (this.runner = this.runner.current());
    this.undo.trim();
    this.running = host[SESSIONS].ends.isPaused ? new Map() : this.choose();
    const reads = [...this.running.keys()];
    if (reads.length === 0 && !this.needsUpdate) return queues.size > 0 ? this.timer.start(RETRY_MS) : undefined;
    const groups = reads.map((read): Group => {
      const end = read.call.connection as ClientEnd;
      const caller = { nodeId: end.satellite || host.context.nodeId, pid: end.pid, ...uidOf(end) };
      const kind = read.isWatch && read.position === undefined ? GroupKind.WATCHES : GroupKind.READS;
      return { kind, serial: 0, caller, tasks: [read] };
    });
    this.hasNewCode = false;
    this.runningAt = this.indexFor(reads[0]);
    const earlier = this.runningAt < this.applied ? this.undo.valuesAt(this.runningAt) : undefined;
    runner.run(groups, host.timeAfter(host.current.header.time), earlier);
  }

  /** The thread has one copy, so a job takes only reads with the same index. */
  private indexFor(read: Read | undefined): number {
    return read?.position !== undefined && this.undo.has(read.position) ? read.position : this.applied;
  }

  /** Reads may be waiting already, because a failed member's clients can arrive before the ring has changed. */
  private passToExecutor(): void {
    for (const { reads } of this.queues) {
      for (let at = 0; at < reads.length; at++) {
        const read = reads.at(at)!;
        if (read.isOver || read.isWatch) continue;
        read.isOver = true;
        read.call.fail(new ClusterError(NOT_HERE, ''));
      }
    }
  }

  private choose(): Map<Read, Queue> {
    const chosen = new Map<Read, Queue>();
    let index: number | undefined;
    let cost = 0;
    for (const queue of this.queues) {
      const { end, reads } = queue;
      while (reads.length > 0 && !this.needsThread(reads.at(0)!)) {
        const { request, followers } = reads.shift()!;
        this.host[SESSIONS].ends.charge(end, -KEY_COST - request.length);
        for (const reply of followers) reply();
      }
      if (reads.length === 0) this.queues.delete(queue);
      // Large replies must not pile up.
      if (end.backlog >= FRAGMENT_BYTES) continue;
      for (let at = 0; at < Math.min(reads.length, TURN_READS); at++) {
        const read = reads.at(at)!;
        if (this.needsThread(read) && this.indexFor(read) === (index ??= this.indexFor(read))) chosen.set(read, queue);
        cost += 4 * KEY_COST + read.request.length;
        if (cost >= JOB_COST) return chosen;
      }
    }
    return chosen;
  }

  /** Deals with a read for which this node lacks the code. */
  private needsThread(read: Read): boolean {
    const { code, current, runsHandlers } = this.host;
    if (read.isOver) return false;
    if (runsHandlers && code.version === current.header.version && own(code.reads, read.name) !== undefined)
      return true;
    read.isOver = true;
    if (read.isWatch && read.position === undefined) this.watches.add(read.call, undefined);
    else read.call.fail(new ClusterError(NOT_HERE, ''));
    return false;
  }

  private ended({ groups, blamed }: JobEnd): void {
    const { queues } = this;
    const isPaused = this.host[SESSIONS].ends.isPaused;
    if (this.runner.isLoaded) this.phase = 'serving';
    const served = new Set<Queue>();
    [...this.running].forEach(([read, queue], at) => {
      const result = isPaused ? undefined : groups[at]?.results[0];
      if (blamed?.tasks.has(read)) read.call.fail(new ClusterError(HANDLER_FAILED, blamed.text));
      else if (result === undefined) return;
      else if (!read.isOver) this.answer(read, result);
      read.isOver = true;
      served.add(queue);
    });
    for (const queue of served) {
      queues.delete(queue);
      queues.add(queue);
    }
    this.running.clear();
    // The replies leave first, because they count as backlog until then.
    this.timer.start(0);
  }

  private answer(read: Read, result: TaskResult): void {
    const { call, isWatch, position } = read;
    const { error, body } = result;
    if (error !== '') call.fail(new ClusterError(error, decoder.decode(body)));
    else if (!isWatch) call.reply(body);
    else if (position !== undefined) call.reply({ position: this.runningAt, result: body });
    else this.answerWait(call, read.after, result);
  }

  private answerWait(call: OpenCall<PastResult>, after: number | undefined, { changed, unchanged }: TaskResult): void {
    const { runningAt: position, runner, undo } = this;
    if (changed !== undefined) call.reply({ position, result: changed });
    else if (unchanged === undefined || !runner.hasCopy || this.hasNewCode) call.reply({});
    else if (mayUse(unchanged, runner.staleKeys())) call.reply({ position });
    // The result may have changed and changed back, with a message in between.
    else if (after !== undefined && undo.has(after) && mayUse(unchanged, undo.valuesAt(after)))
      call.reply({ position });
    else this.watches.add(call, unchanged);
  }
}

/** Whether a read has used one of the written keys. The answer may be yes without need, which costs one more read. */
function mayUse(
  { keys, prefixes }: Dependencies,
  written: ReadonlySet<string> | ReadonlyMap<string, unknown>,
): boolean {
  if (written.size * prefixes.length > MAX_COMPARISONS) return true;
  for (const prefix of prefixes) for (const key of written.keys()) if (key.startsWith(prefix)) return true;
  return keys.some((key) => written.has(key));
}
