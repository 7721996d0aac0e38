import type { Overview } from '../../../client/protocol/overview.js';

/** Per-second rates of a client, or of this node's clients in a group. */
export interface ClientRate {
  readonly requests: number;
  readonly events: number;
}

export const IDLE: ClientRate = { requests: 0, events: 0 };

const TOTALS = ['sent', 'delivered', 'retransmitted', 'tokens', 'bytesSent', 'bytesReceived'] as const;
type Total = (typeof TOTALS)[number];

/** Per-second rates between two overviews; 0 for the first. */
export interface Rates extends Readonly<Record<Total, number>> {
  /** By connection id. */
  readonly clients: Readonly<Record<number, ClientRate>>;
  /** By group name, for the clients of this node only. */
  readonly groups: Readonly<Record<string, ClientRate>>;
}

/** The rates are 0 if the daemon has restarted in between, because that resets its counters. */
export function ratesBetween(before: Overview | undefined, now: Overview): Rates {
  const same = before !== undefined && before.startedMs === now.startedMs && now.nowMs > before.nowMs;
  const seconds = same ? (now.nowMs - before.nowMs) / 1000 : 1;
  const growth = (name: Total): number => (same ? (now.totals[name] - before.totals[name]) / seconds : 0);
  const clients: Record<number, ClientRate> = {};
  const groups = Object.create(null) as Record<string, ClientRate>;
  for (const client of now.clients) {
    const old = same ? before.clients.find(({ id }) => id === client.id) : undefined;
    // A connection opened since the last overview started at 0.
    const base = old ?? (same ? IDLE : client);
    const rate = {
      requests: (client.requests - base.requests) / seconds,
      events: (client.events - base.events) / seconds,
    };
    clients[client.id] = rate;
    if (client.group === undefined) continue;
    const { requests, events } = groups[client.group] ?? IDLE;
    groups[client.group] = { requests: requests + rate.requests, events: events + rate.events };
  }
  const totals = Object.fromEntries(TOTALS.map((name) => [name, growth(name)])) as Record<Total, number>;
  return { ...totals, clients, groups };
}
