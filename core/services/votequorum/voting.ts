import { CLUSTER_DOCUMENT_KEY, childrenOf, parseClusterDocument } from '../../base/cluster-document.js';
import type { ConfigurationView } from '../../base/configuration.js';
import type { Voting, VotingDevice } from '../../base/voting.js';
import type { KeyIn } from '../../base/directives/index.js';
import { readOptions, type QuorumKeys, type VotequorumOptions } from './options.js';

/** The settings of corosync-qdevice. It reads its algorithm and its timeout only when it starts. */
export interface DeviceSettings {
  /** For a model other than `net`, the model. */
  readonly algorithm: string;
  readonly timeoutMs: number;
  /** The time that its heuristics may take after a membership change; 0 without any. */
  readonly heuristicsMs: number;
}

/** corosync-qnetd drops a client after 1.5 silent heartbeats, and `lms` repeats an open decision after a quarter of one. */
const DECISION_HEARTBEATS = 1.75;
const USE_FFSPLIT = 'use "algorithm: ffsplit" with "votes: 1", and restart corosync-qdevice on all nodes';

const heartbeatMsOf = (timeoutMs: number): number => Math.max(1000, 0.8 * timeoutMs);

/** Within this time, a corosync-qdevice that has resumed notices a lost connection, or is silent for too long again. */
export const recheckMsOf = (timeoutMs: number): number => heartbeatMsOf(timeoutMs) + timeoutMs;

/** Undefined if no device is configured. */
export function readDeviceSettings(map: QuorumKeys, { device }: VotequorumOptions): DeviceSettings | undefined {
  const text = (key: KeyIn<'quorum.device'>): string | undefined => map.string(`quorum.device.${key}`);
  const model = text('model') ?? '';
  if (model === '') return undefined;
  const hasHeuristics = /^(on|yes|1|sync)$/i.test(text('heuristics.mode') ?? '');
  return {
    algorithm: model === 'net' ? (text('net.algorithm') ?? 'ffsplit') : model,
    timeoutMs: device.timeoutMs,
    heuristicsMs: hasHeuristics ? Number(text('heuristics.sync_timeout')) || device.syncTimeoutMs / 2 : 0,
  };
}

/** `settings`: those that the device may be using. The worst of them count. */
export function votingOf(options: VotequorumOptions, settings: readonly DeviceSettings[], deviceVotes: number): Voting {
  const { votesById: votes, expectedVotes, twoNode, waitForAll, tieBreaker } = options;
  const isLastMan = options.lastManStanding && [...votes.values()].every((one) => one <= 1);
  return {
    votes,
    expectedVotes,
    twoNode,
    waitForAll,
    ...(tieBreaker.kind !== 'none' && {
      tieBreaker: tieBreaker.kind === 'list' ? tieBreaker.nodeIds : tieBreaker.kind,
    }),
    ...(options.allowDownscale && { downscaling: 'allow_downscale' }),
    ...(isLastMan && { downscaling: 'last_man_standing' }),
    ...(settings.length > 0 && { device: deviceOf(options, settings, deviceVotes) }),
  };
}

/** @internal The rule that the quorum provider would take from the keys of a configuration file. */
export function configuredVoting(keys: Pick<ConfigurationView, 'get' | 'keys'>): Voting {
  const number = (key: string): number | undefined => {
    // The rule is the same for each node of the list.
    if (key === 'nodelist.local_node_pos') return keys.keys('nodelist.node.').length > 0 ? 0 : undefined;
    return keys.get(key) === undefined ? undefined : Number(keys.get(key));
  };
  const map: QuorumKeys = {
    u8: number,
    u32: number,
    string: (key) => keys.get(key)?.toString(),
    keys: (prefix) => keys.keys(prefix),
  };
  const { options } = readOptions(map);
  if (keys.get('quorum.provider') !== 'corosync_votequorum')
    return votingWithDisk(options, keys.get(CLUSTER_DOCUMENT_KEY));
  const settings = readDeviceSettings(map, options);
  return votingOf(options, settings ? [settings] : [], options.device.votes ?? 0);
}

/** The provider of a cluster.conf has none of votequorum's other options. The disk's times matter only to a running node. */
function votingWithDisk({ votesById: votes, expectedVotes, twoNode }: VotequorumOptions, document: unknown): Voting {
  const [disk] = typeof document === 'string' ? childrenOf([parseClusterDocument(document)], 'quorumd') : [];
  const device = disk && {
    votes: Number(disk[1]['votes'] ?? votes.size - 1) || 0,
    needsHalf: false,
    staleMs: 0,
    delayMs: 0,
  };
  return { votes, expectedVotes, twoNode, device };
}

function deviceOf(options: VotequorumOptions, settings: readonly DeviceSettings[], votes: number): VotingDevice {
  const timeoutMs = Math.max(...settings.map((one) => one.timeoutMs));
  const heartbeatMs = heartbeatMsOf(timeoutMs);
  const decisionMs = Math.max(...settings.map((one) => one.heuristicsMs)) + DECISION_HEARTBEATS * heartbeatMs;
  const [cause] = settings.flatMap((one) => flawOf(one, options) ?? []);
  return {
    votes,
    needsHalf: settings.every(({ algorithm }) => algorithm === 'ffsplit'),
    flaw: cause === undefined ? undefined : { cause, remedy: USE_FFSPLIT },
    // The client notices a lost server at its second heartbeat. If it hangs just before, its last poll still counts.
    staleMs: 2 * heartbeatMs + timeoutMs,
    // One member's silent device holds up the synchronization of all.
    delayMs: Math.max(options.device.syncTimeoutMs, decisionMs + recheckMsOf(timeoutMs)),
  };
}

function flawOf({ algorithm, heuristicsMs }: DeviceSettings, options: VotequorumOptions): string | undefined {
  const subject = `the quorum device "${algorithm}"`;
  const keepsVote = 'keeps voting for a node that has lost corosync-qnetd';
  if (algorithm === 'ffsplit') return undefined;
  if (algorithm === 'test') return `${subject} votes for every node`;
  if (algorithm === '2nodelms') return `${subject} ${keepsVote}`;
  if (algorithm !== 'lms') return `${subject} is not known to vote for only one partition`;
  if (options.waitForAll) return `with wait_for_all, ${subject} ${keepsVote}`;
  const votesTwice = `${subject} votes for a better partition without withdrawing its vote from the previous one`;
  if (options.votesById.size > 2) return `with more than two nodes, ${votesTwice}`;
  return heuristicsMs > 0 ? `with heuristics, ${votesTwice}` : undefined;
}
