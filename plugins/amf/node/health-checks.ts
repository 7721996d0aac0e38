import type { Clock, OwnerId, Timer } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { Callback, HealthCheck } from '../messages.proto.js';
import type { HealthCheckConfiguration } from '../configuration/types.js';
import { CallbackKind, FIRST_OWN_INVOCATION } from '../protocol.js';
import { HealthCheckInvocation } from '../states.js';

interface Check {
  readonly owner: OwnerId;
  readonly request: HealthCheck;
  readonly configuration: HealthCheckConfiguration;
  readonly timer: Timer;
  /** The invocation of the unanswered callback. */
  invocation?: number;
  /** When the last callback was made. */
  askedAt: number;
}

export interface HealthCheckDependencies {
  readonly clock: Clock;
  /** Clients are blocked by synchronization, so a late response is not their fault. */
  isWaiting(): boolean;
  /** The timeouts of the termination apply instead, because a program with one thread cannot answer meanwhile. */
  isTerminating(component: string): boolean;
  ask(owner: OwnerId, callback: Partial<Callback>): void;
  failed(component: string, recovery: number, cause: string): void;
}

/** The health checks of the programs on this node. */
export class HealthChecks {
  private readonly checks = new Map<string, Check>();
  private lastInvocation = FIRST_OWN_INVOCATION;

  constructor(private readonly dependencies: HealthCheckDependencies) {}

  start(owner: OwnerId, request: HealthCheck, configuration: HealthCheckConfiguration): void {
    const key = keyOf(request);
    if (this.checks.has(key)) throw new SaError('ERR_EXIST', 'this health check is already running; stop it first');
    const { clock } = this.dependencies;
    const timer = clock.timer(() => this.due(check));
    const check: Check = { owner, request, configuration, timer, askedAt: clock.now() };
    this.checks.set(key, check);
    timer.start(configuration.period);
  }

  confirm(request: HealthCheck): void {
    const check = this.checks.get(keyOf(request));
    if (check?.request.invocation !== HealthCheckInvocation.COMPONENT_INVOKED) throw unknownCheck();
    if (request.ok) check.timer.start(check.configuration.period);
    else this.fail(check, 'it reported a failed health check');
  }

  /** The component that has been asked with this invocation. */
  componentOf(invocation: number): string | undefined {
    return [...this.checks.values()].find((one) => one.invocation === invocation)?.request.component;
  }

  answer(invocation: number, ok: boolean): void {
    const check = [...this.checks.values()].find((one) => one.invocation === invocation);
    // A response to a stopped check is ignored.
    if (check === undefined) {
      if (invocation > this.lastInvocation) throw new SaError('ERR_INVALID_PARAM', 'no callback has this invocation');
      return;
    }
    delete check.invocation;
    if (!ok) {
      this.fail(check, 'it failed a health check');
      return;
    }
    const { clock } = this.dependencies;
    check.timer.start(Math.max(0, check.askedAt + check.configuration.period - clock.now()));
  }

  stop(request: HealthCheck): void {
    const check = this.checks.get(keyOf(request));
    if (check === undefined) throw unknownCheck();
    this.remove(check);
  }

  ownerGone(owner: OwnerId): void {
    for (const check of this.checks.values()) if (check.owner === owner) this.remove(check);
  }

  private due(check: Check): void {
    const { clock } = this.dependencies;
    const { request, configuration, timer } = check;
    if (this.dependencies.isWaiting() || this.dependencies.isTerminating(request.component)) {
      timer.start(configuration.period);
      return;
    }
    if (request.invocation === HealthCheckInvocation.COMPONENT_INVOKED) {
      this.fail(check, `it did not confirm a health check within ${configuration.period} ms`);
    } else if (check.invocation !== undefined) {
      delete check.invocation;
      this.fail(check, `it did not answer a health check within ${configuration.maxDuration} ms`);
    } else {
      const { component, key } = request;
      check.invocation = ++this.lastInvocation;
      check.askedAt = clock.now();
      timer.start(configuration.maxDuration);
      this.dependencies.ask(check.owner, {
        kind: CallbackKind.HEALTHCHECK,
        invocation: check.invocation,
        component,
        key,
      });
    }
  }

  /** The check continues, because the recovery may leave the program running. */
  private fail({ request, timer, configuration }: Check, cause: string): void {
    timer.start(configuration.period);
    const { component, recovery } = request;
    if (!this.dependencies.isTerminating(component)) this.dependencies.failed(component, recovery, cause);
  }

  private remove({ request, timer }: Check): void {
    timer.stop();
    this.checks.delete(keyOf(request));
  }
}

function keyOf({ component, key }: HealthCheck): string {
  return `${component} ${key.join('.')}`;
}

function unknownCheck(): SaError {
  return new SaError('ERR_NOT_EXIST', 'this health check is not running; call healthcheckStart first');
}
