import { concat, sameBytes } from '../../base/bytes.js';
import { serviceBudget } from '../../base/budget-settings.js';
import type { Steps } from '../../base/turns.js';
import type { Departure, DepartureAnswer } from '../../host/departure.js';
import type { Upgrade } from '../../host/durability.js';
import type { PluginContext } from '../../host/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import { Nothing, ordered } from '../../protocol/operations.js';
import { DEFINITION, Notices, Raw } from '../../protocol/sessions.js';
import { ChangeBatch } from '../../protocol/sessions.proto.js';
import { DURABLE } from '../../replication/durable/mode.js';
import { nodeOfOwner } from '../../replication/owner.js';
import { LATER } from '../../replication/replicated-engine.js';
import type { Activation, EngineIdentity, OrderedContext } from '../../replication/replicated-engine.js';
import { latestGeneration, rulesOf } from '../../replication/rules.js';
import type { ClientEnd } from '../../replication/sessions/client-end.js';
import { FOOTPRINT } from '../../replication/sessions/footprint.js';
import type { Part, PartHost } from '../../replication/sessions/part.js';
import { SESSIONS, SessionEngine } from '../../replication/sessions/session-engine.js';
import { lastNumber } from '../../replication/sessions/table.js';
import type { SessionEntry } from '../../replication/sessions/table.js';
import { AgreedBudget } from '../budget/agreed-budget.js';
import type { Usage } from '../budget/budget.js';
import { Entry } from '../engine/map/entry.js';
import { DefinedOperations, NO_BYTES, hasFailed } from '../protocol/defined.js';
import {
  CodeOffer,
  Effects,
  Invocation,
  NodeCode,
  Offer,
  Piece,
  RetryRequest,
  Submission,
} from '../protocol/defined.proto.js';
import type { Write } from '../protocol/defined.proto.js';
import { contentsPage } from './contents.js';
import { EffectScheduler } from './effects/scheduler.js';
import { Executor } from './executor.js';
import { HandlerLog } from './handler-log.js';
import type { HandlerLine } from './handler-log.js';
import { Incidents } from './incidents.js';
import { Interpreter } from './interpreter.js';
import type { InterpreterHost } from './interpreter.js';
import { LocalCode, nodeCodeOf } from './local-code.js';
import { MigrationAttempts } from './migration-attempts.js';
import { missingHandlers } from './monitoring.js';
import { Reads } from './reads.js';
import { adoptOffer, setOffers } from './releases.js';
import { definedRights } from './rights.js';
import { SINCE } from './rules.js';
import { StagedEffects } from './staged-effects.js';
import { DefinedState } from './state.js';
import { Submissions, uidOf } from './submissions.js';
import { SERVICE_THREADS, inlineThread, limitsOf } from './thread.js';
import type { Code, OpenThread, Thread, ThreadListener } from './thread.js';
import { TIMER_PREFIX } from './timers.js';
import type { Transaction } from './transaction.js';
import { UsageTable } from './usage.js';
import { candidatesOf, checkRemainingCode, failureOf, obstacleOf } from './versions.js';

const SUBMIT = ordered(32, Submission, Nothing);
const PIECE = ordered(33, Piece, Nothing);
/** A member's announcement, when its deployed code changes within an epoch. */
const OFFER = ordered(40, Raw, Nothing);
/** The time does not go back with a change of executor, unless a clock was wrong by more than this. */
const MAX_SKEW_MS = 60_000;
/** The failures of timers get at most one line in the log in this time. */
const TIMER_LOG_MS = 500;

function includes<M>({ encode }: { encode(message: M): Uint8Array }, messages: readonly M[], wanted: M): boolean {
  const bytes = encode(wanted);
  return messages.some((one) => sameBytes(encode(one), bytes));
}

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
  readonly effectRuns: EffectScheduler = new EffectScheduler(this);
  readonly usage = new UsageTable();
  readonly rules = rulesOf(SINCE, () => this.generation);
  attempts: MigrationAttempts;
  local: LocalCode;
  private readonly host = this.part(StatePart).host;
  private readonly replica = this[DURABLE]!.replica;
  private readonly reads: Reads = new Reads(this.host, this);
  private readonly submissions: Submissions = new Submissions(this.nodeId, this.clock, this.ring, this);
  private readonly inlineLog = new HandlerLog(
    () => this.clock.now(),
    (line) => this.writeLine(line),
  );
  private readonly executor: Executor;
  private readonly ownVoters = new WeakMap<Code, readonly NodeCode[]>();
  private isOffering = false;
  private staged: StagedEffects | undefined;
  private timerLoggedAt = -Infinity;
  private loggedWarning: string | undefined;

  constructor(
    readonly context: PluginContext,
    installed: Code,
    logLimits: EngineIdentity['logLimits'] = {},
  ) {
    super(context, { id: installed.id, name: installed.name, generation: latestGeneration(SINCE), logLimits }, [
      (host) => new StatePart(host),
    ]);
    this.executor = new Executor(this);
    this.attempts = new MigrationAttempts(installed, context.replaced !== undefined);
    this.incidents = new Incidents(this.name, context, (incident) =>
      this.command(SUBMIT, { executor: 0, owner: '', tag: 0, batch: NO_BYTES, incident }),
    );
    this.host.serveRead(DefinedOperations.failedTimers, ({ after }) => ({ timers: this.current.failedTimers(after) }));
    this.host.serveRead(DefinedOperations.inspect, (range) => contentsPage(this.host, range));
    this.local = LocalCode.ofFile(installed, context);
    this.budget = new AgreedBudget(context, {
      subject: `service ${this.name}`,
      setting: serviceBudget(this.name),
      participants: () => this.participants,
      defaultBytes: () => limitsOf(this.code).maxBytes,
    });
    this.replica.postponeSnapshotsWhile(() => this.current.hasLargeHeader);
    this[SESSIONS].delegate = this;
    this[SESSIONS].parts.rights = definedRights(this.name, this.log);
    this.serveVolatile(SUBMIT, (submission, _to, node) => {
      if (submission.incident !== undefined && node !== this.nodeId) this.incidents.add(submission.incident, node);
      if (submission.executor === this.nodeId && this.availability.state !== 'unavailable')
        this.executor.take(submission);
      return LATER;
    });
    this.serve(OFFER, (announcement, { node }) => {
      this[SESSIONS].ends.batched(() => this.onOffer(announcement, node));
      return LATER;
    });
    this.serve(PIECE, (piece, ordering) => {
      this[SESSIONS].ends.batched(() => this.onPiece(piece, ordering));
      return LATER;
    });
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
    return this.current.header.releases === undefined || this.candidates.includes(this.nodeId);
  }

  get current(): DefinedState {
    return this.host.state;
  }

  get used(): Usage {
    return this.current.keys;
  }

  get mayExecute(): boolean {
    return this.availability.state === 'serving' && !this.replica.isReplaying && this.replica.requests.takesChanges;
  }

  /** Whether this node is the one to run timers and migrations. */
  get isInCharge(): boolean {
    return this.submissions.executor === this.nodeId;
  }

  /** Whether calls would wait for a copy of the keys if this node took over. */
  get isLoadingKeys(): boolean {
    return this.current.isLarge && !this.executor.runner.isLoaded;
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

  /** Offers a deployment's code to the members as soon as its threads are ready. Call it again until `local` has its revision. */
  install(next: LocalCode): void {
    const { code, loads } = next.latest;
    const before = this.local.activeIn(this.current);
    const runners = [this.executor.runner, this.reads.runner];
    if (code !== this.installed) {
      if (loads !== false && runners.filter((runner) => !runner.prepare(code)).length > 0) return;
      this.attempts = new MigrationAttempts(code, false);
      this.replica.setVersion(String(code.version));
    } else if (this.local.servesIn(this.current) === false) for (const runner of runners) runner.dropSuccessor();
    // A bundle that is deployed again gets a new id, and the old one serves until the switch.
    const isKept = this.current.header.releases && before?.id && !next.releases.some(({ id }) => id === before.id);
    this.local = isKept ? new LocalCode([...next.releases, before], next.revision) : next;
    if (before !== undefined && this.code !== before.code) this.codeChanged();
    this.offer();
  }

  /** The nodes that must have an operation before it may run. Where the log names the code, only that counts. */
  votersFor(code: Code): readonly NodeCode[] {
    const { releases, voters } = this.current.header;
    if (releases === undefined) return voters;
    if (!this.ownVoters.has(code)) this.ownVoters.set(code, [nodeCodeOf(this.nodeId, code)]);
    return this.ownVoters.get(code)!;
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
    this[DURABLE]!.addressTo(piece.owner === '' ? undefined : nodeOfOwner(piece.owner), () =>
      this.command(PIECE, piece),
    );
  }

  takeChanges(end: ClientEnd, batch: Uint8Array, attachment: number): boolean {
    const { submissions } = this;
    if (submissions.isFull) return false;
    if (this.sessionOf(end.owner)?.attachment !== attachment) end.notify(Notices.detached, { attachment });
    else if (this.candidates.length > 0) {
      const tag = submissions.add(end, batch.length);
      const submission = { executor: submissions.executor!, owner: end.owner, tag, batch, ...uidOf(end) };
      if (this.isInCharge) this.executor.take(submission);
      else this[DURABLE]!.addressTo(submissions.addresseeOf(tag), () => this.command(SUBMIT, submission));
    }
    return true;
  }

  proceed(): void {
    this.effectRuns.closeOldThreads();
    this.executor.wake();
    this.reads.wake();
    this.submissions.expectProgress();
    this[SESSIONS].sendForwarded();
  }

  protected override announcement(): Uint8Array {
    const { local, nodeId, current } = this;
    return concat([
      NodeCode.encode(local.nodeCode(nodeId, current.header.version)),
      RetryRequest.encode({ fingerprint: this.attempts.request(current) }),
      CodeOffer.encode(this.isDeployed ? { offer: local.offer(nodeId) } : {}),
      this.budget.announcement,
    ]);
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
    const offers = [...participants.values()].flatMap(({ announcement }) => CodeOffer.decode(announcement).offer ?? []);
    setOffers(this.current, this.rules.has('loggedReleases') ? offers : []);
    // The outcome of a deployment is final, because the next one drops the bundle that does not serve.
    if (header.releases === undefined) header.failure = '';
    header.version ||= this.current.agreedVersion;
    this.isOffering = false;
    this.agreeOnCode();
    this.restart();
  }

  protected override nodeStopped(): void {
    this.agreeOnCode();
    this.restart();
  }

  protected override stateReplaced(): void {
    this.staged = undefined;
    this.isOffering = false;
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
      this.executor.beganServing();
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

  /** Brings this node's code into the log, unless it is there. */
  private offer(): void {
    if (!this.mayExecute || this.isOffering) return;
    const { local, nodeId } = this;
    const { releases, voters, version } = this.current.header;
    const isLogged =
      releases === undefined
        ? includes(NodeCode, voters, local.nodeCode(nodeId, version))
        : includes(Offer, releases.offers, local.offer(nodeId));
    if (isLogged) return;
    // Release 0.5.0 learns of a member's code only from the first entry of an epoch.
    if (releases === undefined || this[DURABLE]!.operations.refusal('operations', OFFER.id) !== undefined)
      return this.replica.requestRound();
    this.isOffering = true;
    this.command(OFFER, this.announcement());
  }

  private onOffer(announcement: Uint8Array, node: number): void {
    const { current, candidates } = this;
    const { header } = current;
    const { offer } = CodeOffer.decode(announcement);
    if (node === this.nodeId) this.isOffering = false;
    if (header.releases === undefined || offer === undefined) return;
    header.voters = header.voters.map((one) => (one.node === node ? NodeCode.decode(announcement) : one));
    setOffers(
      current,
      header.releases.offers.map((one) => (one.node === node ? offer : one)),
    );
    if (this.agreeOnCode() || String(candidates) !== String(this.fittingMembers)) this.restart(true);
  }

  /** Returns true if the members have adopted a new deployment. */
  private agreeOnCode(): boolean {
    if (!adoptOffer(this.current, (node) => this.isMember(node))) return false;
    this.dropPieces();
    this.executor.dropDraft();
    if (!this.replica.isReplaying) this.codeChanged();
    return true;
  }

  private codeChanged(): void {
    this.reads.codeChanged();
    this.prepareCode();
  }

  private get fittingMembers(): number[] {
    return candidatesOf(this.current, (node) => this.isMember(node));
  }

  /** The members, the code or the state have changed, so any submission may be lost. */
  private restart(keepsExecutor = this.current.header.pieces.length > 0 || this.current.dueEffects.size > 0): void {
    const before = this.obstacle;
    if (!this.replica.isReplaying && this.candidates.some((node) => !this.isMember(node))) this.reads.memberLeft();
    this.candidates = this.fittingMembers;
    this.obstacle = this.candidates.length > 0 ? undefined : obstacleOf(this.name, this.current);
    // The thread of a member that has just returned lacks the keys.
    this.submissions.restart(keepsExecutor || this.current.isLarge);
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
      this.reads.written(write);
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
    this.agreeOnCode();
    this.attempts.ended();
    this.reads.reset();
    this.restart();
    if (this.replica.isReplaying) return;
    this.codeChanged();
    if (failure === '') this.log.log('notice', `Service ${this.name} has migrated to version ${version}`);
    else this.log.log('error', this.migrationFailure);
  }
}
