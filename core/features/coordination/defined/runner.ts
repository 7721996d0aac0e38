import { withName } from '../../../base/node-list.js';
import type { Clock, Timer } from '../../../base/clock.js';
import { attempt } from '../../../base/errors.js';
import type { Budget } from '../budget/budget.js';
import { NO_BYTES, own } from '../protocol/defined.js';
import { Invocation, NodeCode, type Write } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import { JOB_COST, costOf } from './interpreter.js';
import { GroupKind, Job, Outcome, type Group, type Task } from './jobs.proto.js';
import { settingsText } from './settings.js';
import { KeyCopy, withPages } from './key-copy.js';
import { NO_TASK, SLOW_MS, type Code, type Thread, type ThreadEvent } from './thread.js';
import { UpdateBuffer } from './update-buffer.js';

/** After this many deaths outside of handlers, with no task done in between, the tasks that wait for the thread fail. */
const MAX_DEATHS = 3;
/** An update takes as long as this many bytes of a new copy. */
const UPDATE_BYTES = 4096;
/** A copy is dropped when it lacks this many updates more than a new one is worth, so that an idle thread stops costing a lookup per write. */
const MAX_SURPLUS_UPDATES = 10_000;
/** An idle thread gets the writes to a large state in batches of this cost, which take a few milliseconds. */
const MAX_LAG = JOB_COST / 2;
/** More than one job can write, so that a copy gains on the executor. */
const MAX_UPDATES_COST = 2 * JOB_COST;
/** A thread that ends twice within this time is started only by calls for as long, so that it does not keep a CPU busy with copies. */
const BACKOFF_MS = 60_000;

const NO_VALUES: ReadonlyMap<string, Uint8Array> = new Map();

/** The end of a job. A task without a result that is not blamed has to be given again. */
export interface JobEnd extends Pick<Outcome, 'groups'> {
  /** The tasks that have to fail, because the thread has died, and the reason. */
  readonly blamed?: { readonly tasks: ReadonlySet<Task>; readonly text: string };
}

/** The engine's end of one thread. Each job updates the thread's copy of the keys, so an idle thread costs little. */
export class Runner {
  /** The first writes since the thread was last current, if the state is large, where a lookup is slow. */
  private readonly buffered = new UpdateBuffer();
  /** The other keys that were written since then. The thread gets their latest values after the buffered writes. */
  private readonly stale = new Set<string>();
  /** The values that the thread has or gets in the place of the present ones. */
  private earlier = NO_VALUES;
  /** Whether the thread has or is getting a copy, to which `stale` refers. */
  hasCopy = false;
  /** The thread knows nothing of the groups before this one. */
  firstSerial = 1;
  private lastSerial = 0;
  private committed = 0;
  private dropsDraft = false;
  /** The last job has brought the copy up to date. */
  private wasCurrent = false;
  /** The rest of a new copy. */
  private uncopied: KeyCopy | undefined;
  private budget: Budget | undefined;
  private voters: readonly NodeCode[] | undefined;
  private settings = '';
  private code: Code | undefined;
  private thread: Thread | undefined;
  private groups: readonly Group[] | undefined;
  /** The last task that has returned, which may have left work running. */
  private previous: Task | undefined;
  private deaths = 0;
  private diedAt = -Infinity;
  private backoffEndsAt = -Infinity;
  /** The cost of the writes since the copy was last current. */
  private lag = 0;
  private sentAt = 0;
  /** The runner with the next code. */
  private successor: Runner | undefined;
  /** While this one is a successor: its code, and whether it has yet to get all keys. */
  private standby: { readonly code: Code; isLoading: boolean } | undefined;
  private readonly timer: Timer;

  /** @param wake asks the owner to look for work, which includes `needsUpdate` */
  constructor(
    private readonly host: DefinedEngine,
    clock: Clock,
    private ended: (end: JobEnd) => void,
    private wake: () => void,
  ) {
    this.timer = clock.timer(() => this.wake());
  }

  /** The next job also waits for a successor that has to run it. */
  get isBusy(): boolean {
    return this.groups !== undefined || this.dueSuccessor?.isBusy === true;
  }

  /** Whether the thread has been sent all keys, apart from the `stale` ones. */
  get isLoaded(): boolean {
    return this.hasCopy && this.uncopied === undefined;
  }

  /** Whether the thread should get a job without tasks, so that the next call does not wait for a large state. */
  get needsUpdate(): boolean {
    const { host } = this;
    if (!host.isLarge || this.isBusy) return false;
    if (this.isLoaded && this.lag < MAX_LAG && this.dueSuccessor === undefined) return false;
    if (!host.runsHandlers || host.isMigrating || host.code.version !== host.current.header.version) return false;
    return this.hasCopy || host.context.clock.now() >= this.backoffEndsAt;
  }

  /**
   * Has a second thread import this code and get the keys while the first one serves, so that calls do not wait for that. Returns
   * true when it has, or if the first is not in use.
   */
  prepare(code: Code): boolean {
    if (this.successor?.standby!.code === code) return !this.successor.standby!.isLoading;
    this.dropSuccessor();
    if ((this.lastSerial === 0 && !this.hasCopy) || code === this.code) return true;
    const update = (): void => this.updateSuccessor();
    const next = new Runner(this.host, this.host.context.clock, update, update);
    next.standby = { code, isLoading: true };
    (this.successor = next).run([], 0);
    return false;
  }

  dropSuccessor(): void {
    // A job may be waiting for it.
    if (this.dueSuccessor !== undefined) this.timer.start(0);
    this.successor?.close();
    this.successor = undefined;
  }

  /** The runner for the code that serves now. Call it between jobs. */
  current(): Runner {
    const { dueSuccessor: next, ended, wake, lastSerial } = this;
    if (next === undefined || next.isBusy) return this;
    this.close();
    return Object.assign(next, { standby: undefined, ended, wake, lastSerial, firstSerial: lastSerial + 1 });
  }

  /** Opens a thread with the code that serves now. */
  open(): void {
    const { code } = this.standby ?? this.host;
    if (code === this.code || this.isBusy) return;
    this.thread?.close();
    this.dropOwnCopy();
    this.code = code;
    this.deaths = 0;
    this.diedAt = this.backoffEndsAt = -Infinity;
    this.thread = this.host.openThread(code, (event) => this.onEvent(event));
  }

  /** Numbers the groups. If the copy is far behind, the job only updates a part of it, and ends without results. */
  run(groups: Group[], now: number, earlier = NO_VALUES): void {
    this.open();
    if (earlier !== this.earlier) this.useValues(earlier);
    const { committed, dropsDraft } = this;
    const { current, quota, context } = this.host;
    const clears = !this.hasCopy;
    if (clears) this.uncopied = new KeyCopy(current.keys.entries);
    const pages = this.uncopied?.take() ?? [];
    if (this.uncopied?.isComplete) this.uncopied = undefined;
    const updates = this.uncopied === undefined ? this.takeUpdates() : [];
    const isCurrent = this.uncopied === undefined && this.stale.size === 0;
    const voters = this.host.agreement.votersFor(this.code!);
    for (const group of groups) group.serial = ++this.lastSerial;
    const job: Job = { clears, committed, dropsDraft, updates, now, voters: [], groups: isCurrent ? groups : [] };
    if (clears || voters !== this.voters) job.voters = voters.map((voter) => NodeCode.encode(voter));
    const settings = settingsText(context);
    if (clears || settings !== this.settings) job.settings = this.settings = settings;
    if (clears) job.summary = current.keys.summary;
    if (clears || this.host.budget.current !== this.budget) job.budget = this.budget = this.host.budget.current;
    const { shared } = this.host.budget;
    if (shared !== undefined) job.sharedHeap = shared;
    if (quota < Number.MAX_SAFE_INTEGER) job.quota = Math.max(0, Math.floor(quota));
    this.voters = voters;
    this.wasCurrent = isCurrent;
    if (isCurrent) this.lag = 0;
    this.hasCopy = true;
    this.dropsDraft = false;
    this.groups = groups;
    this.sentAt = context.clock.now();
    const encoded = Job.encode(job);
    this.thread!.send(withPages(this.uncopied === undefined ? this.buffered.prependTo(encoded) : encoded, pages));
  }

  /** A group's writes are committed. */
  commit(serial: number, writes: readonly Write[]): void {
    const isInThread = serial >= this.firstSerial;
    if (isInThread) this.committed = serial;
    // The thread takes the updates after its own writes, so an earlier value would undo those.
    if (isInThread) this.dropBufferedValues();
    const lacking = isInThread ? this.successor : this;
    if (lacking !== undefined) for (const write of writes) lacking.written(write);
  }

  /** All keys that were written since the thread was last updated. */
  staleKeys(): ReadonlySet<string> {
    this.dropBufferedValues();
    return this.stale;
  }

  /** The writes of all other groups so far are void. */
  dropDraft(): void {
    this.dropsDraft = true;
  }

  written(write: Write): void {
    this.successor?.written(write);
    if (!this.hasCopy) return;
    const { key, value } = write;
    this.lag += costOf({ key, length: value.length });
    if (this.host.isLarge && this.lag <= MAX_UPDATES_COST) this.buffered.add(write);
    else this.stale.add(key);
    if (this.stale.size > this.host.current.keys.storedBytes / UPDATE_BYTES + MAX_SURPLUS_UPDATES) this.dropOwnCopy();
    if (this.standby !== undefined && !this.timer.running && this.needsUpdate) this.timer.start(0);
  }

  dropCopy(): void {
    this.dropOwnCopy();
    this.successor?.dropOwnCopy();
    this.successor?.timer.start(0);
  }

  /** The successor, once its code has to serve. */
  private get dueSuccessor(): Runner | undefined {
    return this.successor !== undefined && this.successor.standby!.code === this.host.code ? this.successor : undefined;
  }

  /** The successor stays current while the other members load theirs. A deployment does not wait for one whose thread has ended. */
  private updateSuccessor(): void {
    const next = this.successor!;
    if (next.isBusy) return;
    next.standby!.isLoading &&= next.diedAt === -Infinity && !(next.hasCopy && next.wasCurrent);
    if (next === this.dueSuccessor) this.wake();
    else if (next.standby!.isLoading || next.needsUpdate) next.run([], 0);
  }

  private close(): void {
    this.timer.stop();
    this.thread!.close();
  }

  private dropOwnCopy(): void {
    this.hasCopy = false;
    this.uncopied = undefined;
    this.earlier = NO_VALUES;
    this.stale.clear();
    this.buffered.clear();
    this.firstSerial = this.lastSerial + 1;
  }

  private useValues(earlier: ReadonlyMap<string, Uint8Array>): void {
    this.dropBufferedValues();
    for (const key of this.earlier.keys()) if (!earlier.has(key)) this.stale.add(key);
    for (const [key, value] of earlier) if (this.earlier.get(key) !== value) this.stale.add(key);
    this.earlier = earlier;
  }

  private dropBufferedValues(): void {
    if (!this.buffered.isEmpty) for (const key of this.buffered.takeKeys()) this.stale.add(key);
  }

  private takeUpdates(): Write[] {
    const updates: Write[] = [];
    let cost = 0;
    for (const key of this.stale) {
      if (cost >= MAX_UPDATES_COST) break;
      const value = this.earlier.get(key) ?? this.host.current.keys.get(key)?.value ?? NO_BYTES;
      updates.push({ key, value });
      cost += costOf({ key, length: value.length });
    }
    if (updates.length < this.stale.size) for (const { key } of updates) this.stale.delete(key);
    else if (updates.length > 0) this.stale.clear();
    return updates;
  }

  private onEvent(event: ThreadEvent): void {
    const { incidents, context } = this.host;
    switch (event.kind) {
      case 'done':
        return this.done(Outcome.view(event.outcome));
      case 'died':
        return this.died(event.task, event.cause, event.isPlanned);
      case 'lost':
        return this.lost();
      case 'slow':
        return this.slow(event.task);
      case 'stray':
        return incidents.stray(event.origin, event.stack);
      case 'warning':
        return context.log.log('warning', event.text);
      case 'handler-line':
        return this.host.writeLine(event);
    }
  }

  private done(outcome: Outcome): void {
    for (const usage of outcome.usage) this.host.usage.add(this.code!, usage);
    const last = outcome.groups.length - 1;
    if (last >= 0) {
      if (!outcome.groups[last]!.hasMore) this.deaths = 0;
      this.previous = this.groups![last]!.tasks[outcome.groups[last]!.results.length - 1];
    }
    this.groups = undefined;
    this.ended(outcome);
  }

  private slow(task: number): void {
    const { name, incidents, context } = this.host;
    if (this.groups![0]!.kind === GroupKind.MIGRATION)
      return context.log.log(
        'notice',
        `Service ${name} is still migrating its state on node ${withName(context.nodeId, context.log)}`,
      );
    const handler = this.nameOf(this.tasks[task]!);
    incidents.report(handler, `${handler} has run for more than ${SLOW_MS} ms, while other calls had to wait`);
  }

  private threadEnded(): void {
    const now = this.host.context.clock.now();
    if (now - Math.max(this.diedAt, this.backoffEndsAt) < BACKOFF_MS) this.backoffEndsAt = now + BACKOFF_MS;
    this.diedAt = now;
    this.dropOwnCopy();
    // An idle service has no other occasion to replace the thread.
    if (this.host.isLarge) this.timer.start(Math.ceil(Math.max(0, this.backoffEndsAt - now)) + 1);
  }

  private lost(): void {
    const hadJob = this.groups !== undefined;
    this.threadEnded();
    this.groups = undefined;
    if (hadJob) this.ended({ groups: [] });
  }

  private died(task: number, cause: string, isPlanned = false): void {
    const { tasks, groups, previous } = this;
    const culprit = task === NO_TASK ? undefined : tasks[task];
    const subject = culprit ? this.nameOf(culprit) : `code of service ${this.host.name} outside its handlers`;
    const text = `${subject}${!culprit && previous ? `, after ${this.nameOf(previous)},` : ''} ${cause}`;
    if (!isPlanned) this.host.incidents.report(subject, text);
    if (culprit !== undefined) this.countDeath(culprit);
    this.threadEnded();
    this.groups = this.previous = undefined;
    if (groups === undefined) return;
    if (culprit === undefined && (tasks.length === 0 || ++this.deaths < MAX_DEATHS)) return this.ended({ groups: [] });
    this.ended({ groups: [], blamed: { tasks: new Set(culprit ? [culprit] : tasks), text } });
  }

  /** The thread has taken its counts with it, so the whole time of the job is charged to the task that has ended it. */
  private countDeath(culprit: Task): void {
    const { usage, context } = this.host;
    const name = handlerOf(culprit);
    const group = this.groups!.find(({ tasks }) => tasks.includes(culprit))!;
    const ofClients = own(this.code!.reads, name) === undefined ? 'changes' : 'reads';
    const kind =
      group.kind === GroupKind.MIGRATION ? 'migrate' : group.kind === GroupKind.TIMERS ? 'timers' : ofClients;
    usage.add(this.code!, { kind, name, calls: 1, errors: 1, micros: 1000 * (context.clock.now() - this.sentAt) });
  }

  private get tasks(): Task[] {
    return this.groups?.flatMap(({ tasks }) => tasks) ?? [];
  }

  private nameOf(task: Task): string {
    return `${this.host.name}.${handlerOf(task).slice(0, 100)}`;
  }
}

function handlerOf({ request }: Task): string {
  return attempt(() => Invocation.view(request).name) ?? '?';
}
