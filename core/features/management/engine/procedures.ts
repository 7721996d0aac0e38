import type { Clock } from '../../../base/clock.js';
import type { Maintenance } from '../../../services/maintenance/contract.js';
import { refused, type ChangeRequest, type ManagedConfig, type Outcome, type Request } from './contract.js';
import type { Coordinator, Limit } from './coordinator.js';
import { NodeState } from './messages.proto.js';
import { Readiness } from './readiness.js';
import type { RingView } from './ring-view.js';

/** A wait without progress fails after this time. Below `JOIN_TIMEOUT_MS`, so that a joining node can still name the cause. */
export const STALL_MS = 30_000;
/** After a push that changes no votes: the time for the services to follow, before a note names the one that has not. */
const FOLLOW_MS = 5000;
const INTERRUPTED = 'the command was interrupted';
const NO_RING = 'the ring is forming';

export interface ProcedureDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly config: Pick<ManagedConfig, 'answer' | 'progress'>;
  readonly coordinator: Coordinator;
  maintenance(): Maintenance | undefined;
  /** Undefined while the ring or its view is incomplete. */
  view(): RingView | undefined;
  /** Why this node cannot tell that the voters of the nodelist are committed. */
  votersObstacle(): string | undefined;
  hasResigned(): boolean;
  /** Has `advance` called soon. */
  wake(): void;
}

/** Each `yield` waits for the next call of `advance`, and says what for. */
type Steps<Result> = Generator<string, Result, void>;

/** Carries out the operator's requests: their changes of the file, and the waits for the services before and after those. */
export class Procedures {
  private readonly running = new Map<number, { readonly steps: Steps<Outcome>; text: string }>();
  private readonly cancelled = new Set<number>();

  constructor(private readonly dependencies: ProcedureDependencies) {}

  get isIdle(): boolean {
    return this.running.size === 0;
  }

  add(id: number, request: Request): void {
    this.running.set(id, { steps: this.stepsOf(request, () => this.cancelled.has(id)), text: '' });
  }

  /** Ends a request that is still waiting to make its first change. */
  cancel(id: number): void {
    if (this.running.has(id)) this.cancelled.add(id);
  }

  advance(): void {
    for (const [id, procedure] of this.running) {
      const { done, value } = procedure.steps.next();
      if (done) this.finish(id, value);
      else if (value !== procedure.text) this.dependencies.config.progress(id, (procedure.text = value));
    }
  }

  close(): void {
    const reason = 'the management service has stopped: see "chorale node list" on another node';
    const outcome: Outcome = { kind: 'unconfirmed', reason, nodeId: 0 };
    for (const [id, { steps }] of this.running) {
      steps.return(outcome);
      this.finish(id, outcome);
    }
  }

  private finish(id: number, outcome: Outcome): void {
    this.running.delete(id);
    this.cancelled.delete(id);
    this.dependencies.config.answer(id, outcome);
  }

  private stepsOf(request: Request, isCancelled: () => boolean): Steps<Outcome> {
    if (request.kind === 'ready') return this.joining(isCancelled);
    if (request.kind === 'push' && !request.dryRun) return this.push(request, isCancelled);
    if (request.kind === 'remove' && request.gone === undefined) return this.removal(request, isCancelled);
    return this.change(request);
  }

  private *joining(isCancelled: () => boolean): Steps<Outcome> {
    const { nodeId, view, votersObstacle } = this.dependencies;
    const unlessJoined = (current: RingView): string | undefined => {
      if (current.listed(nodeId)?.state !== NodeState.ACTIVE) return 'the other nodes have not completed the join';
      if (current.behind.length > 0) return `${current.names(current.behind)} has not applied the new nodelist`;
      return votersObstacle();
    };
    // The second answer is from after the change of the voters.
    const obstacle = (yield* this.untilAllCount(isCancelled, unlessJoined)) ?? (yield* this.untilAllCount(isCancelled));
    if (obstacle !== undefined) return refused('services-not-ready', obstacle);
    return { kind: 'applied', version: view()!.latest.version, nodeId, notes: [] };
  }

  private *push(request: Request & { kind: 'push' }, isCancelled: () => boolean): Steps<Outcome> {
    const { votersObstacle } = this.dependencies;
    const first = yield* this.change(request, 'same votes');
    if (first.kind === 'applied') {
      const obstacle = yield* this.until(votersObstacle, FOLLOW_MS);
      return obstacle === undefined ? first : { ...first, notes: [...first.notes, obstacle] };
    }
    if (first.kind !== 'refused' || !first.changesVotes) return first;
    const obstacle = request.force ? undefined : yield* this.untilAllCount(isCancelled);
    if (obstacle !== undefined)
      return refused(
        'services-not-ready',
        `the file changes votes, and ${obstacle}\nCorrect that first, or push with --force`,
      );
    return yield* this.withVoters(yield* this.change(request));
  }

  private *removal(request: ChangeRequest & { kind: 'remove' }, isCancelled: () => boolean): Steps<Outcome> {
    const { nodeId } = request;
    if (this.isLeaving(nodeId)) return yield* this.departure(nodeId, []);
    // A joining node may be the successor. The cluster undoes a join that stalls.
    while (!isCancelled() && this.joiningBeside(nodeId)) yield `${this.joiningBeside(nodeId)} is still joining`;
    if (isCancelled()) return refused('change-interrupted', INTERRUPTED);
    // No workload moves for a removal that the file or the quorum rule forbids.
    const check = yield* this.change(request, 'check');
    if (check.kind !== 'applied') return check;
    const refusal = yield* this.drain(nodeId, isCancelled);
    if (refusal !== undefined) return refused('maintenance-refused', refusal);
    const outcome = yield* this.change(request, 'one change');
    // After an interrupted commit, the next ring shows whether it took effect.
    yield* this.until(() => (this.dependencies.view() === undefined ? NO_RING : undefined));
    if (outcome.kind === 'applied' || this.isLeaving(nodeId)) return yield* this.departure(nodeId, check.notes);
    const obstacle = yield* this.resume(nodeId);
    return obstacle === undefined ? outcome : { ...outcome, reason: `${outcome.reason}\n${obstacle}` };
  }

  private resume(nodeId: number): Steps<string | undefined> {
    let obstacle: string | undefined = `node ${nodeId} is still drained, which "chorale node resume ${nodeId}" ends`;
    this.dependencies.maintenance()?.resume(nodeId, () => (obstacle = undefined));
    return this.until(() => obstacle);
  }

  /** Returns the reason for a refusal. */
  private *drain(nodeId: number, isCancelled: () => boolean): Steps<string | undefined> {
    const { maintenance, wake } = this.dependencies;
    const service = maintenance();
    const stopped = 'the maintenance service does not run: see the log, and restart the daemon';
    if (service === undefined) return stopped;
    let text = '';
    let end: { refusal: string | undefined } | undefined;
    const cancel = service.drain(nodeId, 'removal', {
      waiting: (next) => void (text = next),
      done: (refusal) => {
        end = { refusal };
        wake();
      },
    });
    try {
      while (end === undefined) {
        if (isCancelled()) return INTERRUPTED;
        if (maintenance() !== service) return stopped;
        yield text;
      }
      return end.refusal;
    } finally {
      if (end === undefined) cancel();
    }
  }

  /** Follows a node that is marked as leaving. The cluster completes its removal with or without this request. */
  private *departure(nodeId: number, notes: readonly string[]): Steps<Outcome> {
    const { view, hasResigned, votersObstacle } = this.dependencies;
    const isLocal = nodeId === this.dependencies.nodeId;
    const obstacle = yield* this.until(() => {
      const current = view();
      if (current === undefined) return NO_RING;
      if (isLocal ? hasResigned() : !current.members.includes(nodeId)) return undefined;
      return votersObstacle() ?? `${current.names([nodeId])} has not left the ring`;
    });
    if (obstacle !== undefined) return stillLeaving(nodeId, obstacle);
    if (isLocal) return { kind: 'applied', version: view()!.latest.version, nodeId, notes };
    const outcome = yield* this.change({ kind: 'remove', nodeId });
    if (outcome.kind !== 'applied') return stillLeaving(nodeId, outcome.reason);
    return yield* this.withVoters({ ...outcome, notes });
  }

  /** The names of the other members that are joining; empty if there is none, or the node is not on the ring. */
  private joiningBeside(nodeId: number): string {
    const view = this.dependencies.view();
    if (!view?.members.includes(nodeId)) return '';
    return view.names(view.members.filter((node) => node !== nodeId && view.listed(node)?.state === NodeState.JOINING));
  }

  private isLeaving(nodeId: number): boolean {
    return this.dependencies.view()?.listed(nodeId)?.state === NodeState.LEAVING;
  }

  private *withVoters(outcome: Outcome): Steps<Outcome> {
    if (outcome.kind !== 'applied') return outcome;
    const obstacle = yield* this.until(this.dependencies.votersObstacle);
    if (obstacle === undefined) return outcome;
    const reason = `all members use version ${outcome.version} of the file, but ${obstacle}\nStop no node before "chorale status --check" passes`;
    return { kind: 'unconfirmed', reason, nodeId: outcome.nodeId };
  }

  private *change(request: ChangeRequest, limit?: Limit): Steps<Outcome> {
    const { coordinator, wake } = this.dependencies;
    let outcome: Outcome | undefined;
    const done = (result: Outcome): void => {
      outcome = result;
      wake();
    };
    coordinator.add(request, done, limit);
    while (outcome === undefined) yield '';
    return outcome;
  }

  /** Waits for as long as a catch-up progresses. Returns the obstacle that remains. */
  private *untilAllCount(
    isCancelled: () => boolean,
    furtherObstacle?: (view: RingView) => string | undefined,
  ): Steps<string | undefined> {
    const { clock, maintenance, view, wake } = this.dependencies;
    const readiness = new Readiness(clock, maintenance, wake);
    while (!isCancelled()) {
      const current = view();
      const obstacle = current === undefined ? NO_RING : (readiness.poll(current) ?? furtherObstacle?.(current));
      if (obstacle === undefined || readiness.isHopeless) return obstacle;
      if (clock.now() >= readiness.progressAt + STALL_MS)
        return `nothing has progressed for ${STALL_MS / 1000} s: ${obstacle}`;
      yield obstacle;
    }
    return INTERRUPTED;
  }

  /** Returns the obstacle that remains after this time. */
  private *until(obstacleNow: () => string | undefined, limitMs = STALL_MS): Steps<string | undefined> {
    const { clock } = this.dependencies;
    const deadline = clock.now() + limitMs;
    for (;;) {
      const obstacle = obstacleNow();
      if (obstacle === undefined || clock.now() >= deadline) return obstacle;
      yield obstacle;
    }
  }
}

function stillLeaving(nodeId: number, obstacle: string): Outcome {
  const reason =
    `node ${nodeId} is marked as leaving, but ${obstacle}\n` +
    'Keep its host and disk, and see "chorale status". The cluster completes the removal when that is corrected';
  return { kind: 'unconfirmed', reason, nodeId };
}
