import type { ClientFollower, ClientSession } from '../../host/client-hub.js';
import type { ChoraleNode } from '../../node/node.js';
import { ValueType } from '../../services/cmap/index.js';
import type { StatisticsMap } from '../../services/cmap/index.js';

type Counted = 'handled' | 'responses' | 'events' | 'delayed' | 'invalid';

interface Published {
  readonly keys: readonly string[];
  /** The counter values at the last clear. */
  base: Readonly<Partial<Record<Counted, number>>>;
}

/** The statistics of client connections: `stats.ipcs.*`, a group of keys for each connection to a service. */
export class ClientKeys implements ClientFollower {
  private readonly published = new Map<ClientSession, Published>();
  private closed = 0;
  private node: ChoraleNode | undefined;

  constructor(
    private readonly statistics: StatisticsMap,
    private readonly processName: (pid: number) => string,
  ) {}

  attach(node: ChoraleNode): void {
    this.node = node;
    this.statistics.supplyNumber('stats.ipcs.global.active', ValueType.U64, () => this.published.size);
    this.statistics.supplyNumber('stats.ipcs.global.closed', ValueType.U64, () => this.closed);
    node.hub.follow(this);
  }

  connected(session: ClientSession): void {
    // The control service is not a cluster service.
    const id = this.node?.host.service(session.service.name)?.id;
    if (id === undefined) return;
    const prefix = `stats.ipcs.service${id}.${session.pid}.0x${session.id.toString(16)}`;
    const keys: string[] = [];
    const published: Published = { keys, base: {} };
    this.published.set(session, published);
    const number = (name: string, type: 5 | 6 | 8, read: () => number): void => {
      keys.push(`${prefix}.${name}`);
      this.statistics.supplyNumber(`${prefix}.${name}`, type, read);
    };
    const counter = (name: string, counted: Counted): void =>
      number(name, ValueType.U64, () => session[counted] - (published.base[counted] ?? 0));
    const procname = this.processName(session.pid);
    // Keys are added in Corosync's order, because trackers are notified of each.
    number('queueing', ValueType.I32, () => Number((session.load?.queued ?? 0) > 0));
    number('queued', ValueType.U32, () => session.load?.queued ?? 0);
    counter('invalid_request', 'invalid');
    counter('overload', 'delayed');
    number('sent', ValueType.U32, () => session.events - (published.base.events ?? 0));
    keys.push(`${prefix}.procname`);
    this.statistics.supplyString(`${prefix}.procname`, () => procname);
    counter('requests', 'handled');
    counter('responses', 'responses');
    counter('dispatched', 'events');
    number('send_retries', ValueType.U64, () => session.load?.sendRetries ?? 0);
    number('recv_retries', ValueType.U64, () => session.load?.receiveRetries ?? 0);
    number('flow_control', ValueType.U32, () => Number(session.waiting));
    counter('flow_control_count', 'delayed');
  }

  disconnected(session: ClientSession): void {
    const published = this.published.get(session);
    if (published === undefined) return;
    this.published.delete(session);
    this.closed++;
    for (const key of published.keys) this.statistics.withdraw(key);
  }

  /** Resets the counters that clients see. */
  clear(): void {
    this.closed = 0;
    for (const [session, published] of this.published) {
      const { handled, responses, events, delayed, invalid } = session;
      published.base = { handled, responses, events, delayed, invalid };
    }
  }
}
