import { formatRingId } from 'chorale/sdk/engine';
import type { ReplyTo, RingId } from 'chorale/sdk/engine';
import type { LiveNode, Membership, Result } from './messages.proto.js';
import type { Attempt, Case, DomainNode, DomainState, FenceEvent, FencedBy, NodeRecord } from './state.js';

/** After this many failed attempts the next node becomes the executor: a device may be unreachable from one node only. */
const ATTEMPTS_PER_EXECUTOR = 3;

/** The origin of a change, equal on all nodes. */
export interface Cause {
  readonly reporter: number;
  readonly timeMs: number;
}

export interface DomainEffects {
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

  constructor(
    readonly state: DomainState,
    readonly ringId: RingId,
    readonly members: readonly number[],
    readonly nodes: Map<number, DomainNode>,
    private readonly effects: DomainEffects,
    private readonly generation: number,
  ) {
    this.ring = formatRingId(ringId);
  }

  /** The members that may run agents, by ascending node id. */
  get executors(): number[] {
    return this.members.filter((nodeId) => this.nodes.has(nodeId) && this.state.stateOf(nodeId) === 'member');
  }

  /** The node that runs the victim's attempt, or will begin the next. */
  executorOf({ attempt, failures }: Case): number | undefined {
    // A daemon that has just started would need longer to start an agent.
    const ready = this.executors.filter((nodeId) => this.nodes.get(nodeId)!.ready);
    const executors = ready.length > 0 ? ready : this.executors;
    return attempt?.executor ?? executors[Math.floor(failures / ATTEMPTS_PER_EXECUTOR) % executors.length];
  }

  /** The time within which the node's watchdog resets it; 0 if it has none. */
  watchdogMsOf(nodeId: number): number {
    return this.state.records.get(nodeId)?.watchdogMs ?? 0;
  }

  get needsConfirmation(): boolean {
    return !this.state.isStarted || this.state.cases.some(([, one]) => !one.isConfirmed);
  }

  /** Startup fencing applies again to an absent node whose record is outdated. Call it before `install`. */
  distrust({ node: nodeId, watchdogMs }: LiveNode): void {
    const record = this.recordOf(nodeId);
    const one = record.case ?? this.open(nodeId, 'startup', 'join', `${this.ring}/${nodeId}`);
    // An open case keeps its progress.
    record.case = { ...one, reason: 'startup', before: 'outside' };
    Object.assign(record, { run: 0, bootId: '', watchdogMs });
    this.state.wasOutdated = true;
  }

  /** Call it once, when the ring is synchronized. `hasJoins`: the change has added nodes. */
  install(hasJoins: boolean, cause: Cause): void {
    for (const [nodeId, record] of this.state.records) {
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

  confirm(startup: readonly number[], watchdogMs: number, cause: Cause): void {
    const { state } = this;
    for (const nodeId of state.isStarted ? [] : startup) {
      if (state.records.has(nodeId)) continue;
      this.open(nodeId, 'startup', 'join', `${this.ring}/${nodeId}`);
      this.recordOf(nodeId).watchdogMs = watchdogMs;
    }
    state.isStarted = true;
    const atStartup = state.wasOutdated
      ? 'it may have work from a ring that the domain has missed'
      : 'it has not joined since the cluster started';
    for (const [nodeId, one] of state.cases) {
      if (one.isConfirmed) continue;
      one.isConfirmed = true;
      const text = one.reason === 'startup' ? atStartup : 'it has failed';
      this.publish({ ...cause, nodeId, kind: 'pending', text });
    }
  }

  /** Starts the attempt if its executor is the one in turn. */
  begin(nodeId: number, caseId: string, attempt: Attempt): void {
    const one = this.state.records.get(nodeId)?.case;
    if (one?.id !== caseId || !one.isConfirmed || one.attempt !== undefined) return;
    if (this.executorOf(one) !== attempt.executor) return;
    one.attempt = attempt;
    // Even an attempt that is cancelled may have cut the node off from its storage.
    delete one.isFromOutage;
  }

  /** Ends an attempt. The result of any other attempt is ignored: the node may have been back since that began. */
  finish({ node: nodeId, attempt: attemptId, ok, cancelled, text }: Result, cause: Cause): void {
    const record = this.state.records.get(nodeId);
    const one = record?.case;
    if (one?.attempt?.id !== attemptId || one.attempt.executor !== cause.reporter) return;
    delete one.attempt;
    if (ok) return this.fenced(nodeId, 'agent', text, cause);
    if (!cancelled) {
      one.failures++;
      one.lastError = text;
      this.publish({ ...cause, nodeId, kind: 'failed', text });
      for (const waiter of one.waiters.splice(0)) this.effects.answer(waiter, text);
      // Nothing waits for a node that has not failed, and it must not be switched off long after the caller was refused.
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
    delete record.case;
    record.state = 'fenced';
    // The agent has hit this run, so only a later one is a restart.
    if (this.hasServed(nodeId)) record.run = this.nodes.get(nodeId)!.run;
    record.lastFence = { ...cause, how };
    delete record.lastRejoin;
    this.publish({ ...cause, nodeId, kind: 'fenced', how, text });
    for (const waiter of waiters) this.effects.answer(waiter);
    this.reconcile(cause);
  }

  /** A ring member enters or leaves the domain, or reports another change. A victim cannot escape by leaving. */
  declare(nodeId: number, membership: Membership, cause: Cause): void {
    Object.assign(this.nodes.get(nodeId)!, membership);
    this.reconcile(cause);
  }

  /** An operator has unfenced a node that was fenced while it kept running. */
  readmit(nodeId: number, cause: Cause): void {
    if (this.state.stateOf(nodeId) !== 'fenced') return;
    this.admit(nodeId);
    this.publish({ ...cause, nodeId, kind: 'unfenced', text: 'it may take work again' });
  }

  /** The node has lost the merge after a race, but its command has come first. As a victim it could never confirm that. */
  spareSurvivor(nodeId: number, cause: Cause): void {
    const one = this.state.records.get(nodeId)?.case;
    if (one?.reason !== 'failed' || one.waiters.length > 0) return;
    this.admit(nodeId);
    this.publish({ ...cause, nodeId, kind: 'averted', text: 'it has survived the race of two nodes' });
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
        if (this.isBackCleanly(nodeId, record, record.case)) this.avert(nodeId, record.case, cause);
      } else if (record.state !== 'fenced' || this.hasRestarted(nodeId, record)) {
        // A member whose engine has failed stays one.
        if (record.state !== 'member' || this.nodes.has(nodeId)) this.admit(nodeId);
      }
    }
  }

  private isBackCleanly(nodeId: number, record: NodeRecord, one: Case): boolean {
    // A running agent may switch the node off at any moment.
    if (one.attempt !== undefined) return false;
    const node = this.nodes.get(nodeId);
    if (!one.isConfirmed) return true;
    if (node === undefined) return one.reason === 'startup';
    if (node.hasKernelState) return false;
    // After an outage the nodes return one by one, and the last must not be fenced for that.
    return (one.isFromOutage === true && one.waiters.length === 0) || (node.run !== record.run && !node.served);
  }

  private hasRestarted(nodeId: number, record: NodeRecord): boolean {
    // No earlier run of a victim of startup fencing is known, so one that has done work may be the one that was fenced.
    if (record.run === 0 && this.hasServed(nodeId)) return false;
    const node = this.nodes.get(nodeId);
    return node === undefined || (node.run !== record.run && !node.hasKernelState);
  }

  private hasServed(nodeId: number): boolean {
    return this.generation >= 1 && this.nodes.get(nodeId)?.served === true;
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
    for (const waiter of one.waiters) this.effects.answer(waiter, 'it has restarted and rejoined before it was fenced');
    if (!one.isConfirmed) return;
    const text = isClean ? 'it has rejoined cleanly' : 'it has returned from an outage before any attempt';
    this.publish({ ...cause, nodeId, kind: 'averted', ...(isClean && { isClean }), text });
    // While nodes keep arriving, the other victims get more time.
    for (const [, other] of this.state.cases) {
      if (other.failures > 0 || other.delay === 'none') continue;
      other.delay = 'join';
      other.delayStamp++;
    }
  }

  private withdraw(nodeId: number, record: NodeRecord, cause: Cause): void {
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
    this.effects.event(this.state.remember(event));
  }
}
