import { addressText, printable } from 'chorale/sdk/cli';
import { ExtraFlag, NodeState, type CmanClient, type ExtraRecord, type NodeRecord } from '../client.js';
import { bitsOf } from '../libcman/fields.js';

export async function statusOf(client: CmanClient) {
  const [version, cluster, extra, own, isQuorate, programs, device, nodes] = await Promise.all([
    client.version(),
    client.cluster(),
    client.extra(),
    client.node(0),
    client.isQuorate(),
    client.programs(),
    client.quorumDevice().catch(() => undefined),
    client.nodes(),
  ]);
  return { version, cluster, extra, own, isQuorate, programs, device, disallowed: nodes.filter(isDisallowed) };
}

export type CmanStatus = Awaited<ReturnType<typeof statusOf>>;

export interface ListedNode extends NodeRecord {
  /** One for each link; none unless it is a member. */
  readonly addresses: readonly Uint8Array[];
}

export async function nodesOf(client: CmanClient): Promise<ListedNode[]> {
  // In a request, id 0 means this node.
  const listed = async (node: NodeRecord) => ({ ...node, addresses: node.id ? await client.addressesOf(node.id) : [] });
  return Promise.all((await client.nodes()).map(listed));
}

/** The quorum device is first. */
export const byId = (nodes: readonly ListedNode[]): ListedNode[] => nodes.toSorted((a, b) => a.id - b.id);

const isDisallowed = ({ state }: NodeRecord): boolean => state === NodeState.DISALLOWED;

/** cman_tool ends every item of a list with a space. */
export const spaced = (items: readonly (string | number)[]): string => items.map((item) => `${item} `).join('');

export const STATES: Readonly<Record<NodeState, readonly [whole: string, word: string, letter: string]>> = {
  [NodeState.JOINING]: ['Joining', 'Joining', 'X'],
  [NodeState.MEMBER]: ['Cluster-Member', 'Member', 'M'],
  [NodeState.DEAD]: ['Not-in-Cluster', 'Dead', 'X'],
  [NodeState.LEAVING]: ['Leaving', 'Leaving', 'X'],
  [NodeState.DISALLOWED]: ['Disallowed', 'Disallowed', 'd'],
};

const FLAGS: readonly (readonly [number, string])[] = [
  [ExtraFlag.TWO_NODE, '2node'],
  [ExtraFlag.SHUTDOWN, 'Shutdown'],
  [ExtraFlag.ERROR, 'Error'],
  [ExtraFlag.DISALLOWED, 'DisallowedNodes'],
  [ExtraFlag.DISALLOWED_MODE, 'DisallowedEnabled'],
  [ExtraFlag.DIRTY, 'HaveState'],
];

/** Names and order are those of `cman_tool status`, which scripts read. */
export function statusLines(status: CmanStatus): string[] {
  const { version, cluster, extra, own, device, isQuorate, programs, disallowed } = status;
  const isUp = device?.state === NodeState.MEMBER;
  return [
    `Version: ${version.protocol}`,
    `Config Version: ${version.configuration}`,
    `Cluster Name: ${printable(cluster.name)}`,
    `Cluster Id: ${cluster.id}`,
    `Cluster Member: ${extra.state === NodeState.MEMBER ? 'Yes' : 'No'}`,
    `Cluster Generation: ${cluster.generation}`,
    `Membership state: ${STATES[extra.state as NodeState][0]}`,
    `Nodes: ${extra.members}`,
    `Expected votes: ${extra.expectedVotes}`,
    ...(isUp ? [`Quorum device votes: ${device.votes}`] : []),
    `Total votes: ${extra.totalVotes}`,
    `Node votes: ${extra.votes}`,
    `Quorum: ${extra.quorum} ${isQuorate ? ' ' : 'Activity blocked'}`,
    `Active subsystems: ${programs}`,
    `Flags: ${spaced(flagsOf(extra))}`,
    `Ports Bound: ${spaced(bitsOf(extra.ports))} `,
    `Node name: ${printable(own.name)}`,
    `Node ID: ${own.id}`,
    `Multicast addresses: ${spaced(extra.multicast.map(addressText))}`,
    `Node addresses: ${spaced(extra.addresses.map(addressText))}`,
    ...(disallowed.length > 0 ? [`Disallowed nodes: ${spaced(disallowed.map(({ name }) => printable(name)))}`] : []),
  ];
}

/** As `cman_tool nodes`. */
export function nodeLines(nodes: readonly ListedNode[], withAddresses: boolean): string[] {
  const { length } = nodes.filter(isDisallowed);
  const note = [
    `NOTE: There are ${length} disallowed nodes,`,
    '      members list may seem inconsistent across the cluster',
  ];
  return [
    ...(length > 0 ? note : []),
    'Node  Sts   Inc   Joined               Name',
    ...byId(nodes).flatMap(({ id, state, incarnation, joinedUs, name, addresses }) => {
      const joined = state === NodeState.MEMBER ? formatDate(Number(joinedUs / 1000n)) : '';
      const line = `${`${id}`.padStart(4)}   ${STATES[state][2]}  ${`${incarnation}`.padStart(5)}   ${joined.padEnd(19)}  ${printable(name)}`;
      const isShown = withAddresses && addresses.length > 0;
      return isShown ? [line, `       Addresses: ${spaced(addresses.map(addressText))}`] : [line];
    }),
  ];
}

export function nodeJson({ id, name, state, votes, incarnation, joinedUs, address }: NodeRecord): object {
  const joined = state === NodeState.MEMBER ? { joinedMs: Number(joinedUs / 1000n) } : {};
  const where = address === undefined ? {} : { address: addressText(address) };
  return { id, name, state: STATES[state][1].toLowerCase(), votes, incarnation, ...joined, ...where };
}

export function flagsOf({ flags }: ExtraRecord): string[] {
  return FLAGS.filter(([bit]) => (flags & bit) !== 0).map(([, name]) => name);
}

function formatDate(timeMs: number): string {
  const local = new Date(timeMs - 60_000 * new Date(timeMs).getTimezoneOffset());
  return local.toISOString().slice(0, 19).replace('T', ' ');
}
