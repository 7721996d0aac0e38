import { concat } from '../../../base/bytes.js';
import type { Timer } from '../../../base/clock.js';
import { ChangeBatch } from '../../../client/protocol/sessions.proto.js';
import { lastNumber } from '../../../replication/sessions/table.js';
import type { Entry } from '../engine/map/entry.js';
import { HANDLER_FAILED, NO_BYTES, invocationOf } from '../protocol/defined.js';
import { Invocation, type Submission, type Write } from '../protocol/defined.proto.js';
import { decodeValue } from '../protocol/values.js';
import { BatchPlan, type Progress } from './batch-plan.js';
import { Draft } from './draft.js';
import { withEnd } from './effects/completion.js';
import type { DefinedEngine } from './engine.js';
import { JOB_COST, costOf, encodeWrites } from './interpreter.js';
import { GroupKind, type Group, type Task } from './jobs.proto.js';
import { Runner, type JobEnd } from './runner.js';
import { afterFailure, withStart } from './timers.js';
import { KEY_COST } from './transaction.js';

/** Two of these are well within the time after which a node passes over an executor. */
const HEARTBEAT_MS = 200;
/** More than the calls of one job. */
const MAX_VERDICTS = 10_000;
/** The pieces of a migration that are proposed at a time. */
const MIGRATION_WINDOW = 4;

/** Has a thread run handlers ahead of the log, and proposes their effects. README.md explains why any node may do that at any time. */
export class Executor {
  runner: Runner;
  /** A submission stays here while the thread runs it. */
  private readonly inbox = new Set<Submission>();
  private draft: Draft | undefined;
  /** The job that the thread has. Its end waits here while this node cannot propose. */
  private job: { readonly finish: (end: JobEnd) => void; end?: JobEnd } | undefined;
  /** Why calls and timers have to fail without running again: each has cost a thread. */
  private readonly callVerdicts = new Map<string, string>();
  private readonly timerVerdicts = new Map<string, string>();
  /** The handlers whose last timer has cost a thread. Their timers run last, since each may take the whole time limit. */
  private readonly suspects = new Set<string>();
  /** The timers of the last job that have not been written since. */
  private givenTimers = new Set<string>();
  /** Timers and clients alternate. */
  private isTimersTurn = true;
  /** The submissions and the head of the log at the last beat, and the last heartbeat. */
  private seen: readonly Submission[] = [];
  private seenHead = 0;
  private lastHeartbeat = 0;
  private readonly timer: Timer;
  private readonly heartbeat: Timer;

  constructor(private readonly host: DefinedEngine) {
    this.timer = host.context.clock.timer(() => this.work());
    this.heartbeat = host.context.clock.timer(() => this.beat());
    this.runner = new Runner(
      host,
      host.context.clock,
      (end) => {
        this.job!.end = end;
        this.work();
      },
      () => this.wake(),
    );
  }

  /** The submissions of one turn go to the thread together. */
  take(submission: Submission): void {
    this.inbox.add(submission);
    this.wake();
  }

  /** Looks for work in a later turn. */
  wake(): void {
    const hasWork = this.job
      ? this.job.end !== undefined
      : this.inbox.size > 0 || this.host.hasDueWork || this.runner.needsUpdate;
    if (hasWork && !this.timer.running) this.timer.start(0);
  }

  /** Every member keeps a thread ready, so that it can take over at once. */
  prepare(): void {
    if (this.job === undefined) (this.runner = this.runner.current()).open();
  }

  /** The writes of a piece of any node are in the state. */
  committed(id: number, writes: readonly Write[]): void {
    this.runner.commit(this.draft?.proposed.get(id)?.serial ?? 0, writes);
  }

  timerWritten(key: string): void {
    this.draft?.timers.delete(key);
    this.timerVerdicts.delete(key);
    this.host.effectRuns.timerWritten(key);
    this.givenTimers.delete(key);
  }

  /** A piece of any node has been applied, or was void. */
  settled(id: number, isApplied: boolean): void {
    const isOwn = this.draft?.proposed.has(id) === true;
    if (isOwn && isApplied) this.draft!.applied(id);
    else if (isOwn || isApplied) this.dropDraft();
  }

  /** A snapshot or a migration has replaced the keys. A change of the ring does not end the draft, because proposals outlast it. */
  reset(): void {
    this.dropDraft();
    this.runner.dropCopy();
    this.timerVerdicts.clear();
    this.givenTimers.clear();
  }

  dropSubmissions(): void {
    this.inbox.clear();
  }

  dropDraft(): void {
    this.draft = undefined;
    this.runner.dropDraft();
  }

  private work(): void {
    const { host, inbox, job } = this;
    if (!host.mayExecute || this.runner.isBusy) return;
    this.job = undefined;
    job?.finish(job.end!);
    const runner = (this.runner = this.runner.current());
    if (inbox.size === 0 && !(host.hasDueWork && host.isInCharge)) return this.standBy();
    if (!host.runsHandlers || host.code.version !== host.current.agreedVersion) return this.refuseAll();
    runner.open();
    const draft = (this.draft ??= new Draft(host));
    // A new thread gets the writes of the last one when they are committed.
    if (draft.dependsOnGroupsBefore(runner.firstSerial) || draft.proposed.has(draft.migration)) return;
    // The thread, or the need for it, has ended in the middle of a migration's pieces.
    if (!runner.hasCopy || !host.isMigrating) draft.isOpen = false;
    draft.time = host.timeAfter(draft.time);
    if (host.isMigrating) return host.isInCharge ? this.migrate(draft) : this.refuseAll();
    draft.claim = 0;
    this.runEffects();
    this.failTimers(draft);
    this.recordSettings(draft);
    if (this.isTimersTurn || inbox.size === 0) this.runTimers(draft);
    if (this.job === undefined) this.runChanges(draft);
    if (this.job === undefined) this.standBy();
  }

  /** Any member may be the next executor. */
  private standBy(): void {
    if (!this.runner.needsUpdate) return;
    this.job = { finish: () => undefined };
    this.runner.run([], 0);
  }

  private start(draft: Draft, groups: Group[], finish: (end: JobEnd) => void): void {
    this.job = { finish };
    this.runner.run(groups, draft.time);
    if (!this.heartbeat.running) this.heartbeat.start(HEARTBEAT_MS);
  }

  private get hasDueEffects(): boolean {
    const { host } = this;
    return host.effectRuns.needsExecutor && host.isInCharge && !host.isMigrating;
  }

  /** Only the author starts effects, so that their limits hold for the cluster. The first heartbeat makes this node the author. */
  private runEffects(): void {
    if (!this.hasDueEffects) return;
    if (this.host.author === this.host.context.nodeId) this.host.effectRuns.scheduler.startDue();
    if (!this.heartbeat.running) this.heartbeat.start(HEARTBEAT_MS);
  }

  /** This comes before the transactions that start effects, so no backup has an effect without the record. */
  private recordSettings(draft: Draft): void {
    const write = this.host.effectRuns.settings.update;
    if (write === undefined || draft.timers.has(write.key)) return;
    draft.timers.add(write.key);
    draft.propose(encodeWrites([write]), { version: this.host.code.version });
  }

  private migrate(draft: Draft): void {
    const { current, code } = this.host;
    const { attempts } = this.host.agreement;
    const [from, to] = [current.header.version, code.version];
    const end = (writes: Uint8Array, failure: string): void => {
      draft.propose(writes, { version: failure === '' ? to : from, failure });
      draft.migration = draft.head;
      draft.claim = 0;
    };
    const known = draft.isOpen ? undefined : attempts.failure(current);
    if (known !== undefined) return end(encodeWrites([known.write]), known.text);
    // Of the nodes that take themselves for the executor, the log accepts one claim.
    draft.claim ||= draft.proposeHeartbeat('');
    if (draft.proposed.has(draft.claim)) return;
    if (draft.proposed.size >= MIGRATION_WINDOW) return;
    const kind = draft.isOpen ? GroupKind.MIGRATED : GroupKind.MIGRATION;
    const tasks = [{ operation: 0, request: Invocation.encode(invocationOf('migrate', [from])) }];
    this.start(draft, [{ kind, serial: 0, tasks }], ({ groups: [done], blamed }) => {
      attempts.verdict = blamed && `${HANDLER_FAILED}: ${blamed.text}`;
      if (done === undefined || draft !== this.draft) return;
      if (done.hasMore) return draft.proposePart(done.writes);
      const writes = concat([done.writes, encodeWrites(attempts.cleanUp(this.host.current))]);
      end(writes, done.results.map(({ body }) => decodeValue(body)).join());
    });
  }

  /** This comes before any job of a new thread or draft, so no uncommitted write has moved these timers. */
  private failTimers(draft: Draft): void {
    if (this.timerVerdicts.size === 0) return;
    const { current, code } = this.host;
    const verdicts = [...this.timerVerdicts].filter(([key]) => !draft.timers.has(key));
    const writes = verdicts.map(([key, text]) => {
      const end = this.host.effectRuns.scheduler.ends.get(key);
      // Without a result, nothing in the timer would keep a run that has returned from being repeated.
      const isFinal = end?.isFinal || (end?.hasReturned && end.result === undefined);
      return afterFailure(withStart(withEnd(current.keys.get(key)!, end), draft.time), text, code, isFinal);
    });
    for (const { key } of writes) draft.timers.add(key);
    if (writes.length > 0) draft.propose(encodeWrites(writes), { version: code.version });
  }

  private nextTimers(draft: Draft): Entry[] {
    const { host, suspects } = this;
    const { keys } = host.current;
    const { ends } = host.effectRuns.scheduler;
    const timers = [];
    let cost = 0;
    for (const key of chain(ends.keys(), host.dueTimers.ready)) {
      if (cost >= JOB_COST / 2) break;
      if (draft.timers.has(key)) continue;
      timers.push(keys.get(key)!);
      cost += costOf(timers.at(-1)!) + (ends.get(key)?.result?.length ?? 0);
    }
    if (suspects.size === 0) return timers;
    const others = timers.filter(({ value }) => !suspects.has(Invocation.view(value).name));
    return others.length > 0 ? others : timers.slice(0, 1);
  }

  private runTimers(draft: Draft): void {
    const { host, suspects } = this;
    const { due, header } = host.current;
    if (due.size + host.effectRuns.scheduler.ends.size === 0 || !host.isInCharge) return;
    const timers = this.nextTimers(draft);
    if (timers.length === 0) return;
    const tasks = timers.map(
      ({ key, value }) =>
        ({ operation: 0, request: value, key, effectEnd: host.effectRuns.scheduler.ends.get(key) }) as Task,
    );
    const group = { kind: GroupKind.TIMERS, serial: 0, tasks };
    this.givenTimers = new Set(timers.map(({ key }) => key));
    const isUnchanged = (task: Task): boolean => this.givenTimers.has(task.key!);
    const { version } = header;
    this.start(draft, [group], ({ groups: [done], blamed }) => {
      this.isTimersTurn = done === undefined && blamed === undefined;
      if (done !== undefined && suspects.size > 0) suspects.delete(Invocation.view(timers[0]!.value).name);
      for (const { request } of blamed?.tasks ?? []) suspects.add(Invocation.view(request).name);
      for (const task of blamed?.tasks ?? []) if (isUnchanged(task)) this.timerVerdicts.set(task.key!, blamed!.text);
      if (done === undefined || draft !== this.draft) return;
      for (const task of group.tasks.slice(0, done.results.length)) if (isUnchanged(task)) draft.timers.add(task.key!);
      if (done.writes.length > 0) draft.propose(done.writes, { version }, { serial: group.serial });
    });
  }

  private runChanges(draft: Draft): void {
    const plans = this.plan(draft);
    const { version } = this.host.code;
    const finish = ({ groups, blamed }: JobEnd): void => {
      this.isTimersTurn = groups.length > 0;
      if (blamed !== undefined) this.blame(plans, blamed);
      if (draft !== this.draft) return this.host.isInCharge ? undefined : this.refuseAll();
      groups.forEach((done, at) => {
        const plan = plans[at]!;
        const { batch, results, rest } = plan.complete(done.results);
        const { owner, tag } = plan.submission;
        const origin = { owner, tag: rest ? 0 : tag, serial: plan.group.serial, progress: plan.progress };
        draft.propose(done.writes, { version, batch, results }, origin);
        if (this.inbox.delete(plan.submission) && at === groups.length - 1) this.moveToEnd(owner, rest);
      });
    };
    const groups = plans.map(({ group }) => group);
    if (groups.some(({ tasks }) => tasks.length > 0)) this.start(draft, groups, finish);
    else finish({ groups: groups.map(() => ({ results: [], writes: NO_BYTES, hasMore: false })) });
  }

  private plan(draft: Draft): BatchPlan[] {
    const plans: BatchPlan[] = [];
    const planned = new Map<string, Progress>();
    let cost = 0;
    for (const submission of this.inbox) {
      const { owner } = submission;
      const batch = ChangeBatch.view(submission.batch);
      const session = this.host.sessionOf(owner);
      const before =
        planned.get(owner) ??
        draft.sessions.get(owner) ??
        (session && { next: lastNumber(session) + 1, fragments: session.fragments });
      if (session?.attachment !== batch.attachment || batch.first > before!.next) {
        this.refuse(submission);
        continue;
      }
      const plan = new BatchPlan(submission, batch, session, before!, this.callVerdicts);
      plans.push(plan);
      planned.set(owner, plan.progress);
      cost += submission.batch.length + KEY_COST * (4 + batch.calls.length);
      if (cost >= JOB_COST || plan.hasVerdict) break;
    }
    return plans;
  }

  private blame(plans: readonly BatchPlan[], { tasks, text }: NonNullable<JobEnd['blamed']>): void {
    const verdicts = this.callVerdicts;
    for (const plan of plans)
      plan.group.tasks.forEach((task, at) => tasks.has(task) && verdicts.set(plan.idOf(at), text));
    for (const id of verdicts.keys()) if (verdicts.size > MAX_VERDICTS) verdicts.delete(id);
  }

  /** The client whose call has ended a job lets the others go first. */
  private moveToEnd(owner: string, rest: Submission | undefined): void {
    const { inbox } = this;
    const later = [...inbox].filter((submission) => submission.owner === owner);
    for (const submission of rest ? [rest, ...later] : later) {
      inbox.delete(submission);
      inbox.add(submission);
    }
  }

  /** Tells the nodes that wait for a busy thread or for effects that this executor has not stalled, because they would repeat its work. */
  private beat(): void {
    const { host, inbox } = this;
    const owners = new Set(this.seen.filter((one) => inbox.has(one)).map(({ owner }) => owner));
    const { head } = host.current.header;
    const isQuiet = head === this.seenHead;
    this.seen = [...inbox];
    this.seenHead = head;
    if (this.job === undefined && !this.hasDueEffects) return;
    this.heartbeat.start(HEARTBEAT_MS);
    if (!host.mayExecute || this.draft?.proposed.has(this.lastHeartbeat)) return;
    if (this.draft === undefined && !host.isInCharge) return this.refuseAll();
    if (owners.size === 0 && isQuiet && host.hasDueWork) owners.add('');
    for (const owner of owners) this.lastHeartbeat = (this.draft ??= new Draft(host)).proposeHeartbeat(owner);
  }

  private refuseAll(): void {
    for (const submission of this.inbox) this.refuse(submission);
  }

  /** A void piece makes the client's node submit again. */
  private refuse(submission: Submission): void {
    this.inbox.delete(submission);
    this.host.propose({ ...submission, base: 0, id: 0, first: true, last: true, bytes: NO_BYTES });
  }
}

function* chain<T>(...parts: Iterable<T>[]): Iterable<T> {
  for (const part of parts) yield* part;
}
