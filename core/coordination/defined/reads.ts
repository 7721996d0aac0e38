import type { Timer } from '../../base/clock.js';
import { Fifo } from '../../base/fifo.js';
import { ClusterError, FRAGMENT_BYTES } from '../../protocol/sessions.js';
import { DURABLE } from '../../replication/durable/mode.js';
import { LATER } from '../../replication/replicated-engine.js';
import type { ClientEnd } from '../../replication/sessions/client-end.js';
import type { OpenCall, PartHost } from '../../replication/sessions/part.js';
import { SESSIONS } from '../../replication/sessions/session-engine.js';
import { DefinedOperations, HANDLER_FAILED, NOT_HERE, own } from '../protocol/defined.js';
import { Invocation, type Write } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { JOB_COST } from './interpreter.js';
import { GroupKind, type Dependencies, type Group, type Task, type TaskResult } from './jobs.proto.js';
import { Runner, type JobEnd } from './runner.js';
import { uidOf } from './submissions.js';
import { KEY_COST } from './transaction.js';
import { UndoLog } from './undo-log.js';
import { Watches } from './watches.js';

/** The reads of one client in a job. */
const TURN_READS = 64;
/** The interval at which a client that is behind with its output is looked at again. */
const RETRY_MS = 10;
/** The most comparisons of one watch's prefixes with the keys that were written while its read ran. */
const MAX_COMPARISONS = 2000;
/** The time in which the clients of a failed member arrive on the others. */
const FAILOVER_MS = 10_000;
/** A watch whose read runs on another node can only poll. */
const ELSEWHERE: Dependencies = { keys: [], prefixes: [], usesTime: true };
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

interface Read extends Task {
  readonly name: string;
  readonly isWatch: boolean;
  /** The index of the state that a watch asks for. */
  readonly position: number | undefined;
  readonly call: OpenCall<object>;
  isOver: boolean;
}

/** Answers the reads of this node's clients. They have a thread of their own, so that reads and changes do not wait for each other. */
export class Reads {
  runner: Runner;
  private readonly watches: Watches;
  private readonly undo: UndoLog;
  /** In the order in which the clients get their turns. A read stays here while the thread has it. */
  private readonly queues = new Map<ClientEnd, Fifo<Read>>();
  private running: Read[] = [];
  /** The index of the state that those reads see. */
  private runningAt = 0;
  /** Since the last job began. */
  private hasNewCode = false;
  /** A node has no thread for reads until its first one, and `loading` lasts until that thread has the keys. */
  private phase: 'unused' | 'loading' | 'serving' = 'unused';
  private failoverEndsAt = -Infinity;
  private readonly timer: Timer;

  constructor(
    part: PartHost<unknown>,
    private readonly host: DefinedEngine,
  ) {
    this.watches = new Watches(part.clock);
    this.undo = new UndoLog(part.clock);
    this.timer = part.clock.timer(() => host[SESSIONS].ends.batched(() => this.work()));
    this.runner = new Runner(
      host,
      part.clock,
      (end) => host[SESSIONS].ends.batched(() => this.ended(end)),
      () => this.timer.start(0),
    );
    part.serveRead(DefinedOperations.read, (invocation, call) => this.add(invocation, call, false));
    part.serveQuery(DefinedOperations.wait, (invocation, call) => this.add(invocation, call, true));
  }

  writing(key: string): void {
    this.undo.writing(this.applied, key, this.host.current.keys);
  }

  written(write: Write): void {
    this.runner.written(write);
    this.watches.written(write.key);
  }

  /** Looks for work in a later turn, after a change of the state or of the members. */
  wake(): void {
    if ((this.needsUpdate || this.prefersExecutor) && !this.timer.running) this.timer.start(0);
  }

  memberLeft(): void {
    this.failoverEndsAt = this.host.context.clock.now() + FAILOVER_MS;
  }

  /** A snapshot or a migration has replaced the keys. */
  reset(): void {
    this.runner.dropCopy();
    this.undo.reset(this.applied);
    this.watches.wakeAll();
  }

  codeChanged(): void {
    this.hasNewCode = true;
    this.watches.wakeAll();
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

  private add(invocation: Invocation, call: OpenCall<object>, isWatch: boolean): typeof LATER {
    if (this.phase === 'unused' && own(this.host.code.reads, invocation.name) !== undefined) this.phase = 'loading';
    const end = call.connection as ClientEnd;
    const request = Invocation.encode(invocation);
    const { watchers } = this.undo;
    if (isWatch ? !watchers.has(end) : invocation.startsWatch) this.undo.watch(end, this.applied);
    let position = isWatch ? invocation.position : undefined;
    if (position !== undefined && invocation.startsWatch) position = Math.max(position, watchers.get(end)!);
    const read = { operation: 0, request, name: invocation.name, isWatch, position, call, isOver: false };
    call.onCancel = () => (read.isOver = true);
    if (!this.queues.has(end)) this.queues.set(end, new Fifo());
    this.queues.get(end)!.push(read);
    this.host[SESSIONS].ends.charge(end, KEY_COST + request.length);
    if (!this.runner.isBusy || this.prefersExecutor) this.timer.start(0);
    return LATER;
  }

  private work(): void {
    const { host, queues } = this;
    if (this.prefersExecutor && !host[SESSIONS].ends.isPaused) this.passToExecutor();
    if (this.runner.isBusy) return;
    const runner = (this.runner = this.runner.current());
    this.undo.trim();
    this.running = host[SESSIONS].ends.isPaused ? [] : this.choose();
    if (this.running.length === 0 && !this.needsUpdate) return queues.size > 0 ? this.timer.start(RETRY_MS) : undefined;
    const groups = this.running.map((read): Group => {
      const end = read.call.connection as ClientEnd;
      const caller = { nodeId: end.satellite || host.context.nodeId, pid: end.pid, ...uidOf(end) };
      const kind = read.isWatch && read.position === undefined ? GroupKind.WATCHES : GroupKind.READS;
      return { kind, serial: 0, caller, tasks: [read] };
    });
    this.hasNewCode = false;
    this.runningAt = this.indexFor(this.running[0]);
    const earlier = this.runningAt < this.applied ? this.undo.valuesAt(this.runningAt) : undefined;
    runner.run(groups, host.timeAfter(host.current.header.time), earlier);
  }

  /** The thread has one copy, so a job takes only reads with the same index. */
  private indexFor(read: Read | undefined): number {
    return read?.position !== undefined && this.undo.has(read.position) ? read.position : this.applied;
  }

  /** Reads may be waiting already, because a failed member's clients can arrive before the ring has changed. */
  private passToExecutor(): void {
    for (const queue of this.queues.values()) {
      for (let at = 0; at < queue.length; at++) {
        const read = queue.at(at)!;
        if (read.isOver || read.isWatch) continue;
        read.isOver = true;
        read.call.fail(new ClusterError(NOT_HERE, ''));
      }
    }
  }

  private choose(): Read[] {
    const chosen: Read[] = [];
    let cost = 0;
    for (const [end, queue] of this.queues) {
      while (queue.length > 0 && !this.needsThread(queue.at(0)!))
        this.host[SESSIONS].ends.charge(end, -KEY_COST - queue.shift()!.request.length);
      if (queue.length === 0) this.queues.delete(end);
      // Large replies must not pile up.
      if (end.backlog >= FRAGMENT_BYTES) continue;
      for (let at = 0; at < Math.min(queue.length, TURN_READS); at++) {
        const read = queue.at(at)!;
        if (this.needsThread(read) && this.indexFor(read) === this.indexFor(chosen[0] ?? read)) chosen.push(read);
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
    if (read.isWatch && read.position === undefined) this.watches.add(read.call, ELSEWHERE);
    else read.call.fail(new ClusterError(NOT_HERE, ''));
    return false;
  }

  private ended({ groups, blamed }: JobEnd): void {
    const { queues } = this;
    const isPaused = this.host[SESSIONS].ends.isPaused;
    if (this.runner.isLoaded) this.phase = 'serving';
    const served = new Set<ClientEnd>();
    this.running.forEach((read, at) => {
      const result = isPaused ? undefined : groups[at]?.results[0];
      if (blamed?.tasks.has(read)) read.call.fail(new ClusterError(HANDLER_FAILED, blamed.text));
      else if (result === undefined) return;
      else if (!read.isOver) this.answer(read, result);
      read.isOver = true;
      served.add(read.call.connection as ClientEnd);
    });
    for (const end of served) {
      const queue = queues.get(end)!;
      queues.delete(end);
      queues.set(end, queue);
    }
    this.running = [];
    // The replies leave first, because they count as backlog until then.
    this.timer.start(0);
  }

  private answer({ call, isWatch, position }: Read, { error, body, unchanged }: TaskResult): void {
    if (error !== '') call.fail(new ClusterError(error, decoder.decode(body)));
    else if (!isWatch) call.reply(body);
    else if (position !== undefined) call.reply({ position: this.runningAt, result: body });
    else if (unchanged === undefined || this.wasWrittenMeanwhile(unchanged)) call.reply({});
    else this.watches.add(call, unchanged);
  }

  /** The answer may be yes without need, which costs the client one more read. */
  private wasWrittenMeanwhile({ keys, prefixes }: Dependencies): boolean {
    const { hasCopy } = this.runner;
    const stale = this.runner.staleKeys();
    if (!hasCopy || this.hasNewCode || stale.size * prefixes.length > MAX_COMPARISONS) return true;
    for (const prefix of prefixes) for (const key of stale) if (key.startsWith(prefix)) return true;
    return keys.some((key) => stale.has(key));
  }
}
