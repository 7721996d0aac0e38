import type { Clock } from '../../base/clock.js';
import { nodeList, withName, type NodeNames } from '../../base/node-list.js';
import { CatchUpWatch } from '../../host/stopping/catch-up-watch.js';
import { describeObstacles, type ServiceAnswer } from '../../host/contract/departure.js';
import type { StartCheck } from './contract.js';
import type { Members } from './members.js';
import { DrainPhase, type DrainState } from './messages.proto.js';
import type { Queries } from './queries.js';
import type { Workloads } from './workloads.js';

const MAX_PROBLEM_LENGTH = 2000;

export interface DrainDependencies {
  readonly clock: Clock;
  readonly names: NodeNames;
  readonly members: Members;
  readonly queries: Queries;
  /** Missing if the drain is run for another node. */
  readonly workloads: Workloads | undefined;
  changed(): void;
  answered(isRemoval: boolean, refusal?: string): void;
}

/**
 * The drain of one node. Each phase is announced before the question that leads to the next. Of two drains, the later one in the total
 * order therefore sees the earlier one, and counts its node as gone.
 */
export class Drain {
  private phase: DrainPhase = DrainPhase.WAITING;
  private text = '';
  private isAsking = false;
  private hasEnded = false;
  private catchUps = new CatchUpWatch();
  /** The members when the workloads began to move. */
  private successors: readonly number[] = [];
  /** The check whether the node could start again, if a request needs one. It has no `problem` while it runs. */
  private start: { problem?: string } | undefined;

  constructor(
    private readonly node: number,
    private readonly dependencies: DrainDependencies,
  ) {}

  get state(): DrainState {
    return { node: this.node, phase: this.phase, text: this.text };
  }

  /** Takes the next step. A request for a node that is drained already is checked again: a member may have failed since. */
  proceed(isRemoval: boolean): void {
    const { queries, workloads } = this.dependencies;
    if (this.isAsking) return;
    if (this.phase === DrainPhase.MOVING && workloads !== undefined) {
      const { problem, moving } = workloads;
      if (problem !== undefined) return this.moveFailed(problem, isRemoval);
      if (moving !== '') return this.enter(this.phase, moving);
    }
    this.isAsking = true;
    queries.ask({ nodes: [this.node], kind: isRemoval ? 'removal' : 'stop' }, (answers) => {
      this.isAsking = false;
      if (!this.hasEnded) this.onAnswers(answers, isRemoval);
    });
  }

  requireStart(check: StartCheck): void {
    if (this.start !== undefined) return;
    const start: Drain['start'] = (this.start = {});
    check((problem) => (start.problem = problem.slice(0, MAX_PROBLEM_LENGTH)));
  }

  /** The files may change before the next request. */
  forgetStart(): void {
    this.start = undefined;
  }

  end(): void {
    this.hasEnded = true;
    this.dependencies.workloads?.resume();
  }

  /** If a member has left meanwhile, the workloads return to this node, and the drain begins again. */
  private moveFailed(problem: string, isRemoval: boolean): void {
    const { members, workloads, answered } = this.dependencies;
    if (this.successors.every((node) => members.all.includes(node))) return answered(isRemoval, problem);
    workloads!.resume();
    this.enter(DrainPhase.WAITING, problem);
  }

  private onAnswers(answers: readonly ServiceAnswer[], isRemoval: boolean): void {
    const { clock, answered, workloads } = this.dependencies;
    const refusal = describeObstacles(answers.filter(({ isPermanent }) => isPermanent));
    if (refusal !== '') return answered(isRemoval, refusal);
    if (this.start !== undefined && this.start.problem !== '' && !isRemoval) {
      const { problem } = this.start;
      if (problem === undefined)
        return this.enter(
          this.phase,
          `node ${withName(this.node, this.dependencies.names)} checks that it could start again`,
        );
      return answered(false, `it could not start again with its services (--no-start-check skips this): ${problem}`);
    }
    if (!answers.some(({ catchingUp }) => catchingUp?.length)) this.catchUps = new CatchUpWatch();
    const wait =
      this.catchUps.running(answers, (node) => node !== this.node, clock.now(), this.dependencies.names) ||
      describeObstacles(answers);
    if (this.phase < DrainPhase.MOVING) return this.claimTurn(wait, isRemoval);
    if (wait === '') {
      this.enter(DrainPhase.DRAINED, '');
      return answered(isRemoval);
    }
    // After a merge two drains may have the turn, and would wait for each other.
    const yields = this.phase === DrainPhase.MOVING && this.rivals(DrainPhase.MOVING).some((node) => node < this.node);
    if (yields) workloads?.resume();
    this.enter(yields ? DrainPhase.WAITING : this.phase, wait);
  }

  /** One node moves its workloads at a time. Among simultaneous claims the lowest id wins, once the others have withdrawn. */
  private claimTurn(wait: string, isRemoval: boolean): void {
    const claims = this.rivals(DrainPhase.CLAIMING);
    const ahead = [...this.rivals(DrainPhase.MOVING), ...claims.filter((node) => node < this.node)];
    if (ahead.length > 0)
      return this.enter(DrainPhase.WAITING, `it is the turn of ${nodeList(ahead, this.dependencies.names)}`);
    if (wait !== '') return this.enter(DrainPhase.WAITING, wait);
    if (this.phase === DrainPhase.CLAIMING && claims.length > 0) return;
    this.enter(this.phase === DrainPhase.WAITING ? DrainPhase.CLAIMING : DrainPhase.MOVING, '');
    this.successors = [...this.dependencies.members.all];
    if (this.phase === DrainPhase.MOVING) this.dependencies.workloads?.drain();
    this.proceed(isRemoval);
  }

  private rivals(phase: DrainPhase): number[] {
    return this.dependencies.members.inPhase(phase).filter((node) => node !== this.node);
  }

  private enter(phase: DrainPhase, text: string): void {
    if (phase === this.phase && text === this.text) return;
    this.phase = phase;
    this.text = text;
    this.dependencies.changed();
  }
}
