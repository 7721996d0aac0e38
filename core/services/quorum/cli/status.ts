import { formatRingId } from '../../../base/ring.js';
import { openQuorum } from '../client/index.js';
import { openCfg } from '../../cfg/client/index.js';
import { openVotequorum, type VotequorumInfo } from '../../votequorum/client/index.js';
import { flagNames } from '../../votequorum/protocol.js';
import { decisions, type QuorumDecision } from './decisions.js';
import { readNodes } from '../../cmap/cli/cluster-nodes.js';
import { CommandError, withRemedy, withService, type DaemonChoice } from '../../../client/command/context.js';
import { counted } from '../../../client/command/short-number.js';
import type { Style } from '../../../client/command/style.js';
import { fieldLines, right, tableOf } from '../../../client/command/table.js';

export const NODE_ORDERS = ['id', 'name', 'address'] as const;

export interface QuorumStatusOptions {
  /** Node ids in hexadecimal. */
  readonly hex?: true;
  readonly order: (typeof NODE_ORDERS)[number];
}

/** A member, or node 0 for the quorum device. */
export interface QuorumNode {
  readonly nodeId: number;
  readonly name: string | null;
  readonly addresses: readonly string[];
  /** Null without votequorum. */
  readonly votes: number | null;
  readonly local: boolean;
  /** Corosync's abbreviations: A or NA (alive), V or NV (votes), MW or NMW (master wins); NR: not registered. */
  readonly qdevice: string;
}

/** The output of `chorale quorum status --json`. */
export interface QuorumStatus {
  readonly provider: 'corosync_votequorum' | 'quorum_cman' | 'none';
  readonly nodeId: number;
  readonly ringId: string;
  readonly quorate: boolean;
  /** Null without votequorum. */
  readonly votes: {
    readonly expected: number;
    readonly highestExpected: number;
    readonly total: number;
    readonly needed: number;
    readonly flags: readonly string[];
  } | null;
  readonly nodes: readonly QuorumNode[];
}

export const openVotes = withRemedy(
  openVotequorum,
  'votequorum is not loaded on this node: set "quorum { provider: corosync_votequorum }" on every node and restart them',
);

export async function readQuorum(choice: DaemonChoice): Promise<QuorumStatus> {
  const decision = await withService(choice, openQuorum, async (client) => {
    for await (const decision of decisions(client)) return decision;
    throw new Error("the quorum service sent no status: see the daemon's log");
  });
  return statusOf(choice, decision);
}

/** Adds names, addresses and votes to a quorum decision. */
export async function statusOf(choice: DaemonChoice, decision: QuorumDecision): Promise<QuorumStatus> {
  const { quorate, ringId, members, provided } = decision;
  const [known, local] = await Promise.all([
    readNodes(choice),
    withService(choice, openCfg, (client) => client.localNode()),
  ]);
  const infos = provided ? await readInfos(choice, members) : undefined;
  const own = infos?.find(({ nodeId }) => nodeId === local) ?? infos?.[0];
  const nodes = members.map((nodeId): QuorumNode => {
    const { name = null, addresses = [] } = known.get(nodeId) ?? {};
    const { votes = null, qdevice } = infos?.find((one) => one.nodeId === nodeId) ?? {};
    return { nodeId, name, addresses, votes, local: nodeId === local, qdevice: deviceText(qdevice) };
  });
  return {
    provider: !provided ? 'none' : infos === undefined ? 'quorum_cman' : 'corosync_votequorum',
    nodeId: local,
    ringId: formatRingId(ringId),
    quorate,
    votes:
      own === undefined
        ? null
        : {
            expected: own.expectedVotes,
            highestExpected: own.highestExpected,
            total: own.totalVotes,
            needed: own.quorum,
            flags: flagNames({ ...own, qdevice: own.qdevice !== undefined }),
          },
    nodes: own?.qdevice === undefined ? nodes : [...nodes, deviceOf(own.qdevice)],
  };
}

export function statusLines(status: QuorumStatus, options: QuorumStatusOptions, style: Style): string[] {
  const { votes, quorate } = status;
  const fields: [string, string][] = [
    ['node', idText(status.nodeId, options)],
    ['ring', status.ringId],
    ['nodes', `${status.nodes.filter(({ nodeId }) => nodeId !== 0).length}`],
    ['provider', status.provider],
    ['quorate', quorate ? style.green('yes') : style.red('no: activity is blocked')],
  ];
  if (votes !== null) {
    fields.push(
      ['expected', counted(votes.expected, 'vote')],
      ['highest', `${counted(votes.highestExpected, 'vote')} expected by any member`],
      ['total', counted(votes.total, 'vote')],
      ['needed', counted(votes.needed, 'vote')],
      ['flags', votes.flags.join(' ') || 'none'],
    );
  }
  return [...fieldLines(fields, style), '', ...nodeRows(status, options, style)];
}

export function nodeRows({ nodes, votes }: QuorumStatus, options: QuorumStatusOptions, style: Style): string[] {
  const device = nodes.some(({ nodeId, qdevice }) => nodeId === 0 || qdevice !== 'NR');
  return tableOf(nodes.toSorted(order(options)), style, [
    [right('nodeid'), ({ nodeId }) => idText(nodeId, options)],
    votes !== null && [right('votes'), (node) => node.votes ?? '-'],
    device && ['qdevice', ({ qdevice }) => qdevice],
    ['name', ({ name }) => name ?? '-'],
    ['address', ({ addresses }) => addresses.join(' ') || '-'],
    ['', ({ local, nodeId }) => (local ? 'this node' : nodeId === 0 ? 'quorum device' : '')],
  ]);
}

/** Undefined if the provider is not votequorum. */
async function readInfos(choice: DaemonChoice, members: readonly number[]): Promise<VotequorumInfo[] | undefined> {
  const infos = withService(choice, openVotes, async (client) => {
    const infos = await Promise.allSettled(members.map((nodeId) => client.info(nodeId)));
    // A member that votequorum does not know yet has no votes.
    return infos.flatMap((info) => (info.status === 'fulfilled' ? [info.value] : []));
  });
  return infos.catch((error: unknown) => {
    if (error instanceof CommandError && error.code === 'CS_ERR_NOT_SUPPORTED') return undefined;
    throw error;
  });
}

function deviceOf({ name, votes, castsVote }: NonNullable<VotequorumInfo['qdevice']>): QuorumNode {
  return { nodeId: 0, name, addresses: [], votes: castsVote ? votes : 0, local: false, qdevice: '' };
}

function deviceText(device: VotequorumInfo['qdevice']): string {
  if (device === undefined) return 'NR';
  return [device.alive ? 'A' : 'NA', device.castsVote ? 'V' : 'NV', device.masterWins ? 'MW' : 'NMW'].join(',');
}

function idText(nodeId: number, { hex }: QuorumStatusOptions): string {
  return hex ? `0x${nodeId.toString(16).padStart(8, '0')}` : `${nodeId}`;
}

/** The quorum device, node 0, is always last. */
function order({ order: by }: QuorumStatusOptions): (a: QuorumNode, b: QuorumNode) => number {
  const key = (node: QuorumNode): string => (by === 'name' ? (node.name ?? '') : (node.addresses[0] ?? ''));
  return (a, b) => {
    if ((a.nodeId === 0) !== (b.nodeId === 0)) return a.nodeId === 0 ? 1 : -1;
    return (by === 'id' ? 0 : key(a).localeCompare(key(b), 'en', { numeric: true })) || a.nodeId - b.nodeId;
  };
}
