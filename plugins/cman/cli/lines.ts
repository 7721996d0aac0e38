import { addressText, printable } from 'chorale/sdk/cli';
import type { CmanClient } from '../client.js';
import { ExtraFlag, NodeState, type ExtraRecord, type NodeRecord } from '../index.js';
import { bitsOf } from '../libcman/fields.js';

export async function statusOf(client: CmanClient) {
  const [version, cluster, extra, own, isQuorate, programs, device] = await Promise.all([
    client.version(),
    client.cluster(),
    client.extra(),
    client.node(0),
    client.isQuorate(),
    client.programs(),
    client.quorumDevice().catch(() => undefined),
  ]);
  return { version, cluster, extra, own, isQuorate, programs, device };
}

export type CmanStatus = Awaited<ReturnType<typeof statusOf>>;

const STATES: Readonly<Record<NodeState, readonly [whole: string, word: string, letter: string]>> = {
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
export function statusLines({ version, cluster, extra, own, device, isQuorate, programs }: CmanStatus): string[] {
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
    `Quorum: ${extra.quorum} ${isQuorate ? '' : 'Activity blocked'}`,
    `Active subsystems: ${programs}`,
    `Flags: ${flagsOf(extra).join(' ')}`,
    `Ports Bound: ${bitsOf(extra.ports).join(' ')}`,
    `Node name: ${printable(own.name)}`,
    `Node ID: ${own.id}`,
    `Multicast addresses: ${extra.multicast.map(addressText).join(' ')}`,
    `Node addresses: ${extra.addresses.map(addressText).join(' ')}`,
  ];
}

/** As `cman_tool nodes`. */
export function nodeLines(nodes: readonly NodeRecord[], withAddresses: boolean): string[] {
  return [
    'Node  Sts   Inc   Joined               Name',
    ...nodes.flatMap(({ id, state, incarnation, joinedUs, name, address }) => {
      const joined = state === NodeState.MEMBER ? formatDate(Number(joinedUs / 1000n)) : '';
      const line = `${`${id}`.padStart(4)}   ${STATES[state][2]}  ${`${incarnation}`.padStart(5)}   ${joined.padEnd(19)}  ${printable(name)}`;
      const isShown = withAddresses && address !== undefined;
      return isShown ? [line, `       Addresses: ${addressText(address)} `] : [line];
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
