import { concat } from '../../base/bytes.js';
import type { Steps } from '../../base/turns.js';
import type { Departure, DepartureAnswer } from '../../host/departure.js';
import type { Upgrade } from '../../host/durability.js';
import type { PluginContext } from '../../host/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { Nothing, ordered } from '../../protocol/operations.js';
import { DEFINITION, Notices } from '../../protocol/sessions.js';
import { ChangeBatch } from '../../protocol/sessions.proto.js';
import { DURABLE } from '../../replication/durable/mode.js';
import { LATER } from '../../replication/replicated-engine.js';
import type { Activation, EngineIdentity, OrderedContext } from '../../replication/replicated-engine.js';
import type { ClientEnd } from '../../replication/sessions/client-end.js';
import { FOOTPRINT } from '../../replication/sessions/footprint.js';
import type { Part, PartHost } from '../../replication/sessions/part.js';
import { SESSIONS, SessionEngine } from '../../replication/sessions/session-engine.js';
import { lastNumber } from '../../replication/sessions/table.js';
import type { SessionEntry } from '../../replication/sessions/table.js';
import { Entry } from '../engine/map/entry.js';
import { DefinedOperations, NO_BYTES, hasFailed } from '../protocol/defined.js';
import { Effects, Invocation, NodeCode, Piece, RetryRequest, Submission } from '../protocol/defined.proto.js';
import type { Write } from '../protocol/defined.proto.js';
import type { Defined } from '../protocol/definition.js';
import { contentsPage } from './contents.js';
import { effectNames } from './effects/definition.js';
import { EffectScheduler } from './effects/scheduler.js';
import { Executor } from './executor.js';
import { HandlerLog } from './handler-log.js';
import type { HandlerLine } from './handler-log.js';
import { Incidents } from './incidents.js';
import { Interpreter } from './interpreter.js';
import type { InterpreterHost } from './interpreter.js';
import { MigrationAttempts } from './migration-attempts.js';
import { missingHandlers } from './monitoring.js';
import { Reads } from './reads.js';
import { definedRights } from './rights.js';
import { StagedEffects } from './staged-effects.js';
import { DefinedState } from './state.js';
import { Submissions, uidOf } from './submissions.js';
import { SERVICE_THREADS, inlineThread } from './thread.js';
import type { Code, OpenThread, Thread, ThreadListener } from './thread.js';
import { TIMER_PREFIX } from './timers.js';
import type { Transaction } from './transaction.js';
import { UsageTable } from './usage.js';
import { canRun, checkRemainingCode, failureOf, obstacleOf } from './versions.js';

const SUBMIT = ordered(32, Submission, Nothing);
const PIECE = ordered(33, Piece, Nothing);
/** The time does not go back with a change of executor, unless a clock was wrong by more than this. */
const MAX_SKEW_MS = 60_000;
/** The failures of timers get at most one line in the log in this time. */
const TIMER_LOG_MS = 500;

class StatePart implements Part<DefinedState> {
  readonly id = 1;
  readonly [FOOTPRINT] = { size: () => this.host.state.keys.storedBytes, growth: () => 0 };
  readonly stage = () => new DefinedState();
  readonly snapshot = (state: DefinedState) => state.snapshot();
  readonly load = (stage: DefinedState, record: Uint8Array) => stage.load(record);
  readonly expired = (key: string) => void this.host.state.due.add(key);

  constructor(readonly host: PartHost<DefinedState>) {}
}

/** The sessions of a defined service, whose log has the effects of calls and not the calls. See README.md. */
export class DefinedEngine extends SessionEngine {
  readonly [DEFINITION] = true;
  readonly grantedRequests = 'all';
  /** The members whose code fits the state. */
  candidates: readonly number[] = [];
  obstacle: string | undefined;
  /** For the simulator's checks. */
  observer: { run(handle: () => Transaction): Transaction; applied(revision: number): void } | undefined;
  readonly incidents: Incidents;
  readonly effectRuns: EffectScheduler = new EffectScheduler(this);
  readonly usage = new UsageTable();
  readonly attempts: MigrationAttempts;
  private readonly host = this.part(StatePart).host;
  private readonly replica = this[DURABLE]!.replica;
  private readonly reads: Reads = new Reads(this.host, this);
  private readonly submissions: Submissions = new Submissions(this.nodeId, this.clock, this);
  private readonly inlineLog = new HandlerLog(
    () => this.clock.now(),
    (line) => this.writeLine(line),
  );
  private readonly executor: Executor;
  private readonly earlier: readonly Code[];
  private staged: StagedEffects | undefined;
  private timerLoggedAt = -Infinity;
  private loggedWarning: string | undefined;

  constructor(
    readonly context: PluginContext,
    readonly installed: Code,
    logLimits: EngineIdentity['logLimits'] = {},
  ) {
    super(context, { id: installed.id, name: installed.name, logLimits }, [(host) => new StatePart(host)]);
    this.executor = new Executor(this);
    this.attempts = new MigrationAttempts(installed, context.replaced !== undefined && !installed.isDeployed);
    this.incidents = new Incidents(this.name, context, (incident) =>
      this.command(SUBMIT, { executor: 0, owner: '', tag: 0, batch: NO_BYTES, incident }),
    );
    this.host.serveRead(DefinedOperations.failedTimers, ({ after }) => ({ timers: this.current.failedTimers(after) }));
    this.host.serveRead(DefinedOperations.inspect, (range) => contentsPage(this.host, range));
    this.earlier = (context.replaced ?? [])
      .flatMap((plugin: Partial<Defined>) => plugin[DEFINITION] ?? [])
      // Only a plugin with threads of its own has the capability to open them.
      .filter((code) => code.version < installed.version && ('open' in installed || !('open' in code)));
    this[SESSIONS].delegate = this;
    this[SESSIONS].parts.rights = definedRights(this.name, this.log);
    this.serveVolatile(SUBMIT, (submission, _to, node) => {
      if (submission.incident !== undefined && node !== this.nodeId) this.incidents.add(submission.incident, node);
      if (submission.executor === this.nodeId && this.availability.state !== 'unavailable')
        this.executor.take(submission);
      return LATER;
    });
    this.serve(PIECE, (piece, ordering) => {
      this[SESSIONS].ends.batched(() => this.onPiece(piece, ordering));
      return LATER;
    });
  }

  /** After a reload the previous code serves until all listed nodes have the new one. */
  get code(): Code {
    if (this.current.header.version === this.installed.version) return this.installed;
    return this.earlierCode(this.current.agreedVersion) ?? this.installed;
  }

  get current(): DefinedState {
    return this.host.state;
  }

  get mayExecute(): boolean {
    return this.availability.state === 'serving' && !this.replica.isReplaying && this.replica.requests.takesChanges;
  }

  /** Whether this node is the one to run timers and migrations. */
  get isInCharge(): boolean {
    return this.submissions.executor === this.nodeId;
  }

  /** A timer or a migration waits for an executor. */
  get hasDueWork(): boolean {
    return this.candidates.length > 0 && (this.current.due.size > 0 || this.isMigrating);
  }

  get isMigrating(): boolean {
    return this.current.header.version < this.current.agreedVersion;
  }

  get upgrade(): Upgrade {
    const { version, failure } = this.current.header;
    const problem = failure === '' ? this.obstacle : this.migrationFailure;
    const isOutdated = this.installed.version < version;
    return {
      isMigrating: this.isMigrating,
      isOutdated,
      problem,
      warning: isOutdated ? undefined : missingHandlers(this),
    };
  }

  /** Each member loads it by itself. */
  get isDeployed(): boolean {
    return this.installed.isDeployed === true;
  }

  /** The size up to which the disks let the state grow. */
  get quota(): number {
    return this.replica.quota ?? Infinity;
  }

  /** Whether this member has the state, so that it can run handlers. */
  readonly hasCaughtUp = (node: number): boolean => !this.replica.isBehind(node);

  checkDeparture(departure: Departure): DepartureAnswer {
    // The state may be out of date, and the replica answers for that.
    if (!this.mayServe) return {};
    const { name, current } = this;
    if (this.isMigrating && this.candidates.length > 0)
      return { obstacle: `the state is being migrated to version ${current.agreedVersion}` };
    return checkRemainingCode(name, current, departure, (node) => this.isMember(node) && this.hasCaughtUp(node));
  }

  sessionOf(owner: string): SessionEntry | undefined {
    return this.state.sessions.byOwner.get(owner);
  }

  timeAfter(last: number): number {
    const now = Number(this.machine.epochNs() / 1_000_000n);
    return now < last && last - now < MAX_SKEW_MS ? last : now;
  }

  /** For handlers that run on the node's own thread. */
  get inlineHost(): InterpreterHost {
    return {
      entropy: this.context.entropy,
      now: () => this.clock.now(),
      warn: (text) => this.log.log('warning', text),
      received: (_job, settings) => void (this.inlineLog.settings = settings),
      logOf: (handler) => this.inlineLog.of(handler),
      enter: (_task, _input, run) => this.observer?.run(run) ?? run(),
    };
  }

  writeLine({ severity, handler, text }: HandlerLine): void {
    this.log.log(severity, `${this.name}${handler && `.${handler}`} on node ${this.nodeId}: ${text}`);
  }

  /** The simulator replaces it with a thread that fails. */
  openThread = (code: Code, listener: ThreadListener): Thread =>
    'open' in code
      ? this.context.capability<OpenThread>(SERVICE_THREADS)(code, listener)
      : inlineThread(new Interpreter(code, this.inlineHost), this.clock, listener);

  propose(piece: Piece): void {
    this.command(PIECE, piece);
  }

  takeChanges(end: ClientEnd, batch: Uint8Array, attachment: number): boolean {
    const { submissions } = this;
    if (submissions.isFull) return false;
    if (this.sessionOf(end.owner)?.attachment !== attachment) end.notify(Notices.detached, { attachment });
    else if (this.candidates.length > 0) {
      const tag = submissions.add(end, batch.length);
      const submission = { executor: submissions.executor!, owner: end.owner, tag, batch, ...uidOf(end) };
      if (this.isInCharge) this.executor.take(submission);
      else this.command(SUBMIT, submission);
    }
    return true;
  }

  proceed(): void {
    this.effectRuns.closeOldThreads();
    this.executor.wake();
    this.submissions.expectProgress();
    this[SESSIONS].sendForwarded();
  }

  protected override announcement(): Uint8Array {
    const { version, changes, reads } = this.installed;
    const previous = (this.earlierCode(this.current.header.version) ?? this.earlier[0])?.version ?? 0;
    const operations = [...Object.keys({ ...changes, ...reads }), ...effectNames(this.installed)];
    const code = { node: this.nodeId, version, previous, operations, ...(this.isDeployed && { isDeployed: true }) };
    return concat([NodeCode.encode(code), RetryRequest.encode({ fingerprint: this.attempts.request(this.current) })]);
  }

  protected override activated(activation: Activation): void {
    super.activated(activation);
    const { participants, listed = [] } = activation;
    const { header } = this.current;
    const absent = header.voters.filter(({ node }) => listed.includes(node) && !participants.has(node));
    const present = Array.from(participants.values(), ({ announcement }) => NodeCode.decode(announcement));
    for (const { announcement } of participants.values())
      this.attempts.requested(RetryRequest.decode(announcement).fingerprint);
    // An absent node gets the current deployment when it returns, so an upgrade need not wait for it.
    header.voters = present.some(({ isDeployed }) => isDeployed) ? present : [...present, ...absent];
    header.failure = '';
    header.version ||= this.current.agreedVersion;
    this.restart();
  }

  protected override nodeStopped(): void {
    this.restart();
  }

  protected override stateReplaced(): void {
    this.staged = undefined;
    this.attempts.ended();
    this.executor.reset();
    this.effectRuns.reset();
    super.stateReplaced();
    this.reads.reset();
    this.restart();
  }

  protected override availabilityChanged(): void {
    super.availabilityChanged();
    if (this.availability.state === 'unavailable') {
      this.executor.dropSubmissions();
      this.effectRuns.suspend();
    }
    if (this.availability.state === 'serving') {
      this.attempts.asks = false;
      this.prepareCode();
    }
    this.proceed();
  }

  protected override expired(key: string): void {
    super.expired(key);
    this.proceed();
  }

  private get migrationFailure(): string {
    return this.obstacle ?? failureOf(this.name, this.current, true);
  }

  private prepareCode(): void {
    this.executor.prepare();
    const { warning, isMigrating } = this.upgrade;
    if (isMigrating || warning === this.loggedWarning) return;
    this.loggedWarning = warning;
    if (warning !== undefined) this.log.log('warning', `Service ${this.name} on node ${this.nodeId}: ${warning}`);
  }

  /** A member that has stopped serving has the run 0. */
  private isMember(node: number): boolean {
    return (this.participants.get(node)?.run ?? 0) !== 0;
  }

  private earlierCode(version: number): Code | undefined {
    return this.earlier.find((code) => code.version === version);
  }

  /** The members or the state have changed, so any submission may be lost. */
  private restart(): void {
    const { header, agreedVersion } = this.current;
    const fitting = header.voters.filter((code) => canRun(code, agreedVersion) && this.isMember(code.node));
    const before = this.obstacle;
    this.candidates = fitting.map(({ node }) => node);
    this.obstacle = this.candidates.length > 0 ? undefined : obstacleOf(this.name, this.current);
    this.submissions.restart(header.pieces.length > 0 || this.current.dueEffects.size > 0);
    if (this.obstacle !== before) super.availabilityChanged();
    this.proceed();
  }

  private onPiece(piece: Piece, ordering: OrderedContext): void {
    const { header } = this.current;
    let isApplied = piece.base === header.head;
    if (isApplied) {
      if (piece.first) this.dropPieces();
      header.pieces.push(piece.bytes);
      if (!piece.last && piece.bytes.length > 0 && this.isMigrating) this.staged ??= new StagedEffects(this.current);
      this.staged?.advance(header.pieces);
      if (piece.last) isApplied = this.applyEffects(piece, ordering);
    }
    if (isApplied) header.head = piece.id;
    if (isApplied && ordering.node !== this.nodeId) this.effectRuns.suspend();
    this.executor.settled(piece.id, isApplied);
    this.submissions.settled(piece, ordering.node, isApplied);
    this.observer?.applied(ordering.revision);
    this.proceed();
  }

  private dropPieces(): void {
    this.current.header.pieces = [];
    this.staged = undefined;
  }

  /** Returns false if the session or the agreed version has changed since the handlers ran. */
  private applyEffects({ id, owner }: Piece, ordering: OrderedContext): boolean {
    const { current, staged } = this;
    const { header, agreedVersion } = current;
    const effects = Effects.view(staged?.rest ?? concat(header.pieces));
    this.dropPieces();
    const { results, version, failure } = effects;
    if (version > agreedVersion || (failure && version === agreedVersion)) return false;
    if (effects.batch !== undefined) {
      const batch = ChangeBatch.view(effects.batch);
      const session = this.sessionOf(owner);
      if (session?.attachment !== batch.attachment) return false;
      if (Math.max(0, batch.first + batch.calls.length - 1 - lastNumber(session)) !== results.length) return false;
      this[SESSIONS].table.changes(batch, owner, ordering, results.values());
    }
    if (staged !== undefined) {
      current.takeKeysOf(staged.state);
      for (const { key } of staged.timers) current.due.delete(key);
      this.executor.reset();
      this.reads.reset();
    }
    for (const write of effects.writes) {
      const { key, value } = write;
      current.put(new Entry(key, value, 0));
      this.reads.written(key);
      if (key.startsWith(TIMER_PREFIX)) this.timerWritten(write);
    }
    this.executor.committed(id, effects.writes);
    this.host.nextRevision();
    header.time = effects.time;
    if (failure !== undefined) this.migrated(version, failure);
    if (staged !== undefined) turnsOf(this.context).inOrder(this.timersWritten(staged.timers));
    return true;
  }

  private *timersWritten(writes: readonly Write[]): Steps {
    for (const write of writes) yield this.timerWritten(write);
  }

  private timerWritten({ key, value }: Write): void {
    this.current.due.delete(key);
    this.executor.timerWritten(key);
    if (value.length === 0) return this.host.stopTimer(key);
    const timer = Invocation.view(value);
    this.host.startTimer(key, timer.delayMs);
    if (timer.attempts !== undefined && !this.replica.isReplaying) this.logFailure(timer);
  }

  private logFailure(timer: Invocation): void {
    const now = this.clock.now();
    if (now - this.timerLoggedAt < TIMER_LOG_MS) return;
    this.timerLoggedAt = now;
    const next = hasFailed(timer)
      ? `is kept; see "chorale service failed ${this.name}"`
      : `runs again in ${timer.delayMs} ms`;
    this.log.log(
      'warning',
      `A timer of ${this.name}.${timer.name} has failed in attempt ${timer.attempts!}, and ${next}: ${timer.error!}`,
    );
  }

  private migrated(version: number, failure: string): void {
    Object.assign(this.current.header, { version, failure });
    if (failure === '') this.effectRuns.reset();
    this.attempts.ended();
    this.reads.reset();
    this.restart();
    if (this.replica.isReplaying) return;
    this.prepareCode();
    if (failure === '') this.log.log('notice', `Service ${this.name} has migrated to version ${version}`);
    else this.log.log('error', this.migrationFailure);
  }
}
