import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectOptions } from '../../client/connect.js';
import { ControlClient } from '../../client/control-client.js';
import type { PluginEventView, PluginView } from '../../client/protocol/control.proto.js';
import { conditionsOf } from '../../client/protocol/node-warnings.js';
import type { Overview } from '../../client/protocol/overview.js';
import { ConditionEvents, type Threshold } from './condition-events.js';
import type { FoundEvent } from './events.js';
import { Outages } from './outages.js';

const POLL_MS = 1000;
/** While there is nothing to follow, as with Corosync, the poll only waits for a service to be loaded. */
const IDLE_POLL_MS = 10_000;
const MAX_REMEMBERED = 1000;

/** Reports the warnings, and the events that services list in the daemon's overview. */
export class ServiceEvents {
  /** The conditions of each service, by id. */
  private readonly conditions = new Map<string, Map<string, PluginEventView>>();
  /** The events reported so far. A restarted daemon gets them back from the other nodes. */
  private readonly reported = new Set<string>();
  private readonly outages: Outages;
  private readonly warnings: ConditionEvents;

  constructor(
    private readonly report: (event: FoundEvent) => void,
    private readonly startedMs = Date.now(),
    private readonly threshold: Threshold = 'warning',
  ) {
    this.warnings = new ConditionEvents(report, threshold);
    this.outages = new Outages(report);
  }

  /** Resolves when `signal` is aborted. Without quorum the services' events may be stale or missing, and are skipped. */
  async poll(daemon: ConnectOptions, isQuorate: () => boolean, signal: AbortSignal): Promise<void> {
    let control: ControlClient | undefined;
    const disconnect = (): void => {
      control?.close();
      control = undefined;
    };
    while (!signal.aborted) {
      try {
        control ??= await ControlClient.connect(daemon);
        const overview = await control.overview();
        if (signal.aborted) break;
        const { plugins } = overview;
        this.outages.update(plugins);
        if (isQuorate()) this.update(plugins);
        this.warnings.update(conditionsOf(overview), (service) => isKnown(overview, service));
        if (this.threshold === 'none' && !plugins.some(({ notifications, workloads }) => notifications ?? workloads))
          disconnect();
      } catch {
        // Corosync has no overview, and the caller notices the end of the daemon.
        disconnect();
      }
      await sleep(control === undefined ? IDLE_POLL_MS : POLL_MS, undefined, { signal }).catch(() => undefined);
    }
    disconnect();
  }

  update(plugins: readonly Pick<PluginView, 'service' | 'notifications'>[]): void {
    for (const { service, notifications } of plugins) {
      if (notifications === undefined) continue;
      const before = this.conditions.get(service);
      const now = new Map<string, PluginEventView>();
      this.conditions.set(service, now);
      for (const event of notifications.events) {
        const { id, state, nodeId, subject: name, text, endState, timeMs } = event;
        const found = { service, state, nodeId, name, ...(text !== '' && { cause: text }) };
        if (endState !== '') {
          now.set(id, event);
          if (!before?.has(id)) this.report(found);
        } else if (timeMs >= this.startedMs && this.isNew(`${service} ${id}`)) this.report({ ...found, sharedId: id });
      }
      for (const { id, nodeId, subject: name, endState } of before?.values() ?? []) {
        if (!now.has(id)) this.report({ service, state: endState, nodeId, name });
      }
    }
  }

  private isNew(key: string): boolean {
    if (this.reported.has(key)) return false;
    if (this.reported.add(key).size > MAX_REMEMBERED) this.reported.delete(this.reported.values().next().value!);
    return true;
  }
}

/** A service omits conditions while it has failed or lacks quorum, which does not end them. Unloading it does. */
function isKnown({ status, quorum }: Overview, name: string | undefined): boolean {
  const hosted = status.services.find(({ service }) => service === name);
  return status.state === 'operational' && (hosted === undefined || (hosted.state === 'running' && quorum.quorate));
}
