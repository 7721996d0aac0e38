import { serviceBudget } from '../../../base/budget-settings.js';
import { requiredCapability } from '../../../host/contract/capabilities.js';
import type { Departure, DepartureAnswer } from '../../../host/contract/departure.js';
import type { Upgrade } from '../../../host/contract/durability.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import { logRulesOf } from '../../../migrations/log-rules/epoch-rules.js';
import { serveSpellingChoice } from '../../../migrations/log-rules/key-spelling.js';
import { Nothing, ordered } from '../../../client/protocol/operations.js';
import { DEFINITION, Notices } from '../../../client/protocol/sessions.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import { nodeOfOwner } from '../../../replication/owner.js';
import {
  LATER,
  type Activation,
  type EngineIdentity,
  type OrderedContext,
} from '../../../replication/replicated-engine.js';
import type { ClientEnd } from '../../../replication/sessions/client-end.js';
import { FOOTPRINT } from '../../../replication/sessions/footprint.js';
import type { Part, PartHost } from '../../../replication/sessions/part.js';
import { SESSIONS, SessionEngine } from '../../../replication/sessions/session-engine.js';
import type { SessionEntry } from '../../../replication/sessions/table.js';
import type { ChangeBatch } from '../../../client/protocol/sessions.proto.js';
import { AgreedBudget } from '../budget/agreed-budget.js';
import type { Usage } from '../budget/budget.js';
import { DefinedOperations, NO_BYTES } from '../protocol/defined.js';
import { Piece, Submission } from '../protocol/defined.proto.js';
import { Applier } from './applier.js';
import { CodeAgreement, OFFER } from './code-agreement.js';
import { contentsPage } from './contents.js';
import type { Queues } from './due-set.js';
import { EffectRuns } from './effects/runs.js';
import { environmentOf } from './environment.js';
import { Executor } from './executor.js';
import { HandlerLog, type HandlerLine } from './handler-log.js';
import { HeldFragments } from './held-fragments.js';
import { Incidents } from './incidents.js';
import { Interpreter, type InterpreterHost } from './interpreter.js';
import type { LocalCode } from './local-code.js';
import { missingHandlers } from './monitoring.js';
import { Reads } from './reads.js';
import { definedRights } from './rights.js';
import { DefinedState } from './state.js';
import { Submissions, uidOf } from './submissions.js';
import { SERVICE_THREADS, inlineThread, limitsOf, type Code, type Thread, type ThreadListener } from './thread.js';
import type { Transaction } from './transaction.js';
import { UsageTable } from './usage.js';
import { candidatesOf, checkRemainingCode, failureOf, obstacleOf } from './versions.js';

/** Logs and other members read this number, so it never falls. */
const GENERATION = 1;

const SUBMIT = ordered(32, Submission, Nothing);
const PIECE = ordered(33, Piece, Nothing);
/** It names no executor, so it can carry other messages. */
const NO_SUBMISSION: Submission = { executor: 0, owner: '', tag: 0, batch: NO_BYTES };
/** The time does not go back with a change of executor, unless a clock was wrong by more than this. */
const MAX_SKEW_MS = 60_000;
/** A thread's copy of this much takes about 0.1 s. */
const LARGE_STATE_BYTES = 32 * 2 ** 20;

class StatePart implements Part<DefinedState> {
  readonly id = 1;
  readonly [FOOTPRINT] = { size: () => this.host.state.keys.storedBytes, growth: () => 0 };
  readonly stage = () => new DefinedState();
  readonly snapshot = (state: DefinedState, _spareBytes?: number, isForDigest?: boolean) => state.snapshot(isForDigest);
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
  readonly budget: AgreedBudget;
  readonly incidents: Incidents;
  readonly effectRuns: EffectRuns;
  readonly usage = new UsageTable();
  readonly agreement: CodeAgreement;
  readonly executor: Executor;
  private readonly host = this.part(StatePart).host;
  private readonly replica = this[DURABLE]!.replica;
  readonly applier: Applier = new Applier(this.host, this);
  readonly reads: Reads = new Reads(this.host, this);
  private readonly submissions: Submissions = new Submissions(this, this.clock);
  private readonly fragments = new HeldFragments();
  private readonly inlineLog = new HandlerLog(
    () => this.clock.now(),
    (line) => this.writeLine(line),
  );

  constructor(
    readonly context: PluginContext,
    installed: Code,
    logLimits: EngineIdentity['logLimits'] = {},
  ) {
    super(context, { id: installed.id, name: installed.name, generation: GENERATION, logLimits }, [
      (host) => new StatePart(host),
    ]);
    this.executor = new Executor(this);
    this.agreement = new CodeAgreement(this, installed, (announcement) => this.command(OFFER, announcement));
    this.effectRuns = new EffectRuns(this, (effects) => this.command(SUBMIT, { ...NO_SUBMISSION, effects }));
    this.effectRuns.handover.codeInstalled(this.local);
    this.incidents = new Incidents(this.name, context, (incident) =>
      this.command(SUBMIT, { ...NO_SUBMISSION, incident }),
    );
    this.host.serveRead(DefinedOperations.failedTimers, ({ after }) => ({ timers: this.current.failedTimers(after) }));
    this.host.serveRead(DefinedOperations.inspect, (range) => contentsPage(this.host, range, this));
    serveSpellingChoice(this.host, () => this.current.keys);
    this.budget = new AgreedBudget(context, {
      subject: `service ${this.name}`,
      setting: serviceBudget(this.name),
      participants: () => this.participants,
      defaultBytes: () => limitsOf(this.code).maxBytes,
      sharedHeap: environmentOf(context)?.shareHeap?.(this),
    });
    this.replica.postponeSnapshotsWhile(() => this.current.hasLargeHeader);
    this[SESSIONS].delegate = this;
    this[SESSIONS].parts.rights = definedRights(this.name, this.log);
    this.serveVolatile(SUBMIT, (submission, _to, node) => {
      if (submission.incident !== undefined && node !== this.nodeId) this.incidents.add(submission.incident, node);
      if (submission.effects !== undefined) this.effectRuns.receive(submission.effects, node);
      if (submission.executor === this.nodeId && this.availability.state !== 'unavailable')
        this.executor.take(submission);
      return LATER;
    });
    this.serve(OFFER, (announcement, { node }) => {
      this[SESSIONS].ends.batched(() => this.agreement.onOffer(announcement, node));
      return LATER;
    });
    this.serve(PIECE, (piece, ordering) => {
      this[SESSIONS].ends.batched(() => this.onPiece(piece, ordering));
      return LATER;
    });
  }

  get local(): LocalCode {
    return this.agreement.local;
  }

  /** The latest code on this node. */
  get installed(): Code {
    return this.local.latest.code;
  }

  /** The code that serves, if `runsHandlers`. */
  get code(): Code {
    return this.local.activeIn(this.current)?.code ?? this.installed;
  }

  /** Otherwise this node follows the log, and passes its clients' calls to another. */
  get runsHandlers(): boolean {
    const active = this.local.activeIn(this.current);
    if (active === undefined || active.loads === false) return false;
    return this.current.header.bundles === undefined || this.candidates.includes(this.nodeId);
  }

  get current(): DefinedState {
    return this.host.state;
  }

  get used(): Usage {
    return this.current.keys;
  }

  get servingState(): 'serving' | 'recovering' | 'unavailable' {
    return this.replica.isReplaying ? 'recovering' : this.availability.state;
  }

  get handoverStep(): string | undefined {
    return this.effectRuns.handover.step;
  }

  get stopTimeoutMs(): number {
    return this.effectRuns.handover.timeoutMs;
  }

  get dueTimers(): Queues {
    const { current, code } = this;
    current.due.useCode(this.runsHandlers && code.version === current.header.version ? code : undefined);
    return current.due.queues(current.keys);
  }

  get mayExecute(): boolean {
    return this.availability.state === 'serving' && !this.replica.isReplaying && this.replica.requests.takesChanges;
  }

  /** The node whose engine has proposed the last piece, if that engine is still a candidate. */
  get author(): number | undefined {
    const { author } = this.current.header;
    if (author === undefined || this.participants.get(author.node)?.run !== author.run) return undefined;
    return this.candidates.includes(author.node) ? author.node : undefined;
  }

  /** Whether this node is the one to run timers and migrations. */
  get isInCharge(): boolean {
    return this.submissions.executor === this.nodeId;
  }

  /** Whether a failover would take too long if a thread had to get the keys first. */
  get isLarge(): boolean {
    return this.used.storedBytes >= (environmentOf(this.context)?.largeStateBytes ?? LARGE_STATE_BYTES);
  }

  /** Whether calls would wait for a copy of the keys if this node took over. */
  get isLoadingKeys(): boolean {
    return this.isLarge && !this.executor.runner.isLoaded;
  }

  /** A timer or a migration waits for an executor. */
  get hasDueWork(): boolean {
    const hasTimers = this.current.due.size > 0 && (this.dueTimers.ready.size > 0 || this.effectRuns.needsExecutor);
    // The timer of an effect that has returned late may be kept as failed, and is then not due.
    const hasEnds = this.effectRuns.scheduler.ends.size > 0;
    return this.candidates.length > 0 && (hasTimers || hasEnds || this.isMigrating);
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
  readonly hasCaughtUp = (node: number): boolean =>
    !this.replica.isBehind(node) || (node === this.nodeId && this.availability.state === 'serving');

  checkDeparture(departure: Departure): DepartureAnswer {
    // The state may be out of date, and the replica answers for that.
    if (!this.mayServe) return {};
    const { name, current } = this;
    if (this.isMigrating && this.candidates.length > 0)
      return { obstacle: `the state is being migrated to version ${current.agreedVersion}` };
    return checkRemainingCode(
      name,
      current,
      departure,
      (node) => this.isMember(node) && this.hasCaughtUp(node),
      this.log,
    );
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
    const line = `${this.name}${handler && `.${handler}`} on node ${this.nodeId}: ${text}`;
    if (this.log.logOfHandler === undefined) this.log.log(severity, line);
    else this.log.logOfHandler(severity, line);
  }

  /** The simulator replaces it with a thread that fails. */
  openThread = (code: Code, listener: ThreadListener): Thread =>
    'open' in code
      ? requiredCapability(this.context, SERVICE_THREADS)(code, listener)
      : inlineThread(new Interpreter(code, this.inlineHost), this.clock, listener);

  propose(piece: Piece): void {
    this[DURABLE]!.addressTo(piece.owner === '' ? undefined : nodeOfOwner(piece.owner), () =>
      this.command(PIECE, piece),
    );
  }

  takeChanges(end: ClientEnd, encoded: Uint8Array, batch: ChangeBatch): boolean {
    const { submissions } = this;
    const { attachment } = batch;
    if (submissions.isFull) return false;
    if (this.sessionOf(end.owner)?.attachment !== attachment) end.notify(Notices.detached, { attachment });
    else if (this.candidates.length > 0) {
      submissions.chooseExecutor();
      for (const one of this.fragments.pass(end, encoded, batch, this.isInCharge)) this.submit(end, one);
    }
    return true;
  }

  private submit(end: ClientEnd, batch: Uint8Array): void {
    const { submissions } = this;
    const tag = submissions.add(end, batch.length);
    const submission = { executor: submissions.executor!, owner: end.owner, tag, batch, ...uidOf(end) };
    if (this.isInCharge) this.executor.take(submission);
    else this[DURABLE]!.addressTo(submissions.addresseeOf(tag), () => this.command(SUBMIT, submission));
  }

  proceed(): void {
    this.effectRuns.member.proceed();
    this.executor.wake();
    this.reads.wake();
    this.submissions.expectProgress();
    this[SESSIONS].sendForwarded();
  }

  /** A member that has stopped serving has the run 0. */
  runOf(node: number): number {
    return this.participants.get(node)?.run ?? 0;
  }

  isMember(node: number): boolean {
    return this.runOf(node) !== 0;
  }

  get fittingMembers(): number[] {
    return candidatesOf(this.current, (node) => this.isMember(node));
  }

  /** The members, the code or the state have changed, so any submission may be lost. */
  restart(): void {
    const before = this.obstacle;
    if (!this.replica.isReplaying && this.candidates.some((node) => !this.isMember(node))) this.reads.memberLeft();
    this.candidates = this.fittingMembers;
    this.obstacle = this.candidates.length > 0 ? undefined : obstacleOf(this.name, this.current, this.log);
    this.submissions.restart();
    this.effectRuns.restart([...this.participants.keys()]);
    if (this.obstacle !== before) super.availabilityChanged();
    this.proceed();
  }

  migrated(version: number, failure: string): void {
    Object.assign(this.current.header, { version, failure });
    if (failure === '') this.effectRuns.timersReplaced();
    this.agreement.agree();
    this.agreement.attempts.ended();
    this.reads.reset();
    this.restart();
    if (this.replica.isReplaying) return;
    this.agreement.codeChanged();
    if (failure === '') this.log.log('notice', `Service ${this.name} has migrated to version ${version}`);
    else this.log.log('error', this.migrationFailure);
  }

  protected override announcement(): Uint8Array {
    return this.agreement.announcement();
  }

  protected override activated(activation: Activation): void {
    super.activated(activation);
    const { header, dueEffects } = this.current;
    if (!logRulesOf(this.generation).keepsExecutor && header.pieces.length + dueEffects.size === 0)
      delete header.author;
    this.agreement.beginEpoch(activation);
    // The executor of that epoch has given this node's runs to others.
    if (!activation.participants.has(this.nodeId)) this.effectRuns.member.suspend();
    this.restart();
  }

  protected override nodeStopped(): void {
    this.agreement.agree();
    this.restart();
  }

  protected override stateReplaced(): void {
    this.applier.stateReplaced();
    this.agreement.stateReplaced();
    this.executor.reset();
    this.effectRuns.timersReplaced();
    super.stateReplaced();
    this.reads.reset();
    this.restart();
  }

  protected override availabilityChanged(): void {
    super.availabilityChanged();
    if (this.availability.state === 'unavailable') {
      this.executor.dropSubmissions();
      this.effectRuns.suspendIfUnavailable();
    }
    if (this.availability.state === 'serving') this.agreement.beganServing();
    this.proceed();
  }

  protected override expired(key: string): void {
    super.expired(key);
    this.proceed();
  }

  private get migrationFailure(): string {
    return this.obstacle ?? failureOf(this.name, this.current, true);
  }

  private onPiece(piece: Piece, ordering: OrderedContext): void {
    const isApplied = this.applier.apply(piece, ordering);
    if (isApplied) this.setAuthor(ordering.node);
    this.executor.settled(piece.id, isApplied);
    this.submissions.settled(piece, isApplied);
    this.observer?.applied(ordering.revision);
    this.proceed();
  }

  private setAuthor(node: number): void {
    if (node !== this.author) this.current.header.author = { node, run: this.participants.get(node)?.run ?? 0 };
    this.effectRuns.pieceApplied(node);
  }
}
