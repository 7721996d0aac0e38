import { formatRingId, type ReplyTo, type RingId } from 'chorale/sdk/engine';
import type { Membership, Result } from '../messages.proto.js';
import { Reports, outdates, type ListEntry, type Report } from './reports.js';
import type { Attempt, Case, DomainNode, DomainState, FenceEvent, FencedBy, NodeRecord } from './state.js';

/** After this many failed attempts the next node becomes the executor: a device may be unreachable from one node only. */
const ATTEMPTS_PER_EXECUTOR = 3;
const VOID_REBOOT =
  'it has been switched off and on, but does not count as fenced, because it may have started again meanwhile: wait until it has rejoined';

/** The origin of a change, equal on all nodes. */
export interface Cause {
  readonly reporter: number;
  readonly timeMs: number;
}

export interface DomainListener {
  event(event: FenceEvent): void;
  /** `error` is undefined if the node is fenced. */
  answer(to: ReplyTo, error?: string): void;
}

/**
 * The rules of fencing on one ring, which all its members apply in the same order. They do not depend on quorum, which changes outside
 * that order: a quorate node confirms victims and begins attempts by messages.
 */
export class Domain {
  readonly ring: string;
  readonly reports: Reports;
  private hasAppliedLists = false;
  /** A node with a new disk does not know that the absent ones use their watchdogs, so the word of any node counts. */
  private startupWatchdogMs = 0;
  /** The nodes that this ring has fenced. Reports that were sent earlier still list them. */
  readonly fencedHere = new Set<number>();
  /** By node: the requests that have failed on this ring since its last fencing. Their caller may repeat them. */
  private readonly failedRequests = new Map<number, number>();

  constructor(
    readonly state: DomainState,
    readonly ringId: RingId,
    readonly members: readonly number[],
    readonly nodes: Map<number, DomainNode>,
    private readonly listener: DomainListener,
  ) {
    this.ring = formatRingId(ringId);
    this.reports = new Reports(nodes);
  }

  /** The records lack no node that may have work. */
  get isComplete(): boolean {
    return this.hasAppliedLists;
  }

  get allowsFencing(): boolean {
    return this.hasAppliedLists || this.reports.allowFencing;
  }

  /** The victims that delay takeovers and new members. */
  get awaited(): number[] {
    const isAwaited = (nodeId: number, { reason }: Case): boolean =>
      reason === 'startup' || (reason === 'failed' && !this.members.includes(nodeId));
    return this.state.cases.flatMap(([nodeId, one]) => (isAwaited(nodeId, one) ? nodeId : []));
  }

  /** The nodes that run agents, by ascending node id. */
  get executors(): number[] {
    return this.executorsAgainst(undefined);
  }

  /** Any quorate node may fence, but members come first. */
  executorsAgainst(victim: number | undefined): number[] {
    const { state, reports } = this;
    const others = this.members.filter((nodeId) => this.nodes.has(nodeId) && nodeId !== victim);
    const quorate = others.filter((nodeId) => reports.of(nodeId)?.quorate && state.stateOf(nodeId) !== 'fenced');
    const isMember = (nodeId: number): boolean => state.stateOf(nodeId) === 'member' && !reports.of(nodeId)?.isFenced;
    return [quorate.filter(isMember), quorate].find(({ length }) => length > 0) ?? others.filter(isMember);
  }

  /** The one of the callers that sends a manager's request. That may be the victim itself, if no other node runs the manager. */
  requesterOf(victim: number, callers = this.members): number | undefined {
    const executors = this.executorsAgainst(victim);
    const quorate = this.members.filter((nodeId) => this.reports.of(nodeId)?.quorate);
    return executors.length === 0 ? undefined : [...executors, ...quorate].find((nodeId) => callers.includes(nodeId));
  }

  /** The node that runs the victim's attempt, or will begin the next. */
  executorOf(victim: number, { attempt, failures }: Case): number | undefined {
    const all = this.executorsAgainst(victim);
    // A daemon that has just started would need longer to start an agent.
    const ready = all.filter((nodeId) => this.nodes.get(nodeId)!.ready);
    const executors = ready.length > 0 ? ready : all;
    const turn = Math.floor((failures + (this.failedRequests.get(victim) ?? 0)) / ATTEMPTS_PER_EXECUTOR);
    return attempt?.executor ?? executors[turn % executors.length];
  }

  /** An absent node whose request has failed is a victim only during each repetition, which an operator cannot wait for. */
  acceptsAcknowledgement(nodeId: number): boolean {
    return (
      this.state.stateOf(nodeId) === 'victim' || (this.failedRequests.has(nodeId) && !this.members.includes(nodeId))
    );
  }

  /** Whether a victim is back, and is spared as soon as no attempt against it is open. */
  wouldSpare(nodeId: number): boolean {
    const record = this.state.records.get(nodeId);
    return (
      record?.case !== undefined && this.members.includes(nodeId) && this.isBackCleanly(nodeId, record, record.case)
    );
  }

  /** The time within which the node's watchdog resets it; 0 if it has none. */
  watchdogMsOf(nodeId: number): number {
    return this.state.records.get(nodeId)?.watchdogMs ?? 0;
  }

  get needsConfirmation(): boolean {
    if (!this.allowsFencing) return false;
    return (!this.isComplete && this.mayComplete) || this.state.cases.some(([, one]) => !one.isConfirmed);
  }

  /** Call it once, when the ring is synchronized. `hasJoins`: the change has added nodes. */
  install(hasJoins: boolean, cause: Cause): void {
    for (const [nodeId, record] of this.state.records) {
      if (this.members.includes(nodeId)) {
        delete record.hasStopped;
        delete record.isFromMixedRing;
      }
      // Quorum comes only now, if at all. The node gets the same time to return as at a start.
      if (record.case?.isConfirmed === false) Object.assign(record.case, { delay: 'join', isFromOutage: true });
      if (record.state === 'member' && !this.members.includes(nodeId))
        this.open(nodeId, 'failed', hasJoins ? 'join' : 'fail', `${this.ring}/${nodeId}`);
    }
    this.reconcile(cause);
  }

  /** A member's engine has ended. Unless it has left the domain, the node is still fenced if it leaves the ring. */
  engineStopped(nodeId: number, cause: Cause): void {
    this.nodes.delete(nodeId);
    this.reconcile(cause);
  }

  report(nodeId: number, report: Report): void {
    this.reports.set(nodeId, report);
    this.hasAppliedLists &&= this.reports.hasQuorum;
  }

  /** `startup`: the nodes that may have work if no member knows better. `watchdogMs`: their configured time. */
  confirm(startup: readonly number[], watchdogMs: number, cause: Cause): void {
    const { state } = this;
    this.startupWatchdogMs = Math.max(watchdogMs, this.startupWatchdogMs);
    if (!this.allowsFencing) return;
    if (this.reports.hasList) this.applyLists(cause);
    else if (!this.isComplete && this.mayComplete) this.beginStartup(startup, this.startupWatchdogMs);
    for (const [nodeId, one] of state.cases) {
      if (one.isConfirmed) continue;
      one.isConfirmed = true;
      const text = one.reason === 'startup' ? 'it has not joined since the cluster started' : 'it has failed';
      this.publish({ ...cause, nodeId, kind: 'pending', text });
    }
  }

  /** Starts the attempt if its executor is the one in turn. */
  begin(nodeId: number, caseId: string, attempt: Attempt): void {
    const one = this.state.records.get(nodeId)?.case;
    if (one?.id !== caseId || !one.isConfirmed || one.attempt !== undefined) return;
    if (this.executorOf(nodeId, one) !== attempt.executor) return;
    one.attempt = attempt;
    // Even an attempt that is cancelled may have cut the node off from its storage.
    delete one.isFromOutage;
  }

  /** Ends an attempt. The result of any other attempt is ignored: the node may have been back since that began. */
  finish({ node: nodeId, attempt: attemptId, ok, cancelled, hasRebooted, text }: Result, cause: Cause): void {
    const record = this.state.records.get(nodeId);
    const one = record?.case;
    if (one?.attempt?.id !== attemptId || one.attempt.executor !== cause.reporter) return;
    // Half of a pair takes a fencing for proof that the other voter has stopped, and the later boot may have been that voter.
    const isVoid = ok && one.attempt.isOutlived === true && this.members.length === 1;
    delete one.attempt;
    if (ok && !isVoid) return this.fenced(nodeId, 'agent', text, cause);
    if (!cancelled && !isVoid) {
      one.failures++;
      one.lastError = text;
      this.publish({ ...cause, nodeId, kind: 'failed', text });
      for (const waiter of one.waiters.splice(0)) this.listener.answer(waiter, text);
      // Nothing waits for a node that has not failed, and it must not be switched off long after the caller was refused.
      if (one.reason === 'requested') this.withdraw(nodeId, record!, cause);
    } else if (hasRebooted || isVoid) {
      Object.assign(one, { wasRebooted: true, delay: 'join', delayStamp: one.delayStamp + 1, failures: 0 });
      for (const waiter of one.waiters.splice(0)) this.listener.answer(waiter, VOID_REBOOT);
      if (one.reason === 'requested') this.withdraw(nodeId, record!, cause);
    }
    this.reconcile(cause);
  }

  /** A caller wants the node fenced now, whatever its state. */
  request(nodeId: number, by: string, waiter: ReplyTo, caseId: string, cause: Cause): void {
    const one = this.state.records.get(nodeId)?.case ?? this.open(nodeId, 'requested', 'none', caseId);
    one.waiters.push(waiter);
    one.delay = 'none';
    one.delayStamp++;
    if (one.isConfirmed) return;
    one.isConfirmed = true;
    this.publish({ ...cause, nodeId, kind: 'pending', text: `requested by ${by}` });
  }

  /** See `Fencing.demand`. */
  demand(nodeId: number, caseId: string): void {
    if (this.state.stateOf(nodeId) === 'outside' && !this.members.includes(nodeId))
      this.open(nodeId, 'failed', 'fail', caseId);
  }

  fenced(nodeId: number, how: FencedBy, text: string, cause: Cause): void {
    const record = this.recordOf(nodeId);
    const waiters = record.case?.waiters ?? [];
    const wasRequested = waiters.length > 0 || record.case === undefined || record.case.reason === 'requested';
    if (wasRequested) record.wasRequested = true;
    delete record.case;
    record.state = 'fenced';
    this.fencedHere.add(nodeId);
    this.failedRequests.delete(nodeId);
    // The agent has hit this run, so only a later one is a restart.
    if (this.hasServed(nodeId)) record.run = this.nodes.get(nodeId)!.run;
    record.lastFence = { ...cause, how };
    delete record.lastRejoin;
    this.publish({ ...cause, nodeId, kind: 'fenced', how, text });
    for (const waiter of waiters) this.listener.answer(waiter);
    this.reconcile(cause);
  }

  /** A ring member enters or leaves the domain, or reports another change. A victim cannot escape by leaving. */
  declare(nodeId: number, membership: Membership, cause: Cause): void {
    Object.assign(this.nodes.get(nodeId)!, membership);
    this.reconcile(cause);
  }

  /** A node that was fenced while it kept running has stopped its work. */
  readmit(nodeId: number, cause: Cause): void {
    if (this.state.stateOf(nodeId) !== 'fenced') return;
    this.admit(nodeId);
    this.publish({ ...cause, nodeId, kind: 'unfenced', text: 'it may take work again' });
  }

  private get mayComplete(): boolean {
    return this.reports.hasList || this.reports.allowStartup;
  }

  /** An absent node is a victim if all complete lists have it. A list that comes late can only spare nodes. */
  private applyLists(cause: Cause): void {
    for (const [nodeId, entry] of this.reports.intersection([...this.state.records.keys()])) {
      if (this.members.includes(nodeId) || this.fencedHere.has(nodeId)) continue;
      if (entry.state !== 'member') this.clear(nodeId, entry, cause);
      else if (!this.hasAppliedLists) this.suspect(nodeId, entry);
    }
    this.state.isStarted = this.hasAppliedLists = true;
  }

  /** Without a member, an earlier fencing proves nothing: the node may have entered elsewhere since. */
  private beginStartup(startup: readonly number[], watchdogMs: number): void {
    this.fencedHere.clear();
    for (const nodeId of startup) this.suspect(nodeId, { state: 'member', run: 0, watchdogMs });
    this.state.isStarted = this.hasAppliedLists = true;
  }

  /** An absent node may have work, whatever its record says. */
  private suspect(nodeId: number, { run, bootId = '', watchdogMs = 0, isFromMixedRing }: ListEntry): void {
    if (this.members.includes(nodeId)) return;
    const record = this.recordOf(nodeId);
    const known = record.case;
    if (run === 0 && record.run === 0) record.watchdogMs ||= watchdogMs;
    if (isFromMixedRing) record.isFromMixedRing = true;
    if (known !== undefined && isListed(known) && (run === 0 || record.run !== 0)) return;
    // An attempt that began under another record may have hit an earlier run.
    Object.assign(record, { state: run === 0 ? 'outside' : 'member', run, bootId, watchdogMs });
    delete record.hasStopped;
    const one = this.open(nodeId, run === 0 ? 'startup' : 'failed', 'join', `${this.ring}/${nodeId}`);
    if (known?.waiters.length) Object.assign(one, { waiters: known.waiters, delay: 'none' });
  }

  /** A member knows that an absent node has left the domain, or has been fenced. */
  private clear(nodeId: number, entry: ListEntry, cause: Cause): void {
    const record = this.recordOf(nodeId);
    const one = record.case;
    if (one !== undefined && (!isListed(one) || one.waiters.length > 0 || !outdates(entry, record))) return;
    this.state.records.set(nodeId, { ...entry });
    if (one?.isConfirmed) this.publish({ ...cause, nodeId, kind: 'averted', text: 'a member knows that it is down' });
  }

  /** Brings the records of the ring's members up to date. */
  private reconcile(cause: Cause): void {
    for (const [nodeId, one] of this.state.cases) {
      const { attempt } = one;
      if (attempt !== undefined && this.nodes.get(attempt.executor)?.run !== attempt.run) delete one.attempt;
      // A member that fails while a request is open must be fenced like any other.
      if (one.before === 'member' && !this.members.includes(nodeId)) one.reason = 'failed';
    }
    for (const nodeId of this.members) {
      const record = this.recordOf(nodeId);
      if (record.case !== undefined) {
        // A running agent may switch the node off at any moment.
        const { attempt } = record.case;
        if (attempt === undefined && this.wouldSpare(nodeId)) this.avert(nodeId, record.case, cause);
        else if (attempt !== undefined && this.members.length === 2 && this.mayHaveBooted(nodeId, record))
          attempt.isOutlived = true;
      } else if (record.state !== 'fenced' || this.hasRestarted(nodeId, record)) {
        // A member whose engine has failed stays one.
        if (record.state !== 'member' || this.nodes.has(nodeId)) this.admit(nodeId);
      }
    }
  }

  private isBackCleanly(nodeId: number, record: NodeRecord, one: Case): boolean {
    const node = this.nodes.get(nodeId);
    if (!one.isConfirmed) return true;
    if (node === undefined) return one.reason === 'startup';
    // Nobody has recovered its locks, and nobody is left who could fence it.
    if (this.members.length === 1 && node.run === record.run) return true;
    if (node.hasKernelState) return false;
    if (one.reason !== 'requested' && one.waiters.length === 0) return true;
    // After an outage the nodes return one by one, and the last must not be fenced for that.
    return (one.isFromOutage === true && one.waiters.length === 0) || (node.run !== record.run && !node.served);
  }

  private hasRestarted(nodeId: number, record: NodeRecord): boolean {
    // No earlier run of a victim of startup fencing is known, so one that has done work may be the one that was fenced.
    if (record.run === 0 && this.hasServed(nodeId)) return false;
    const node = this.nodes.get(nodeId);
    return node === undefined || (node.run !== record.run && !node.hasKernelState);
  }

  private mayHaveBooted(nodeId: number, { run, bootId }: NodeRecord): boolean {
    const node = this.nodes.get(nodeId);
    return node?.run !== run && (!bootId || node?.bootId !== bootId);
  }

  private hasServed(nodeId: number): boolean {
    return this.nodes.get(nodeId)?.served === true;
  }

  private avert(nodeId: number, one: Case, cause: Cause): void {
    const record = this.recordOf(nodeId);
    const boots = [record.bootId ?? '', this.nodes.get(nodeId)?.bootId ?? ''];
    // A machine can be back sooner than the wait for its watchdog ends, and the request has then succeeded.
    const wasReset = this.watchdogMsOf(nodeId) > 0 && !boots.includes('') && boots[0] !== boots[1];
    if (wasReset && one.waiters.length > 0) return this.fenced(nodeId, 'watchdog', 'it has been reset', cause);
    const isClean = this.nodes.get(nodeId)?.run !== record.run;
    this.admit(nodeId);
    record.lastRejoin = cause;
    const refusal = isClean ? 'it has restarted and rejoined before it was fenced' : 'no other node could fence it';
    for (const waiter of one.waiters) this.listener.answer(waiter, refusal);
    if (!one.isConfirmed) return;
    const text = isClean ? 'it has rejoined cleanly' : 'it is back on the ring';
    this.publish({ ...cause, nodeId, kind: 'averted', ...(isClean && { isClean }), text });
    // While nodes keep arriving, the other victims get more time.
    for (const [, other] of this.state.cases) {
      if (other.failures > 0 || other.delay === 'none') continue;
      other.delay = 'join';
      other.delayStamp++;
    }
  }

  private withdraw(nodeId: number, record: NodeRecord, cause: Cause): void {
    this.failedRequests.set(nodeId, (this.failedRequests.get(nodeId) ?? 0) + 1);
    record.state = record.case!.before;
    delete record.case;
    this.publish({ ...cause, nodeId, kind: 'averted', text: 'the request has failed, and is not repeated' });
  }

  private admit(nodeId: number): void {
    const record = this.recordOf(nodeId);
    const node = this.nodes.get(nodeId);
    delete record.case;
    record.state = node?.joined === true ? 'member' : 'outside';
    record.run = node?.run ?? 0;
    record.bootId = node?.bootId ?? '';
    record.watchdogMs = node?.joined === true ? node.watchdogMs : 0;
    delete record.wasRequested;
    if (node?.hasStopped) record.hasStopped = true;
  }

  private open(nodeId: number, reason: Case['reason'], delay: Case['delay'], id: string): Case {
    const record = this.recordOf(nodeId);
    const progress = { isConfirmed: false, delayStamp: 0, failures: 0, lastError: '', waiters: [] };
    record.case = { id, reason, before: record.state, delay, ...progress };
    record.state = 'victim';
    return record.case;
  }

  private recordOf(nodeId: number): NodeRecord {
    const { records } = this.state;
    if (!records.has(nodeId)) records.set(nodeId, { state: 'outside', run: 0 });
    return records.get(nodeId)!;
  }

  private publish(event: FenceEvent): void {
    this.listener.event(this.state.remember(event));
  }
}

/** Whether the victim may be a member. Others are fenced only because a caller or a manager has asked. */
function isListed({ reason, before }: Case): boolean {
  return reason === 'startup' || before === 'member';
}
