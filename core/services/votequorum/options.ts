import type { DirectiveKey, KeyIn } from '../../base/directives/index.js';

/** Selects the winner of an even split. */
export type TieBreaker =
  | { readonly kind: 'none' | 'lowest' | 'highest' }
  | { readonly kind: 'list'; readonly nodeIds: readonly number[] };

export interface VotequorumOptions extends FixedOptions {
  /** Votes of this node. */
  readonly votes: number;
  /** Votes of the whole cluster; 0 if not configured. */
  readonly expectedVotes: number;
  /** The nodelist's votes. What a node announces on the ring takes precedence. */
  readonly votesById: ReadonlyMap<number, number>;
  readonly twoNode: boolean;
  readonly device: {
    /** Undefined: keep what is in use. */
    readonly votes: number | undefined;
    readonly timeoutMs: number;
    readonly syncTimeoutMs: number;
    /** Whether the configuration allows the device. Undefined if none is configured: a registered device may then continue. */
    readonly canOperate: boolean | undefined;
  };
}

/** Options that a reload cannot change. */
export interface FixedOptions {
  readonly waitForAll: boolean;
  /** waitForAll was not configured: it follows twoNode. */
  readonly waitForAllAutomatic: boolean;
  readonly lastManStanding: boolean;
  readonly lastManStandingWindowMs: number;
  readonly tieBreaker: TieBreaker;
  readonly allowDownscale: boolean;
  readonly expectedVotesTracking: boolean;
}

/** A problem with a key of the quorum section. */
export interface QuorumProblem {
  /** Without the `quorum.` prefix. */
  readonly key: string;
  /** The rest of a sentence that starts with the key, including the remedy. */
  readonly text: string;
  /** Votequorum refuses to start. */
  readonly isContradiction?: true;
}

export interface Reading {
  readonly options: VotequorumOptions;
  readonly fixed: FixedOptions;
  readonly problems: readonly QuorumProblem[];
}

/** The source of the keys: a running node's cmap, or a file being validated. */
export interface QuorumKeys {
  u8(key: DirectiveKey): number | undefined;
  u32(key: DirectiveKey): number | undefined;
  string(key: DirectiveKey): string | undefined;
  keys(prefix: string): Iterable<string>;
}

interface Nodelist {
  readonly own: number;
  readonly count: number;
  readonly sum: number;
  readonly votesById: ReadonlyMap<number, number>;
}

/** Read-only for clients once votequorum runs. */
export const READ_ONLY_KEYS = [
  'quorum.allow_downscale',
  'quorum.wait_for_all',
  'quorum.last_man_standing',
  'quorum.last_man_standing_window',
  'quorum.expected_votes_tracking',
  'quorum.auto_tie_breaker',
  'quorum.auto_tie_breaker_node',
];

/** The state that a reload must respect. */
interface Running {
  readonly fixed: FixedOptions;
  readonly deviceRegistered: boolean;
}

/**
 * Reads `quorum.*` and `nodelist.*`. At startup (`running` undefined) votequorum must refuse contradictions. On a reload they disable
 * the quorum device, and the result is undefined without both a nodelist and expected votes.
 */
export function readOptions(map: QuorumKeys): Reading;
export function readOptions(map: QuorumKeys, running: Running): Reading | undefined;
export function readOptions(map: QuorumKeys, running?: Running): Reading | undefined {
  const problems: QuorumProblem[] = [];
  const flag = (name: KeyIn<'quorum'>): boolean => (map.u8(`quorum.${name}`) ?? 0) !== 0;
  const configuredVotes = map.u32('quorum.expected_votes') ?? 0;
  const nodelist = readNodelist(map);
  const device = (map.string('quorum.device.model') ?? '') !== '';
  let deviceVotes = device ? map.u32('quorum.device.votes') : 0;
  let canOperate: boolean | undefined = device || undefined;
  let twoNode = flag('two_node');

  if (!nodelist && configuredVotes === 0) {
    if (running) return undefined;
    const text = 'is missing, and so is a nodelist; configure one of them';
    problems.push({ key: 'expected_votes', text, isContradiction: true });
  }
  const fixed = running?.fixed ?? readFixed(map, flag, problems);
  const contradiction = (key: string, text: string): void => {
    if (running) problems.push({ key, text: `${text}; until then the quorum device is disabled` });
    else problems.push({ key, text, isContradiction: true });
    canOperate = false;
  };
  const withDevice = 'cannot be used with a quorum device; remove one of them';

  if (twoNode && device) {
    if (running?.deviceRegistered) {
      problems.push({ key: 'two_node', text: 'is off, because there is a quorum device; remove one of them' });
      twoNode = false;
    } else {
      contradiction('two_node', withDevice);
    }
  }
  const waitForAll = fixed.waitForAllAutomatic ? twoNode : fixed.waitForAll;
  if (twoNode && fixed.tieBreaker.kind !== 'none') {
    problems.push({ key: 'two_node', text: 'is off, because auto_tie_breaker is on; remove one of them' });
    twoNode = false;
  }
  const tieBreaker = checkTieBreaker(fixed, waitForAll, nodelist?.sum ?? 0, running === undefined, problems);

  if (device) {
    const { lastManStanding, allowDownscale } = fixed;
    if (lastManStanding) contradiction('last_man_standing', withDevice);
    if (tieBreaker.kind !== 'none') contradiction('auto_tie_breaker', withDevice);
    if (allowDownscale) contradiction('allow_downscale', withDevice);
    if (deviceVotes === undefined && configuredVotes > 0) {
      contradiction('device.votes', 'must be set when quorum.expected_votes is');
    } else if (deviceVotes === undefined && nodelist && nodelist.count !== nodelist.sum) {
      contradiction('device.votes', 'must be set when not every node has one vote');
    } else if (
      deviceVotes !== undefined &&
      deviceVotes > 0 &&
      configuredVotes > 0 &&
      configuredVotes - deviceVotes < 2
    ) {
      const text = `leaves fewer than 2 of the ${configuredVotes} expected votes to the nodes; lower it or raise quorum.expected_votes`;
      contradiction('device.votes', text);
    }
  }
  let fromNodes = nodelist?.sum ?? 0;
  if (device && deviceVotes === undefined && configuredVotes === 0 && nodelist?.count === nodelist?.sum) {
    deviceVotes = fromNodes - 1;
    fromNodes += deviceVotes;
  }
  const options = {
    ...fixed,
    votes: nodelist?.own ?? map.u32('quorum.votes') ?? 1,
    expectedVotes: configuredVotes > 0 ? configuredVotes : fromNodes,
    votesById: nodelist?.votesById ?? new Map<number, number>(),
    twoNode,
    waitForAll,
    tieBreaker,
    device: {
      votes: deviceVotes,
      timeoutMs: map.u32('quorum.device.timeout') ?? 10000,
      syncTimeoutMs: map.u32('quorum.device.sync_timeout') ?? 30000,
      canOperate,
    },
  };
  return { options, fixed, problems };
}

function readFixed(map: QuorumKeys, flag: (name: KeyIn<'quorum'>) => boolean, problems: QuorumProblem[]): FixedOptions {
  const allowDownscale = flag('allow_downscale');
  const waitForAll = map.u8('quorum.wait_for_all');
  const wanted = map.string('quorum.auto_tie_breaker_node');
  const key = 'auto_tie_breaker_node';
  let tieBreaker: TieBreaker = { kind: 'none' };
  if (flag('auto_tie_breaker')) {
    tieBreaker = wanted === undefined ? { kind: 'lowest' } : parseTieBreaker(wanted);
    const rest = wanted?.replace(/^(\s*\d+)*\s*/, '') ?? '';
    if (tieBreaker.kind === 'list' && rest !== '') {
      problems.push({ key, text: `is not read from "${rest}" on; separate node ids by blanks` });
    }
    if (tieBreaker.kind === 'none') {
      const text =
        'is not a valid tie breaker, so auto_tie_breaker is off; write "lowest", "highest" or node ids separated by blanks';
      problems.push({ key, text });
    }
  } else if (wanted !== undefined) {
    problems.push({ key, text: 'has no meaning without "auto_tie_breaker: 1"' });
  }
  return {
    waitForAll: (waitForAll ?? 0) !== 0,
    waitForAllAutomatic: waitForAll === undefined,
    lastManStanding: flag('last_man_standing'),
    lastManStandingWindowMs: map.u32('quorum.last_man_standing_window') ?? 10000,
    tieBreaker,
    allowDownscale,
    expectedVotesTracking: allowDownscale || flag('expected_votes_tracking'),
  };
}

function parseTieBreaker(text: string): TieBreaker {
  if (text === 'lowest' || text === 'highest') return { kind: text };
  // Parse like Corosync, up to the first non-number, because all nodes must get the same list.
  const nodeIds: number[] = [];
  for (const match of text.matchAll(/\s*(\d+)/gy)) {
    const nodeId = Number(match[1]);
    if (nodeId === 0) break;
    nodeIds.push(nodeId);
  }
  return nodeIds.length > 0 ? { kind: 'list', nodeIds } : { kind: 'none' };
}

/** The tie rule of the quorum device. Only corosync-qdevice's `ffsplit` withdraws its vote before another partition gets it. */
export function readDeviceRule(map: QuorumKeys): { readonly isExclusive: boolean; readonly tieBreaker: TieBreaker } {
  const algorithm = map.string('quorum.device.net.algorithm') ?? 'ffsplit';
  return {
    isExclusive: map.string('quorum.device.model') === 'net' && algorithm === 'ffsplit',
    tieBreaker: parseTieBreaker(map.string('quorum.device.net.tie_breaker') ?? 'lowest'),
  };
}

/** The node with the lowest rank wins a tie; among equal ranks, the one with the lowest id. */
export function tieRank(tieBreaker: TieBreaker, nodeId: number): number {
  if (tieBreaker.kind !== 'list') return tieBreaker.kind === 'highest' ? 0xffffffff - nodeId : 0;
  return tieBreaker.nodeIds.includes(nodeId) ? tieBreaker.nodeIds.indexOf(nodeId) : tieBreaker.nodeIds.length;
}

/** The tie breaker that is in effect with these votes. */
export function tieBreakerFor(
  fixed: FixedOptions,
  waitForAll: boolean,
  votes: ReadonlyMap<number, number>,
): TieBreaker {
  const total = [...votes.values()].reduce((sum, one) => sum + one, 0);
  return checkTieBreaker(fixed, waitForAll, total, false, []);
}

export function withoutNode(tieBreaker: TieBreaker, nodeId: number): TieBreaker {
  if (tieBreaker.kind !== 'list') return tieBreaker;
  const nodeIds = tieBreaker.nodeIds.filter((other) => other !== nodeId);
  return nodeIds.length > 0 ? { kind: 'list', nodeIds } : { kind: 'lowest' };
}

/** With an odd number of votes, a tie breaker is safe only with wait_for_all. */
function checkTieBreaker(
  fixed: FixedOptions,
  waitForAll: boolean,
  sum: number,
  atStart: boolean,
  problems: QuorumProblem[],
): TieBreaker {
  if (fixed.tieBreaker.kind === 'none' || sum % 2 === 0 || waitForAll) return fixed.tieBreaker;
  const key = 'auto_tie_breaker';
  if (fixed.lastManStanding && atStart) {
    const text =
      'with last_man_standing and an odd number of votes needs "wait_for_all: 1"; set it, or remove last_man_standing';
    problems.push({ key, text, isContradiction: true });
  } else {
    problems.push({ key, text: 'is off: with an odd number of votes it needs "wait_for_all: 1"' });
  }
  return { kind: 'none' };
}

function readNodelist(map: QuorumKeys): Nodelist | undefined {
  const ownPosition = map.u32('nodelist.local_node_pos');
  if (ownPosition === undefined) return undefined;
  const positions = new Set<number>();
  for (const key of map.keys('nodelist.node.')) {
    const match = /^nodelist\.node\.(\d+)\./.exec(key);
    if (match) positions.add(Number(match[1]));
  }
  let own = 0;
  let sum = 0;
  const votesById = new Map<number, number>();
  for (const position of positions) {
    const votes = map.u32(`nodelist.node.${position}.quorum_votes`) ?? 1;
    sum += votes;
    votesById.set(map.u32(`nodelist.node.${position}.nodeid`) ?? 0, votes);
    if (position === ownPosition) own = votes;
  }
  return { own, count: positions.size, sum, votesById };
}

export function formatProblem({ key, text }: QuorumProblem): string {
  return `quorum.${key} ${text}`;
}
