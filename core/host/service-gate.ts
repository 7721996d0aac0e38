import type { HostedService } from './hosted-service.js';
import type { FunctionCounters, RingGate } from './router.js';

const none = new Float64Array(0);

/**
 * Connects an engine's ring and timers to its state. They are created before the engine, and must do nothing after it has ended. Their
 * callbacks run under the engine's error isolation.
 */
export class ServiceGate implements RingGate {
  private service: HostedService | undefined;
  private counters: FunctionCounters = { rx: none, tx: none };

  /** Called once the engine exists. */
  bind(service: HostedService): void {
    this.service = service;
    this.counters = service.counters;
  }

  get open(): boolean {
    return this.service !== undefined && this.service.state === 'running';
  }

  get tx(): Float64Array {
    return this.counters.tx;
  }

  run(callback: () => void): void {
    this.enter('timer', callback);
  }

  /** Like `run`; `what` names the callback in the log. */
  enter(what: string, callback: () => void): void {
    if (this.service !== undefined) this.service.runCallback(what, callback);
  }
}
