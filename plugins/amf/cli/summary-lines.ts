import { printable, tableLines, type Style } from 'chorale/sdk/cli';
import { shortOf } from './names.js';
import type { Application } from './outcome.js';

const COLORS = {
  running: 'green',
  degraded: 'yellow',
  frozen: 'yellow',
  locked: 'yellow',
  unconfirmed: 'red',
  down: 'red',
} as const;

/** Whether its row says all about an application. That holds for a stack of agents, whose author has written no SU or SI. */
export function isPlain({ summary, groups }: Application): boolean {
  return summary !== undefined && groups.every(({ independent }) => independent);
}

/** A row for each application, as on the status page. */
export function summaryLines(applications: readonly Application[], style: Style): string[] {
  const rows = applications.flatMap(({ name, summary }) => {
    if (summary === undefined) return [];
    const { state, nodes, sinceMs, reason } = summary;
    const since = sinceMs === undefined ? '-' : new Date(sinceMs).toLocaleString('sv-SE');
    return [[shortOf(name), style[COLORS[state]](state), nodes.join(',') || '-', since, printable(reason) || '-']];
  });
  return rows.length === 0 ? [] : tableLines(['application', 'state', 'node', 'since', 'why'], rows, style);
}
