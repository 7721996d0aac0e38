import type { CausalLog } from '../causal/causal-log.js';
import type { HostedService } from '../hosted-service.js';
import type { RingGate } from '../router.js';
import type { Inbox } from '../turns/inbox.js';

/**
 * Connects an engine's ring and timers to its state. They are created before the engine, and must do nothing after it has ended. Their
 * callbacks run under the engine's error isolation.
 */
export class ServiceGate implements RingGate {
  service: HostedService | undefined;
  inbox: Inbox | undefined;
  log: CausalLog | undefined;
  tx: Float64Array = new Float64Array(0);

  constructor(readonly runsPluginHandlers: boolean) {}

  useInbox(inbox: Inbox): void {
    this.inbox = inbox;
  }

  keepLog(log: CausalLog): void {
    this.log = log;
  }

  /** The engine exists now, so its callbacks may run. */
  connect(service: HostedService): void {
    this.service = service;
    this.tx = service.counters.tx;
  }

  get view(): Inbox['view'] {
    return this.inbox?.view;
  }

  get synchronizes(): boolean {
    return this.service?.synchronizes === true;
  }

  get open(): boolean {
    return this.service?.state === 'running';
  }

  run(callback: () => void, what = 'timer'): void {
    this.service?.runCallback(what, callback);
  }
}
