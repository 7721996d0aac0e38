import type { Rules } from './engine/contracts.js';
import { MAX_HEURISTICS, readHeuristic, type HeuristicSettings } from './heuristic-settings.js';
import { Attributes } from './attributes.js';

/** The scheduling policy: real-time or normal. */
export type Scheduling = 'rr' | 'fifo' | 'other';

/** All settings of a quorum disk. */
export interface Settings {
  readonly rules: Rules;
  readonly device: string | undefined;
  /** Finds the device on any path; overrides `device`. */
  readonly label: string | undefined;
  /** `-`: standard output. */
  readonly statusFile: string | undefined;
  readonly scheduler: Scheduling;
  readonly priority: number;
  readonly heuristics: readonly HeuristicSettings[];
  /** Warnings about settings that are valid but probably unintended. */
  readonly warnings: readonly string[];
}

/** The raw settings: the attributes of the elements `quorumd` and `heuristic` of cluster.conf. */
export interface GivenSettings {
  readonly quorumd: Readonly<Record<string, string>>;
  readonly heuristics: readonly Readonly<Record<string, string>>[];
}

/** The cluster properties that the settings must fit. */
export interface ClusterFacts {
  /** The token timeout. */
  readonly tokenMs: number;
  /** The votes of each configured node. */
  readonly nodeVotes: readonly number[];
}

/** The minimum token timeout with a quorum disk. */
const MIN_TOKEN_MS = 10_000;
const MIN_SAFE_TKO = 4;

/** Throws an Error that names what is wrong, and what to do. */
export function readSettings(given: GivenSettings, cluster: ClusterFacts): Settings {
  const warnings: string[] = [];
  const quorumd = new Attributes('quorumd', given.quorumd);
  const times = readTimes(quorumd, cluster.tokenMs, warnings);
  if (given.heuristics.length > MAX_HEURISTICS) {
    throw new Error(`there are ${given.heuristics.length} heuristics, and the limit is ${MAX_HEURISTICS}`);
  }
  const longestMs = times.intervalMs * (times.tko - 1);
  const heuristics = given.heuristics.map((one) => readHeuristic(new Attributes('heuristic', one), longestMs / 1000));
  const device = quorumd.text('device');
  const label = quorumd.text('label');
  if (device === undefined && label === undefined) {
    throw new Error('no quorum disk is named: give its label, or the path of its device');
  }
  const ownVotes = quorumd.number('votes', { min: 0 });
  const masterWins = readMasterWins(quorumd, cluster, heuristics.length, ownVotes === undefined, warnings);
  return {
    rules: {
      ...times,
      votes: ownVotes ?? defaultVotes(cluster),
      minScore: quorumd.number('min_score', { min: 0 }) ?? 0,
      name: quorumd.text('cman_label') ?? device ?? label!,
      masterWins,
      reboot: quorumd.flag('reboot') ?? true,
      stopCman: quorumd.flag('stop_cman') ?? false,
      ioTimeout: quorumd.flag('io_timeout') ?? false,
      paranoid: quorumd.flag('paranoid') ?? false,
      allowKill: quorumd.flag('allow_kill') ?? true,
      maxErrorCycles: quorumd.number('max_error_cycles', { min: 0 }) ?? 0,
    },
    device,
    label,
    heuristics,
    warnings,
    statusFile: quorumd.text('status_file'),
    scheduler: quorumd.oneOf('scheduler', ['rr', 'fifo', 'other']) ?? 'rr',
    priority: quorumd.number('priority', { min: 1 }) ?? 1,
  };
}

type Times = Pick<Rules, 'intervalMs' | 'tko' | 'tkoUp' | 'upgradeWait' | 'masterWait'>;

/** A new master must be elected before the ring drops a lost node, so that no survivor loses quorum. */
function readTimes(quorumd: Attributes, tokenMs: number, warnings: string[]): Times {
  const interval = quorumd.number('interval', { min: 1 }) ?? 1;
  const tko = quorumd.number('tko', { min: 1 }) ?? Math.max(1, Math.floor((tokenMs / 1000 - interval) / 2));
  const tkoUp = quorumd.number('tko_up', { min: 1 }) ?? Math.max(2, Math.floor(tko / 3));
  const upgradeWait = quorumd.number('upgrade_wait', { min: 1 }) ?? 2;
  const masterWait = Math.max(quorumd.number('master_wait', { min: 1 }) ?? Math.floor(tko / 2), tkoUp + 1);
  const neededMs = 1000 * interval * (masterWait + upgradeWait + tko);
  if (tokenMs < MIN_TOKEN_MS || neededMs >= tokenMs) {
    throw new Error(
      `the token timeout is ${tokenMs} ms, and with a quorum disk that has to be ${MIN_TOKEN_MS} ms at least, and more than ` +
        `interval * (tko + master_wait + upgrade_wait) = ${neededMs} ms: raise totem.token, or lower those`,
    );
  }
  if (tko < MIN_SAFE_TKO)
    warnings.push(`tko is ${tko}: a disk that is slow for ${tko * interval} s gets a node evicted`);
  return { intervalMs: 1000 * interval, tko, tkoUp, upgradeWait, masterWait };
}

/** Enough votes for the last node to stay quorate alone. */
function defaultVotes({ nodeVotes }: ClusterFacts): number {
  if (nodeVotes.length > 0 && nodeVotes.every((votes) => votes === 1)) return nodeVotes.length - 1;
  throw new Error('set the votes of the quorum disk: there is a default only if every node has one vote');
}

/** A pure tie-breaker between two nodes needs no heuristics: the master survives. */
function readMasterWins(
  quorumd: Attributes,
  { nodeVotes }: ClusterFacts,
  heuristics: number,
  hasDefaultVotes: boolean,
  warnings: string[],
): boolean {
  const given = quorumd.flag('master_wins');
  const isPossible = heuristics === 0 && nodeVotes.length <= 2;
  if (given === true && !isPossible) warnings.push('master_wins is for two nodes without heuristics: it is off');
  return isPossible && (given ?? (hasDefaultVotes && nodeVotes.length === 2));
}
