import { openCmap, type CmapClient } from '../../../services/cmap/client/index.js';
import { nodesOf } from '../../../services/cmap/cli/cluster-nodes.js';
import { withService, type DaemonChoice } from '../../../client/command/context.js';

export interface NodeRow {
  readonly nodeId: number;
  readonly name: string | undefined;
  /** `up`, `down`, `joining` or `leaving`. */
  readonly state: string;
  readonly votes: number;
  /** The `config_version` that a member runs. */
  readonly version?: number;
  readonly addresses: readonly string[];
  readonly local: boolean;
}

/** The nodelist and the members, as one node sees them. */
export function readNodeRows(daemon: DaemonChoice): Promise<NodeRow[]> {
  return withService(daemon, openCmap, rowsOf);
}

async function rowsOf(cmap: CmapClient): Promise<NodeRow[]> {
  const valueOf = async (key: string) => (await cmap.get(key))?.value;
  const nodes = await nodesOf(cmap);
  const local = await valueOf(`nodelist.node.${await valueOf('nodelist.local_node_pos')}.nodeid`);
  const rows: NodeRow[] = [];
  for (const { nodeId, name, addresses, votes, state } of nodes.values()) {
    const isMember = (await valueOf(`runtime.members.${nodeId}.status`)) === 'joined';
    const version = Number((await valueOf(`runtime.members.${nodeId}.config_version`)) ?? 0);
    rows.push({
      nodeId,
      name,
      state: state ?? (isMember ? 'up' : 'down'),
      votes,
      ...(isMember && { version }),
      addresses,
      local: nodeId === local,
    });
  }
  return rows.sort((a, b) => a.nodeId - b.nodeId);
}
