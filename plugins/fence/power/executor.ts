import type { QuorumRules, Timer } from 'chorale/sdk/engine';
import { fencingUsesOf } from '../agents/arguments.js';
import { isFabric } from '../agents/fabric.js';
import type { ConfiguredNode } from '../configuration/types.js';
import { Delays, type DelayDependencies } from '../domain/delays.js';
import type { Domain } from '../domain/domain.js';
import { NodeOperations } from '../protocol.js';
import { OwnAttempts, type AttemptDependencies } from './own-attempts.js';
import { Race } from './race.js';
import type { Report } from '../domain/reports.js';
import { bootWait, peerWait } from '../state-text.js';
import type { Case } from '../domain/state.js';
import type { FailoverTimes } from '../status.js';

/** No event reports that a quorum device has voted. */
const VOTE_POLL_MS = 100;

export interface ExecutorDependencies extends AttemptDependencies, DelayDependencies {
  /** The configured time within which a watchdog resets a node. */
  watchdogMs(): number;
  rules(): QuorumRules | undefined;
  isQuorateWithout(nodes: readonly number[]): boolean;
}

/** This node's part of fencing: it confirms victims and begins attempts, both only while it is quorate. */
export class Executor {
  readonly delays: Delays;
  readonly attempts: OwnAttempts;
  /** The engine is about to end, and begins no further attempt. */
  isStopping = false;
  /** The victims for which this node's `begin` on this ring has not been delivered yet. */
  private readonly asked = new Set<number>();
  /** The ids of the domain's attempts that this node has started. */
  private readonly started = new Set<number>();
  /** By member of this ring: the time at which an attempt against it was seen to end; Infinity while one runs. */
  private readonly attemptEnds = new Map<number, number>();
  /** By member: the last time at which the ring changed during an attempt against it. */
  private readonly interruptions = new Map<number, number>();
  /** In a cluster of two, from this node's first attempt until the other node is fenced or back. */
  private contest: { readonly nodeId: number; readonly caseId: string; readonly race: Race } | undefined;
  private readonly timer: Timer;
  private domain: Domain | undefined;
  /** This node's confirmation has not been delivered yet. */
  isConfirming = false;

  constructor(private readonly dependencies: ExecutorDependencies) {
    this.timer = dependencies.clock.timer(() => this.update());
    this.delays = new Delays(dependencies);
    this.attempts = new OwnAttempts(dependencies);
  }

  /** The domain of a new ring; undefined while one is being synchronized. */
  setDomain(domain: Domain | undefined): void {
    this.domain = domain;
    const now = this.dependencies.clock.now();
    this.isConfirming = false;
    this.asked.clear();
    for (const [nodeId, end] of this.attemptEnds) if (end === Infinity) this.interruptions.set(nodeId, now);
    this.attemptEnds.clear();
  }

  stop(): void {
    this.isStopping = true;
    this.attempts.stop();
  }

  /** The configured nodes that startup fencing applies to. */
  private get startupNodes(): number[] {
    const hasWatchdog = this.dependencies.watchdogMs() > 0;
    const { cleanStart, skipUndefined, nodes } = this.dependencies.configuration();
    const wanted = nodes.filter(({ methods }) => methods.length > 0 || hasWatchdog || !skipUndefined);
    return cleanStart ? [] : wanted.map(({ nodeId }) => nodeId);
  }

  /** The time until the victim's next attempt; undefined before it is confirmed. */
  waitMsOf(nodeId: number, one: Case): number | undefined {
    const leftMs = this.delays.leftMsOf(nodeId, one);
    return leftMs === 0 && (this.awaitsVerdict || this.needsVoteOfVictim(nodeId)) ? VOTE_POLL_MS : leftMs;
  }

  get times(): FailoverTimes {
    const { contact, configuration } = this.dependencies;
    const { postFailDelayMs = Infinity, twoNodeDelayMs } = configuration();
    const { silenceMs } = this.delays;
    return {
      ...(silenceMs < Infinity && { silenceMs }),
      ...(postFailDelayMs < Infinity && { postFailDelayMs }),
      leaseMs: contact.leaseMs,
      raceMs: this.mayRace ? twoNodeDelayMs : 0,
    };
  }

  /** Call it after every change of the domain, of quorum or of the configuration. */
  update(): void {
    const { domain } = this;
    const { quorum, nodeId: self } = this.dependencies;
    if (!quorum.quorate) this.attempts.cancelAll('this node has lost quorum');
    if (domain === undefined) return;
    for (const [nodeId, one] of this.delays.update(domain)) this.logStartWait(nodeId, one);
    this.followRace(domain);
    this.followVictims(domain);
    this.followAttempts(domain);
    this.attempts.update(domain, (nodeId) => this.isRepeated(nodeId));
    if (!quorum.quorate || !domain.allowsFencing) return;
    if (domain.needsConfirmation && !this.isConfirming) this.confirm(domain);
    if (this.isStopping) return;
    let nextMs = Infinity;
    for (const [nodeId, one] of domain.state.cases) {
      if (one.attempt !== undefined || domain.executorOf(nodeId, one) !== self) continue;
      if (this.hasOnlyWatchdog(nodeId) || this.attempts.victims.includes(nodeId)) continue;
      const waitMs = this.waitMsOf(nodeId, one) ?? Infinity;
      if (waitMs > 0) nextMs = Math.min(nextMs, waitMs);
      if (waitMs > 0 || this.asked.has(nodeId)) continue;
      this.asked.add(nodeId);
      this.dependencies.command(NodeOperations.begin, { ring: domain.ring, node: nodeId, caseId: one.id });
    }
    if (nextMs < Infinity) this.timer.start(Math.ceil(nextMs));
  }

  /** This node's request to begin has been delivered. It may ask again if the request was not granted. */
  began(nodeId: number): void {
    this.asked.delete(nodeId);
  }

  /** Declares the victims. With a report, that happens once those of all nodes allow it. */
  confirm({ ring }: Domain, report?: Report): void {
    const { command, watchdogMs } = this.dependencies;
    this.isConfirming ||= report === undefined;
    const json = report === undefined ? '' : JSON.stringify(report);
    command(NodeOperations.confirm, { ring, watchdogMs: watchdogMs(), startup: this.startupNodes, report: json });
  }

  private nodeOf(nodeId: number): ConfiguredNode | undefined {
    return this.dependencies.configuration().nodes.find((one) => one.nodeId === nodeId);
  }

  private isRepeated(nodeId: number): boolean {
    const one = this.domain!.state.records.get(nodeId)?.case;
    return one !== undefined && this.dependencies.quorum.quorate && this.delays.leftMsOf(nodeId, one) !== Infinity;
  }

  private hasOnlyWatchdog(nodeId: number): boolean {
    return this.domain!.watchdogMsOf(nodeId) > 0 && (this.nodeOf(nodeId)?.methods.length ?? 0) === 0;
  }

  private logStartWait(nodeId: number, one: Case): void {
    const { log, configuration } = this.dependencies;
    const wait = this.delays.startWaitOf(nodeId, one);
    if (wait === undefined || this.hasOnlyWatchdog(nodeId)) return;
    const name = this.nodeOf(nodeId)?.name ?? `${nodeId}`;
    log.log('warning', (wait === 'peer' ? peerWait(name) : bootWait(name, configuration().startupWaitMs)).text);
  }

  private followVictims({ members, state }: Domain): void {
    for (const nodeId of members) {
      if (state.records.get(nodeId)?.case?.attempt !== undefined) this.attemptEnds.set(nodeId, Infinity);
      else if (this.attemptEnds.get(nodeId) === Infinity) this.attemptEnds.set(nodeId, this.dependencies.clock.now());
    }
  }

  /**
   * Whether the quorum for an attempt rests on another member that is being switched off. Of two attempts that were granted together,
   * only the later one yields.
   */
  private needsVoteOfVictim(victim: number, attemptId = Infinity): boolean {
    const { clock, contact, inventory, isQuorateWithout } = this.dependencies;
    const losesPower = (node?: ConfiguredNode): boolean =>
      node !== undefined &&
      fencingUsesOf(node).some((use) => !isFabric(use, node, inventory.knownMetadata(use.device)));
    const isBeingFenced = (nodeId: number): boolean => {
      const record = this.domain!.state.records.get(nodeId);
      if (record?.case?.attempt !== undefined) return record.case.attempt.id < attemptId;
      // The domain drops the attempt of a lost executor, but the device may still carry out its command.
      const isInterrupted = clock.now() < (this.interruptions.get(nodeId) ?? -Infinity) + contact.timeoutMs;
      if (isInterrupted && record?.state === 'victim' && attemptId === Infinity) return true;
      // The ring keeps a node for a while after its power is cut.
      const goneAt = (this.attemptEnds.get(nodeId) ?? -Infinity) + contact.timeoutMs;
      return (record?.state === 'fenced' && clock.now() < goneAt) || this.attempts.victims.includes(nodeId);
    };
    const going = (this.domain?.members ?? []).filter(
      (id) => id !== victim && isBeingFenced(id) && losesPower(this.nodeOf(id)),
    );
    return going.length > 0 && !isQuorateWithout([...going, victim]);
  }

  /** The side that a quorum disk will exclude keeps the disk's votes for some cycles, and must not use them to fence the winner. */
  private get awaitsVerdict(): boolean {
    return this.dependencies.rules()?.tieBreaker?.verdict === 'pending';
  }

  /** A quorum device that decides between two nodes is the only judge. A race beside it could prefer the other node. */
  private get mayRace(): boolean {
    const { nodes, twoNodeDelayMs } = this.dependencies.configuration();
    const { by, device, verdict } = this.dependencies.rules()?.tieBreaker ?? {};
    const hasVote = by === 'device' && device !== undefined && device.votesSince < Infinity && device.isForThisRing;
    return nodes.length === 2 && twoNodeDelayMs > 0 && verdict === undefined && !hasVote;
  }

  /** Undefined if the victim cannot be fencing this node. */
  private raceWith(nodeId: number): Race | undefined {
    const { members, state } = this.domain!;
    const isRival = this.mayRace && !members.includes(nodeId);
    if (isRival && this.contest?.race.isOver !== false) {
      const one = state.records.get(nodeId)!.case!;
      const race = new Race(this.dependencies, nodeId, this.delays.deferredSince(one));
      this.contest = { nodeId, caseId: one.id, race };
    }
    return this.contest?.race;
  }

  private followRace({ members, state }: Domain): void {
    if (this.contest === undefined) return;
    const { nodeId, caseId, race } = this.contest;
    const one = state.records.get(nodeId)?.case;
    // A manager repeats a failed request as a new case. The other node's time slots go on meanwhile, so this node's must too.
    const isUndecided = !race.isOver && !members.includes(nodeId) && state.stateOf(nodeId) !== 'fenced';
    if (isUndecided) this.contest = { nodeId, caseId: one?.id ?? caseId, race };
    else if (one?.id !== caseId) this.contest = undefined;
    else if (members.includes(nodeId) && !race.isOver) {
      race.end();
      // A node that returns is spared, unless an agent may be switching it.
      if (!this.attempts.isSwitching) this.attempts.cancelAll('it is back on the ring');
    }
  }

  /** Starts the agents of this node's attempts, and ends the attempts that must not go on. */
  private followAttempts({ state }: Domain): void {
    const own = new Map(
      state.cases.flatMap(([nodeId, { attempt, failures }]) =>
        attempt?.executor === this.dependencies.nodeId ? [[attempt.id, { nodeId, failures }] as const] : [],
      ),
    );
    for (const id of this.started) {
      if (own.has(id)) continue;
      this.attempts.end(id, 'the fence domain no longer needs it');
      this.started.delete(id);
    }
    for (const [id, { nodeId, failures }] of own) {
      if (!this.started.has(id)) this.run(id, nodeId, failures);
      else if (this.needsVoteOfVictim(nodeId, id)) this.attempts.end(id, 'quorum rests on a node that is being fenced');
    }
  }

  private run(attempt: number, nodeId: number, failures: number): void {
    const { quorum, log, command } = this.dependencies;
    this.started.add(attempt);
    const node = this.nodeOf(nodeId);
    const isBusy = this.isStopping || this.attempts.victims.includes(nodeId);
    const cancelled = !quorum.quorate || isBusy || this.needsVoteOfVictim(nodeId, attempt);
    if (cancelled || node === undefined) {
      const text = cancelled ? '' : 'it is not in the configuration';
      return command(NodeOperations.result, { node: nodeId, attempt, ok: false, text, cancelled });
    }
    if (failures === 0) log.log('notice', `fencing node ${node.name}`);
    const race = this.raceWith(nodeId);
    this.attempts.run(attempt, node, race?.awaitTurn.bind(race), failures > 0);
  }
}
