import type { Client, PluginContext, ServiceEngine } from 'chorale/sdk/engine';
import { SERVICE } from './protocol.js';

/**
 * The Timer Service engine. Timers run in the client processes, so it has no requests and no replicated state. It only tracks the
 * library handles, which end when it stops.
 */
export class TmrEngine implements ServiceEngine {
  readonly id = SERVICE.id;
  readonly name = SERVICE.name;
  readonly priority = SERVICE.id;
  readonly version = 0;
  readonly messages = [];
  /** The service accepts clients but defines no request. */
  readonly requests = [undefined];
  readonly grantedRequests = 'all';
  readonly servesSatellites = true;
  private readonly clients = new Set<Client>();

  constructor(private readonly context: PluginContext) {}

  clientConnected(client: Client): void {
    this.clients.add(client);
  }

  clientDisconnected(client: Client): void {
    this.clients.delete(client);
  }

  /** `handles`: the number of library handles of each local process, by pid. */
  dump(): unknown {
    const handles: Record<number, number> = {};
    for (const { pid } of this.clients) handles[pid] = (handles[pid] ?? 0) + 1;
    return { node: this.context.nodeId, handles };
  }
}
