import type { DeviceVote, QuorumRules, Timer } from 'chorale/sdk/engine';
import { fenceNode } from './agents/actions.js';
import type { Dependencies } from './dependencies.js';
import type { Domain } from './domain.js';
import { NodeOperations } from './operations.js';
import { Race } from './race.js';
import type { Report } from './reports.js';
import { bootWait } from './state-text.js';
import type { Case } from './state.js';

/** A quorum device's poll has no notice. */
const VOTE_POLL_MS = 100;

export interface ExecutorDependencies extends Dependencies {
  /** The configured time within which a watchdog resets a node. */
  watchdogMs(): number;
  rules(): QuorumRules | undefined;
}

/** The time at which this node may begin a case's next attempt. */
interface Schedule {
  /** The case, its delay and its failures. The time starts over when they change. */
  readonly key: string;
  readonly since: number;
  /** The ring on which this node has asked to begin. */
  askedOn?: string;
}

/** This node's part of fencing: it confirms victims, waits for the delays and runs the agents, all only while it is quorate. */
export class Executor {
  /** By victim. Every node keeps them, so that one that takes over does not wait again. */
  private readonly schedules = new Map<number, Schedule>();
  /** By attempt id. The function kills the agent; it is undefined once the result has been sent. */
  private readonly running = new Map<number, { readonly nodeId: number; cancel: (() => void) | undefined }>();
  /** In a cluster of two, from this node's first attempt of a case. */
  private contest: { readonly nodeId: number; readonly caseId: string; readonly race: Race } | undefined;
  private ringAt = 0;
  private readonly timer: Timer;
  private domain: Domain | undefined;
  /** This node's confirmation has not been delivered yet. */
  isConfirming = false;

  constructor(private readonly dependencies: ExecutorDependencies) {
    this.timer = dependencies.clock.timer(() => this.update());
  }

  /** The domain of a new ring; undefined while one is being synchronized. */
  setDomain(domain: Domain | undefined): void {
    this.domain = domain;
    this.ringAt = this.dependencies.clock.now();
    this.isConfirming = false;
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
    const schedule = this.schedules.get(nodeId);
    const minMs = this.mayHaveStaleVote ? VOTE_POLL_MS : 0;
    return schedule && Math.max(minMs, schedule.since + this.delayMsOf(one) - this.dependencies.clock.now());
  }

  /** Call it after every change of the domain, of quorum or of the configuration. */
  update(): void {
    const { domain } = this;
    const { quorum, nodeId: self } = this.dependencies;
    if (!quorum.quorate) this.cancelAll('this node has lost quorum');
    if (domain === undefined) return;
    this.schedule(domain);
    this.followRace(domain);
    this.followAttempts(domain);
    if (!quorum.quorate || !domain.allowsFencing) return;
    if (domain.needsConfirmation && !this.isConfirming) this.confirm(domain);
    let nextMs = Infinity;
    for (const [nodeId, one] of domain.state.cases) {
      const schedule = this.schedules.get(nodeId);
      if (schedule === undefined || one.attempt !== undefined || domain.executorOf(nodeId, one) !== self) continue;
      if (this.hasOnlyWatchdog(nodeId, domain)) continue;
      const waitMs = this.waitMsOf(nodeId, one)!;
      if (waitMs > 0) nextMs = Math.min(nextMs, waitMs);
      if (waitMs > 0 || schedule.askedOn === domain.ring) continue;
      schedule.askedOn = domain.ring;
      this.dependencies.command(NodeOperations.begin, { ring: domain.ring, node: nodeId, caseId: one.id });
    }
    if (nextMs < Infinity) this.timer.start(Math.ceil(nextMs));
  }

  /** This node's request to begin has been delivered. It may ask again if the request was not granted. */
  began(nodeId: number): void {
    delete this.schedules.get(nodeId)?.askedOn;
  }

  /** Declares the victims. With a report, that happens once those of all nodes allow it. */
  confirm({ ring }: Domain, report?: Report): void {
    const { command, watchdogMs } = this.dependencies;
    this.isConfirming ||= report === undefined;
    const json = report === undefined ? '' : JSON.stringify(report);
    command(NodeOperations.confirm, { ring, watchdogMs: watchdogMs(), startup: this.startupNodes, report: json });
  }

  /** The victim gets `startup_wait`, because the whole cluster may have been stopped, and boots take different times. */
  awaitsBoot({ reason, delay, failures }: Case): boolean {
    const nodes = [...(this.domain?.nodes.values() ?? [])];
    return reason === 'startup' && delay === 'join' && failures === 0 && nodes.some((one) => one.followsGracefulStop);
  }

  private hasOnlyWatchdog(nodeId: number, domain: Domain): boolean {
    const node = this.dependencies.configuration().nodes.find((one) => one.nodeId === nodeId);
    return domain.watchdogMsOf(nodeId) > 0 && (node?.methods.length ?? 0) === 0;
  }

  private schedule({ state }: Domain): void {
    const { schedules, dependencies } = this;
    // Without quorum the delays do not run: they start over when it returns.
    const cases = new Map(state.cases.filter(([, one]) => one.isConfirmed && dependencies.quorum.quorate));
    for (const nodeId of schedules.keys()) if (!cases.has(nodeId)) schedules.delete(nodeId);
    for (const [nodeId, one] of cases) {
      const key = `${one.id} ${one.delayStamp} ${one.failures}`;
      if (schedules.get(nodeId)?.key === key) continue;
      schedules.set(nodeId, { key, since: dependencies.clock.now() });
      if (!this.awaitsBoot(one) || this.hasOnlyWatchdog(nodeId, this.domain!)) continue;
      const { name = `${nodeId}` } = dependencies.configuration().nodes.find((node) => node.nodeId === nodeId) ?? {};
      dependencies.log.log('warning', bootWait(name, this.delayMsOf(one)).text);
    }
  }

  private delayMsOf(one: Case): number {
    const { delay, failures, waiters } = one;
    const { postFailDelayMs, postJoinDelayMs, startupWaitMs, retryMs } = this.dependencies.configuration();
    if (this.awaitsBoot(one)) return startupWaitMs;
    if (failures > 0) return waiters.length > 0 ? 0 : retryMs;
    if (delay === 'none') return 0;
    return delay === 'join' ? postJoinDelayMs : postFailDelayMs;
  }

  /** The quorum device, if it votes for this node and for only one side. */
  private get device(): DeviceVote | undefined {
    const { by, device } = this.dependencies.rules()?.tieBreaker ?? {};
    return by === 'device' && device !== undefined && device.votesSince < Infinity ? device : undefined;
  }

  /** The losing side of a partition keeps a quorum disk's votes for some cycles. Two nodes settle that sooner by their race. */
  private get mayHaveStaleVote(): boolean {
    const { device, domain, dependencies } = this;
    if (device === undefined || device.isForThisRing || this.mayRace) return false;
    let surplus = 0;
    for (const [nodeId, votes] of dependencies.rules()!.votes)
      surplus += domain?.members.includes(nodeId) ? votes : -votes;
    return surplus <= 0 && dependencies.clock.now() < this.ringAt + device.maxDelayMs(0);
  }

  private get mayRace(): boolean {
    const { nodes, twoNodeDelayMs } = this.dependencies.configuration();
    return nodes.length === 2 && twoNodeDelayMs > 0;
  }

  /** Undefined if the victim cannot be fencing this node. */
  private raceWith(nodeId: number): Race | undefined {
    const { members, state } = this.domain!;
    const isRival = this.mayRace && !members.includes(nodeId) && this.device?.isForThisRing !== true;
    if (isRival && this.contest?.race.isOver !== false)
      this.contest = { nodeId, caseId: state.records.get(nodeId)!.case!.id, race: new Race(this.dependencies, nodeId) };
    return this.contest?.race;
  }

  private followRace({ members, state }: Domain): void {
    if (this.contest === undefined) return;
    const { nodeId, caseId, race } = this.contest;
    if (state.records.get(nodeId)?.case?.id !== caseId) this.contest = undefined;
    else if (members.includes(nodeId) && !race.isOver) {
      race.end();
      // A node that returns is spared, unless an attempt is running.
      if (race.isWaiting) this.cancelAll('it is back on the ring');
    }
  }

  /** Starts the agents of this node's attempts, and kills those of attempts that are over. */
  private followAttempts({ state }: Domain): void {
    const own = new Map(
      state.cases.flatMap(([nodeId, { attempt, failures }]) =>
        attempt?.executor === this.dependencies.nodeId ? [[attempt.id, { nodeId, failures }] as const] : [],
      ),
    );
    for (const [id, { cancel }] of this.running) {
      if (own.has(id)) continue;
      cancel?.();
      this.running.delete(id);
    }
    for (const [id, { nodeId, failures }] of own) if (!this.running.has(id)) this.run(id, nodeId, failures);
  }

  private run(attempt: number, nodeId: number, failures: number): void {
    const { agents, inventory, quorum, log, configuration } = this.dependencies;
    const entry = { nodeId, cancel: undefined as (() => void) | undefined };
    this.running.set(attempt, entry);
    let isOver = false;
    const report = ({ ok, text }: { ok: boolean; text: string }, cancelled = false): void => {
      isOver = true;
      entry.cancel = undefined;
      this.dependencies.command(NodeOperations.result, { node: nodeId, attempt, ok, text, cancelled });
    };
    const node = configuration().nodes.find((one) => one.nodeId === nodeId);
    if (!quorum.quorate) return report({ ok: false, text: '' }, true);
    if (node === undefined) return report({ ok: false, text: 'it is not in the configuration' });
    if (failures === 0) log.log('notice', `fencing node ${node.name}`);
    const race = this.raceWith(nodeId);
    const cancel = agents.run(fenceNode(node, inventory, race?.awaitTurn.bind(race)), report);
    if (!isOver) entry.cancel = cancel;
  }

  private cancelAll(cause: string): void {
    for (const [attempt, entry] of this.running) {
      if (entry.cancel === undefined) continue;
      entry.cancel();
      entry.cancel = undefined;
      this.dependencies.log.log('warning', `fencing of node ${entry.nodeId} is cancelled: ${cause}`);
      const result = { node: entry.nodeId, attempt, ok: false, text: '', cancelled: true };
      this.dependencies.command(NodeOperations.result, result);
    }
  }
}
