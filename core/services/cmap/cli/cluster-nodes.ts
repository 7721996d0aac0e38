import { openCmap, type CmapClient } from '../client/index.js';
import { usage, withService, type DaemonChoice } from '../../../client/command/context.js';

/** An entry of the nodelist. */
export interface ClusterNode {
  readonly nodeId: number;
  readonly name: string | undefined;
  /** By link, as configured. */
  readonly addresses: readonly string[];
  readonly votes: number;
  /** `joining` or `leaving`, in a managed cluster. */
  readonly state: string | undefined;
}

/** The nodelist of the daemon's configuration, by node id. */
export function readNodes(choice: DaemonChoice): Promise<Map<number, ClusterNode>> {
  return withService(choice, openCmap, nodesOf);
}

/** Resolves a node id, name or address from the command line. Rejects with a CommandError. */
export async function nodeIdOf(choice: DaemonChoice, text: string): Promise<number> {
  if (/^(\d+|0x[0-9a-f]+)$/i.test(text)) {
    const id = Number(text);
    if (id >= 1 && id <= 0xffff_ffff) return id;
    throw usage(`${text} is not a valid node id: give 1 to 4294967295, or a node's name`);
  }
  const nodes = [...(await readNodes(choice)).values()];
  const found = nodes.find(({ name, addresses }) => name === text || addresses.includes(text));
  if (found !== undefined) return found.nodeId;
  const known = nodes.map(({ nodeId, name }) => (name === undefined ? `${nodeId}` : `${nodeId} (${name})`)).join(', ');
  throw usage(`no node is named ${text}: the nodelist has ${known}`);
}

export async function nodesOf(cmap: CmapClient): Promise<Map<number, ClusterNode>> {
  const sections = new Map<string, Map<string, string>>();
  for await (const [key, { value }] of cmap.entries('nodelist.node.')) {
    const [, position, field] = /^nodelist\.node\.(\d+)\.(\w+)$/.exec(key) ?? [];
    if (position === undefined || field === undefined) continue;
    const section = sections.get(position) ?? new Map<string, string>();
    sections.set(position, section.set(field, String(value)));
  }
  const nodes = new Map<number, ClusterNode>();
  for (const section of sections.values()) {
    const nodeId = Number(section.get('nodeid'));
    const links = [...section.keys()].filter((field) => /^ring\d_addr$/.test(field)).sort();
    const addresses = links.map((link) => section.get(link)!);
    const [name, state, votes] = [section.get('name'), section.get('state'), Number(section.get('quorum_votes') ?? 1)];
    if (nodeId > 0) nodes.set(nodeId, { nodeId, name, addresses, votes, state });
  }
  return nodes;
}
