import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { nodeList, withName } from '../../base/node-list.js';
import { STOP_COORDINATOR, type StopPeers } from '../contract/roles.js';
import { CatchUpWatch } from './catch-up-watch.js';
import { describeObstacles, type Departure, type ServiceAnswer } from '../contract/departure.js';
import type { HostedService } from '../hosted-service.js';
import type { Retirement } from '../contract/in-memory-replica.js';
import type { LastMulticasts, Steps } from './last-multicasts.js';

const POLL_MS = 25;
/** The wait for anything that shows no progress: an election, a ring that forms, a hook without a timeout of its own. */
const STEP_MS = 3000;
/** Nodes that are stopped at once get their signals within this time. */
const SIGNAL_SKEW_MS = 750;
/** The shortest limit of the wait for a quorum disk, whose program may have yet to start. */
const MIN_DEVICE_WAIT_MS = 30_000;
const QUERY_MS = 250;
const MAX_STEP_MS = 86_400_000;
const PROGRESS_MS = 1000;
const LOG_MS = 5000;

export interface StoppingNode {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly lastMulticasts: Pick<LastMulticasts, 'wait'>;
  services(): readonly HostedService[];
  /** From now on, the host itself tells each engine that starts to stop its work. */
  beginWorkloadStop(): void;
  checkDeparture(departure: Departure): readonly ServiceAnswer[];
}

/**
 * A `whole` stop can be divided into `workloads` and the `rest`. With the other two the node stays: the given services hand their
 * work over before an `unload`, or only `store` their states.
 */
type StopExtent = 'whole' | 'workloads' | 'rest' | 'unload' | 'store';

/** The handover before a node leaves its ring. It cannot be refused, so every step ends when nothing progresses. */
export class PlannedStop {
  private readonly catchUps = new CatchUpWatch();
  private readonly steps: Steps;
  private readonly timer: Timer;
  private progressAt: number;
  private logAt: number;
  /** All waits for the quorum disks share one limit. */
  private deviceWaitedMs = 0;
  private readonly failures: string[] = [];

  /** @param done gets a sentence for each state that could not be stored */
  constructor(
    private readonly node: StoppingNode,
    private readonly progress: (text: string) => void,
    private readonly done: (failures: readonly string[]) => void,
    private readonly extent: StopExtent,
  ) {
    if (extent === 'unload')
      this.steps = this.onAllServices((service, done) => service.awaitHook('prepareUnload', done), stopTimeoutOf);
    else this.steps = extent === 'store' ? this.storeStates() : this.run();
    this.timer = node.clock.timer(() => this.proceed());
    this.progressAt = this.logAt = node.clock.now() + PROGRESS_MS;
  }

  proceed(): void {
    const { clock, log, nodeId } = this.node;
    const step = this.steps.next();
    if (step.done === true) return this.done(this.failures);
    this.timer.start(POLL_MS);
    const now = clock.now();
    if (now < this.progressAt) return;
    this.progressAt = now + PROGRESS_MS;
    this.progress(step.value);
    if (now < this.logAt) return;
    this.logAt = now + LOG_MS;
    log.log(
      'notice',
      `Node ${withName(nodeId, log)} waits before it stops${this.nodeStays ? ' a service' : ''}: ${step.value}`,
    );
  }

  private *run(): Steps {
    const beganAt = this.node.clock.now();
    const lastMulticasts = this.node.lastMulticasts.wait();
    if (this.extent !== 'rest') this.peers?.announceStop(false);
    // First, because the messages of the later steps would spend their time limits behind a backlog.
    yield* lastMulticasts;
    yield* this.awaitCopies(this.extent === 'rest' ? 0 : STEP_MS);
    const members = this.peers?.running ?? [];
    if (this.extent !== 'rest') {
      this.node.beginWorkloadStop();
      yield* this.onAllServices((service, done) => service.stopWorkloads(done), stopTimeoutOf);
      this.peers?.announceStop(true);
      yield* this.awaitAnnouncements(beganAt + SIGNAL_SKEW_MS);
    }
    yield* this.awaitStoppingPeers();
    if (this.extent === 'workloads') return;
    // The workloads that have just stopped may have been senders too.
    yield* this.node.lastMulticasts.wait();
    const asked = this.peers?.running ?? [];
    yield* this.awaitDeviceVotes();
    // A node may have returned meanwhile.
    yield* this.awaitCopies(0);
    const losses = this.check().filter(({ losesState }) => losesState);
    // Last, because workloads may need the durable services, and their leases.
    yield* this.onAllServices(
      (service, done) => service.resign(done),
      (service) => (service.engine.finishStop === undefined ? STEP_MS : stopTimeoutOf(service)),
    );
    // A node that has just returned may owe its quorum to this one until its quorum device votes.
    if (this.hasNewMembers(members)) yield* this.awaitCopies(STEP_MS);
    if (this.hasNewMembers(asked)) yield* this.awaitDeviceVotes();
    yield* this.storeStates(losses);
  }

  private get nodeStays(): boolean {
    return this.extent === 'unload' || this.extent === 'store';
  }

  private hasNewMembers(before: readonly number[]): boolean {
    return this.peers?.running.some((node) => !before.includes(node)) === true;
  }

  private get peers(): StopPeers | undefined {
    const coordinator = this.node.services().find((service) => service.running && service.role(STOP_COORDINATOR));
    return coordinator?.role(STOP_COORDINATOR)?.stopPeers;
  }

  private get departing(): number[] {
    return [this.node.nodeId, ...(this.peers?.stopping ?? [])];
  }

  private check(): readonly ServiceAnswer[] {
    return this.node.checkDeparture({ nodes: this.departing, kind: 'stop' });
  }

  /** Waits for running catch-ups, and for `graceMs` for other obstacles that may end by themselves. */
  private *awaitCopies(graceMs: number): Steps {
    const { clock, nodeId, log } = this.node;
    for (let graceEnd = clock.now() + graceMs; ;) {
      const { departing } = this;
      const answers = this.check();
      // A node that is behind itself has nothing to give.
      const needed = answers.filter(({ catchingUp, losesState }) => losesState || !catchingUp?.includes(nodeId));
      const catchUp = this.catchUps.running(needed, (node) => !departing.includes(node), clock.now(), log);
      const obstacles = describeObstacles(needed.filter(({ isPermanent }) => !isPermanent));
      if (catchUp !== '') graceEnd = clock.now() + STEP_MS;
      else if (obstacles === '' || clock.now() >= graceEnd || this.peers?.mayImprove() !== true) return;
      yield catchUp || obstacles;
    }
  }

  /** Waits until the remaining members have the votes of their quorum disks, which only they can tell. */
  private *awaitDeviceVotes(): Steps {
    const { clock, log, nodeId } = this.node;
    // A disk that has just started votes after its initialization and an election. Its settings fit each into one token timeout.
    const limitMs = Math.max(MIN_DEVICE_WAIT_MS, 2 * (this.peers?.ringTimeoutMs ?? 0));
    if (this.deviceWaitedMs >= limitMs) return;
    const beganAt = clock.now() - this.deviceWaitedMs;
    let obstacles = 'the other members are asked for their votes';
    let askAt = 0;
    const answered = (answers: readonly ServiceAnswer[]): void => {
      obstacles = describeObstacles(answers.filter(({ isPermanent }) => !isPermanent));
      askAt = clock.now() + QUERY_MS;
    };
    while (obstacles !== '') {
      // The members' answers count the drained nodes as gone too.
      const departure: Departure = { nodes: [...new Set([nodeId, ...(this.peers?.gone ?? [])])], kind: 'stop' };
      const provider = this.node.services().find((service) => service.needsDeviceVotes(departure));
      const { peers } = this;
      if (provider === undefined || peers === undefined) return;
      this.deviceWaitedMs = clock.now() - beganAt;
      if (this.deviceWaitedMs >= limitMs) {
        const waited = `after waiting ${Math.round(limitMs / 1000)} s for the quorum disk`;
        return log.log(
          'warning',
          `Node ${withName(nodeId, log)} stops ${waited}: ${obstacles}. Check that disk on the other members`,
        );
      }
      if (clock.now() >= askAt) {
        askAt = Infinity;
        peers.askRemaining(departure, provider.name, answered);
      }
      yield obstacles;
    }
  }

  /** Idle nodes would otherwise leave, and end the quorum, before they hear that a busy one stops too. */
  private *awaitAnnouncements(until: number): Steps {
    const { clock, nodeId } = this.node;
    const hasWorkloads = this.node.services().some(managesWorkloads);
    while (clock.now() < until) {
      const { running = [], stopping = [] } = this.peers ?? {};
      if (running.every((node) => node === nodeId)) return;
      const mayBeNeeded = (hasWorkloads || stopping.length > 0) && describeObstacles(this.check()) !== '';
      if (!running.includes(nodeId) && !mayBeNeeded) return;
      yield 'other nodes may be stopping too';
    }
  }

  /** Keeps quorum and the services up for members that still stop their workloads. Their own timeouts limit this. */
  private *awaitStoppingPeers(): Steps {
    const { clock } = this.node;
    for (let stableAt = clock.now(); clock.now() - stableAt < STEP_MS;) {
      const { handingOver = [], isStable = false } = this.peers ?? {};
      if (handingOver.length === 0 || describeObstacles(this.check()) === '') return;
      if (isStable) stableAt = clock.now();
      yield `the handover of ${nodeList(handingOver, this.node.log)} needs this node`;
    }
  }

  private *onAllServices(
    call: (service: HostedService, done: () => void) => void,
    timeoutOf: (service: HostedService) => number,
  ): Steps {
    const { clock, log, nodeId } = this.node;
    const pending = new Map<HostedService, { timeoutMs: number; since: number; seen: Set<string | undefined> }>();
    let isWaiting = false;
    for (const service of this.node.services()) {
      pending.set(service, { timeoutMs: timeoutOf(service), since: clock.now(), seen: new Set() });
      call(service, () => pending.delete(service) && isWaiting && this.timer.start(0));
    }
    for (isWaiting = true; ;) {
      for (const [service, wait] of pending) {
        const step = service.handoverStep;
        if (!wait.seen.has(step)) wait.since = clock.now();
        wait.seen.add(step);
        if (service.running && clock.now() - wait.since < wait.timeoutMs) continue;
        pending.delete(service);
        const cause = service.running ? `has made no progress for ${wait.timeoutMs} ms` : 'has ended';
        log.log(
          'warning',
          `Node ${withName(nodeId, log)} ${this.extent === 'unload' ? 'goes on' : 'stops'} without the handover of service ${service.name}, which ${cause}`,
        );
      }
      if (pending.size === 0) return;
      yield describeHandovers([...pending.keys()]);
    }
  }

  /** @param losses the answers that announce a loss. It occurs if the service is neither durable nor stores its state now */
  private *storeStates(losses: readonly ServiceAnswer[] = []): Steps {
    const { log, nodeId } = this.node;
    const pending = new Map<HostedService, Retirement>();
    let isWaiting = false;
    for (const service of this.node.services()) {
      const retirement = service.retire(!this.nodeStays, () => void (isWaiting && this.timer.start(0)));
      const loss = losses.find((answer) => answer.service === service.name)?.obstacle;
      if (retirement !== undefined) pending.set(service, retirement);
      else if (loss !== undefined && service.durability === undefined)
        log.log(
          'error',
          `The state of service ${service.name} is lost when node ${withName(nodeId, log)} stops: ${loss}`,
        );
    }
    for (isWaiting = true; ;) {
      for (const [service, { step, failure }] of pending) {
        if (service.running && step !== undefined) continue;
        pending.delete(service);
        const cause = step === undefined ? failure : `the service has failed in ${service.failure}`;
        if (cause === undefined) continue;
        this.failures.push(`node ${withName(nodeId, log)} cannot store the state of service ${service.name}: ${cause}`);
        if (!this.nodeStays)
          log.log(
            'error',
            `The state of service ${service.name} is lost, because node ${withName(nodeId, log)} cannot store it: ${cause}`,
          );
      }
      if (pending.size === 0) return;
      yield [...pending].map(([{ name }, { step }]) => `${name}: ${step}`).join('; ');
    }
  }
}

export function describeHandovers(services: readonly HostedService[]): string {
  return services.map(({ name, handoverStep = 'handing the work over' }) => `${name}: ${handoverStep}`).join('; ');
}

export function managesWorkloads({ running, engine }: HostedService): boolean {
  return running && engine.drainNode !== undefined;
}

function stopTimeoutOf(service: HostedService): number {
  return Math.min(Math.max(STEP_MS, (service.running && service.read('stopTimeoutMs')) || 0), MAX_STEP_MS);
}
