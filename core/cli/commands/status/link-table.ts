import type { LinkHostView } from '../../../client/protocol/control.proto.js';
import type { Overview } from '../../../client/protocol/overview.js';
import type { Style } from '../../../client/command/style.js';
import { right, tableLines } from '../../../client/command/table.js';

/** The state of each link to each other node. Empty for transports without per-node link state. */
export function linkTable({ links, nodes }: Overview, style: Style): string[] {
  const reported = links.filter(({ hosts }) => hosts.length > 0);
  if (reported.length === 0) return [];
  const columns = [right('nodeid'), ...reported.map(({ link }) => `link ${link}`)];
  const rows = nodes
    .filter(({ local, addresses }) => !local && addresses.length > 0)
    .map(({ nodeId }) => [
      style.bold(`${nodeId}`),
      ...reported.map(({ hosts }) => {
        const host = hosts.find((one) => one.nodeId === nodeId);
        return host === undefined ? '-' : hostText(host, style);
      }),
    ]);
  return tableLines(columns, rows, style);
}

function hostText({ up, used, mtu, latencyUs }: LinkHostView, style: Style): string {
  if (!up) return style.red('down');
  const state = used ? style.green('in use') : style.green('up');
  return `${state}, ${(latencyUs / 1000).toFixed(2)} ms, MTU ${mtu}`;
}
