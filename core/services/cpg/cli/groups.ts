import { openCpg, type CpgGroup } from '../client/index.js';
import { readNodes, type ClusterNode } from '../../cmap/cli/cluster-nodes.js';
import { withService, type DaemonChoice } from '../../../client/command/context.js';
import { show, type JsonOption } from '../../../client/command/options.js';
import { printableName } from '../../../base/printable.js';
import type { CommandIo } from '../../../client/command/command-io.js';
import { right, tableOf } from '../../../client/command/table.js';

export interface GroupsOptions extends JsonOption {
  /** Print only the names, one per line. */
  readonly names?: true;
  /** Print fields separated by this string instead of a table. */
  readonly delimiter?: string;
  /** Do not escape unprintable characters in names. */
  readonly raw?: true;
}

const decoder = new TextDecoder();

/** Prints the groups named in `wanted`, or all groups if it is empty. */
export async function showGroups(
  choice: DaemonChoice,
  wanted: readonly string[],
  options: GroupsOptions,
  io: CommandIo,
): Promise<void> {
  const all = await withService(choice, openCpg, (client) => client.groups());
  const groups = all.filter(({ name }) => wanted.length === 0 || wanted.includes(decoder.decode(name)));
  const nodes = options.json || options.names || groups.length === 0 ? undefined : await readNodes(choice);
  const data = groups.map(({ name, members }) => ({ name: decoder.decode(name), members }));
  show(io, options, data, () => groupLines(groups, options, nodes, io).join('\n'));
}

function groupLines(
  groups: readonly CpgGroup[],
  options: GroupsOptions,
  nodes: ReadonlyMap<number, ClusterNode> | undefined,
  io: CommandIo,
): string[] {
  const text = (name: Uint8Array): string => (options.raw ? decoder.decode(name) : printableName(name));
  if (options.names) return groups.map(({ name }) => text(name));
  const rows = groups.flatMap(({ name, members }) =>
    members.map(({ pid, nodeId }, at) => ({ group: text(name), isFirst: at === 0, pid, nodeId })),
  );
  const { delimiter } = options;
  if (delimiter !== undefined) return rows.map(({ group, pid, nodeId }) => [group, pid, nodeId].join(delimiter));
  return tableOf(rows, io.style, [
    ['group', ({ group, isFirst }) => (isFirst ? group : '')],
    [right('pid'), ({ pid }) => pid],
    [right('nodeid'), ({ nodeId }) => nodeId],
    ['node', ({ nodeId }) => nodes?.get(nodeId)?.name ?? '-'],
    ['address', ({ nodeId }) => nodes?.get(nodeId)?.addresses.join(' ') ?? '-'],
  ]);
}
