import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectOptions } from '../client/connect.js';
import { ControlClient } from '../client/control-client.js';
import type { PluginEventView, PluginView } from '../protocol/control.proto.js';
import type { ServiceEvent } from './events.js';

const POLL_MS = 1000;
/** While no service has events, as with Corosync, the poll only waits for one to be loaded. */
const IDLE_POLL_MS = 10_000;

type Found = Pick<ServiceEvent, 'service' | 'state' | 'nodeId' | 'name' | 'cause' | 'sharedId'>;

/** Reports the events that services list in the daemon's overview. */
export class ServiceEvents {
  /** The last list of each service, by id. It outlives the daemon, which gets its history back from the other nodes. */
  private readonly known = new Map<string, Map<string, PluginEventView>>();

  constructor(
    private readonly daemon: ConnectOptions,
    private readonly report: (event: Found) => void,
  ) {}

  /** Resolves when `signal` is aborted. */
  async poll(signal: AbortSignal): Promise<void> {
    let control: ControlClient | undefined;
    while (!signal.aborted) {
      try {
        control ??= await ControlClient.connect(this.daemon);
        const { plugins, status } = await control.overview();
        // Before its synchronization a service has not got its state yet.
        if (!signal.aborted && status.state === 'operational') this.update(plugins);
        if (!plugins.some(({ notifications }) => notifications)) control = void control.close();
      } catch {
        // Corosync has no overview, and the caller notices the end of the daemon.
        control = void control?.close();
      }
      const waitMs = control !== undefined || this.known.size > 0 ? POLL_MS : IDLE_POLL_MS;
      await sleep(waitMs, undefined, { signal }).catch(() => undefined);
    }
    control?.close();
  }

  /** Of a service's first list only the conditions are reported, because its events are history. */
  update(plugins: readonly Pick<PluginView, 'service' | 'notifications'>[]): void {
    for (const { service, notifications } of plugins) {
      if (notifications === undefined) continue;
      const before = this.known.get(service);
      const now = new Map(notifications.events.map((event) => [event.id, event]));
      this.known.set(service, now);
      for (const { id, state, nodeId, subject: name, text, endState } of now.values()) {
        if (before === undefined ? endState === '' : before.has(id)) continue;
        const details = { ...(text !== '' && { cause: text }), ...(endState === '' && { sharedId: id }) };
        this.report({ service, state, nodeId, name, ...details });
      }
      for (const { id, nodeId, subject: name, endState } of before?.values() ?? []) {
        if (endState !== '' && !now.has(id)) this.report({ service, state: endState, nodeId, name });
      }
    }
  }
}
