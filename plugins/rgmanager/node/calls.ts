import { hasSucceeded } from 'chorale/sdk/agents';
import type { Clock, Logger, Timer } from 'chorale/sdk/engine';
import { EMPTY_CONFIGURATION, type Resource } from '../configuration/types.js';
import type { Instance } from './instance.js';
import { Slots } from './slots.js';
import type { AgentCall, AgentResult, ResourceAgents } from './types.js';

/** Starts and probes that begin at once. Stops have no limit, because a node without quorum must not wait. */
const MAX_STARTS = 16;
/** A start that takes longer is waiting rather than computing, and gives its slot to the next. */
const START_SLOT_MS = 2000;
/** An action is overdue after its timeout, but not before this time: many agents advise 0 or 5 s and take longer. */
const MIN_OVERDUE_MS = 60_000;
/** The time that a stop allows an action without a timeout. */
const DEFAULT_TIMEOUT_MS = 60_000;
const MAX_TIMER_MS = 2 ** 31 - 1;

const SUCCESS: AgentResult = { code: 0, text: 'succeeded' };
const CANCELLED: AgentResult = { code: undefined, text: 'was cancelled' };

export type Step = Pick<AgentCall, 'action' | 'isProbe' | 'target' | 'checkSoon'> & {
  readonly instance: Instance;
  readonly depth?: number;
};

/** Work that calls agents one after another. */
export type Work<T> = Generator<Step, T, AgentResult>;

/** Ends a step. With `mayFinish`, an agent that has begun is killed only at its timeout. */
export type Cancel = (mayFinish?: boolean) => void;

/** The sum of the timeouts of a tree's stops. */
export function stopTimeMsOf({ agent, actions, children }: Resource): number {
  const own = agent.kind === 'none' ? 0 : actions.find(({ name }) => name === 'stop')?.timeoutMs || DEFAULT_TIMEOUT_MS;
  return Math.min(
    children.reduce((sum, child) => sum + stopTimeMsOf(child), own),
    MAX_TIMER_MS,
  );
}

/** The longest time for which an orderly stop waits before it begins. */
export function longestActionMsOf({ actions, children }: Resource): number {
  return Math.max(
    0,
    ...actions.map(({ timeoutMs }) => timeoutMs || DEFAULT_TIMEOUT_MS),
    ...children.map(longestActionMsOf),
  );
}

/** Carries out the steps of all services: it limits their number, enforces timeouts, and counts references. */
export class Calls {
  readonly checks = new Slots(EMPTY_CONFIGURATION.statusChildMax);
  private readonly starts = new Slots(MAX_STARTS);
  /** By resource id. Two services that stop a shared resource at once would each leave it to the other. */
  private readonly locks = new Map<string, Slots>();
  private readonly holders = new Map<string, Set<Instance>>();
  readonly overdue = new Set<Step>();
  private readonly timers = new Set<Timer>();
  private isClosed = false;

  constructor(
    private readonly agents: ResourceAgents,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  /** Counts the instance as a reference to its resource. */
  hold(instance: Instance): void {
    const { id } = instance.resource;
    this.holders.set(id, (this.holders.get(id) ?? new Set<Instance>()).add(instance));
  }

  drop(instance: Instance): void {
    const { id } = instance.resource;
    const holders = this.holders.get(id);
    if (holders?.delete(instance) === true && holders.size === 0) this.holders.delete(id);
  }

  close(): void {
    this.isClosed = true;
    for (const timer of this.timers) timer.stop();
  }

  /** The result of a step that needs no agent; undefined if it must be run. */
  skip(step: Step): AgentResult | undefined {
    const { agent, actions } = step.instance.resource;
    return agent.kind === 'none' || !actions.some(({ name }) => name === step.action) ? SUCCESS : undefined;
  }

  /** The function returned cancels the step. `done` is called in any case, when no agent is running. */
  run(step: Step, done: (result: AgentResult) => void): Cancel {
    const { id } = step.instance.resource;
    const isChange = step.action !== 'status';
    if (isChange && !this.locks.has(id)) this.locks.set(id, new Slots(1));
    const lock = isChange ? this.locks.get(id) : undefined;
    const pool = step.action === 'start' || step.isProbe === true ? this.starts : isChange ? undefined : this.checks;
    let cancel: Cancel;
    const finish = (result: AgentResult): void => {
      cancel = () => undefined;
      lock?.leave();
      if (lock?.isIdle === true) this.locks.delete(id);
      done(result);
    };
    const enter = (slots: Slots | undefined, admitted: () => void, cancelled: typeof done): void => {
      if (slots === undefined) return admitted();
      cancel = () => {
        cancel = () => undefined;
        slots.withdraw(admitted);
        cancelled(CANCELLED);
      };
      slots.enter(admitted);
    };
    const execute = (): void => {
      cancel = () => undefined;
      if (!this.isClosed) cancel = this.execute(step, pool, finish);
    };
    enter(lock, () => enter(pool, execute, finish), done);
    return (mayFinish) => cancel(mayFinish);
  }

  private execute(step: Step, pool: Slots | undefined, done: (result: AgentResult) => void): Cancel {
    const { instance, depth = 0, ...rest } = step;
    const { resource } = instance;
    const named = resource.actions.filter(({ name }) => name === step.action);
    const { timeoutMs } = named.find((action) => action.depth === depth) ?? named[0]!;
    const holders = this.holders.get(resource.id);
    const references = (holders?.size ?? 0) - (holders?.has(instance) === true ? 1 : 0);
    if (step.action === 'stop' && references > 0 && !instance.isRunning) {
      // It runs for another service, and most agents ignore the count of references.
      this.drop(instance);
      const timer = this.after(0, () => {
        this.timers.delete(timer);
        done(SUCCESS);
      });
      return () => undefined;
    }
    let held = pool;
    const leave = (): void => {
      const slots = held;
      held = undefined;
      slots?.leave();
    };
    const isEnforced = resource.enforceTimeouts && timeoutMs > 0;
    const limitMs = isEnforced ? timeoutMs : Math.max(timeoutMs, MIN_OVERDUE_MS);
    let hasTimedOut = false;
    const timers = [
      this.after(limitMs, () => {
        leave();
        // A probe changes nothing, and one that hangs would keep its service from starting anywhere.
        hasTimedOut = isEnforced || step.isProbe === true;
        if (hasTimedOut) return kill();
        const remedy = 'set __enforce_timeouts="1" and a timeout to treat that as a failure';
        this.log.log(
          'warning',
          `${step.action} of ${resource.id} is still running after ${limitMs / 1000} s; ${remedy}`,
        );
      }),
      ...(pool === this.checks && !isEnforced
        ? [this.after(timeoutMs || MIN_OVERDUE_MS, () => this.overdue.add(step))]
        : []),
      ...(pool === this.starts ? [this.after(START_SLOT_MS, leave)] : []),
    ];
    const kill = this.agents.run({ ...rest, resource, depth, timeoutMs, references }, (result) => {
      if (this.isClosed) return;
      this.overdue.delete(step);
      for (const timer of timers) {
        timer.stop();
        this.timers.delete(timer);
      }
      if (step.action === 'stop') this.drop(instance);
      const isSuccess = hasSucceeded(step.action, result);
      if (step.action === 'start' && isSuccess) this.hold(instance);
      leave();
      const text = `${step.action} timed out after ${limitMs / 1000} s`;
      done(hasTimedOut && !isSuccess ? { code: undefined, text } : result);
    });
    const deadline = this.clock.now() + (timeoutMs || DEFAULT_TIMEOUT_MS);
    return (mayFinish) => {
      if (mayFinish !== true) return kill();
      const leftMs = Math.max(0, deadline - this.clock.now());
      this.log.log(
        'notice',
        `The stop waits up to ${Math.ceil(leftMs / 1000)} s for the ${step.action} of ${resource.id}`,
      );
      timers.push(this.after(leftMs, kill));
    };
  }

  private after(delayMs: number, expired: () => void): Timer {
    const timer = this.clock.timer(expired);
    this.timers.add(timer);
    timer.start(Math.min(delayMs, MAX_TIMER_MS));
    return timer;
  }
}
