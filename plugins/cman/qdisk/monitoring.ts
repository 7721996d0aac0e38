import {
  withWarnings,
  type Condition,
  type PluginMetric,
  type PluginMonitoring,
  type ServiceEngine,
} from 'chorale/sdk/engine';
import { QUORUM_DISK } from './conditions.js';
import type { DiskUse, ResetRecord } from './program-output.js';

const RESET_WARNING_MS = 15 * 60_000;

/** The quorum disk as this node sees it. */
export interface DiskStatus {
  readonly nodeId: number;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  /** A node that is not the master has 0 with `master_wins`. Undefined while the votes do not count. */
  readonly votes: number | undefined;
  /** The votes have not counted since the program's start, and that was only a short time ago. */
  readonly isStarting: boolean;
  /** A program that the site has started uses the disk, and reports only its votes. */
  readonly standsBack: boolean;
  readonly use: DiskUse | undefined;
  readonly failure: string | undefined;
  readonly lastReset: ResetRecord | undefined;
  nameOf(nodeId: number): string;
}

/** `disk` is undefined on a node without a quorum disk. */
type Engine = ServiceEngine & { readonly disk: DiskStatus | undefined };

function metric(
  name: string,
  help: string,
  valueOf: (disk: DiskStatus) => number | boolean | undefined,
): PluginMetric<Engine> {
  const samples = ({ disk }: Engine): number[] => {
    const value = disk && valueOf(disk);
    return value === undefined ? [] : [Number(value)];
  };
  return { name: `qdisk_${name}`, type: name.endsWith('_total') ? 'counter' : 'gauge', help, samples };
}

export const monitoring: PluginMonitoring<Engine> = {
  status: ({ disk }) => (disk ? { fields: fieldsOf(disk), ...withWarnings(conditionsOf(disk)) } : {}),
  metrics: [
    metric('up', '1 while the quorum disk is available to this node', ({ votes }) => votes !== undefined),
    metric('votes', 'The votes of the quorum disk that count on this node', ({ votes }) => votes ?? 0),
    metric('master', '1 on the master of the quorum disk', ({ use, nodeId }) => use && use.master === nodeId),
    metric('io_failing', '1 while the quorum disk hangs or has errors', ({ use }) => use && use.problem !== undefined),
    metric('score', 'The score of the heuristics that pass', ({ use }) => use?.score),
    metric('min_score', 'The score that this node needs for the votes', ({ use }) => use?.neededScore),
    metric('evictions_total', 'Eviction notices that this node has written', ({ use }) => use?.evictions),
    metric(
      'last_reset_timestamp_seconds',
      'The time at which the quorum disk last ordered a reset of this machine',
      ({ lastReset }) => lastReset && lastReset.timeMs / 1000,
    ),
  ],
};

function fieldsOf({ votes, use, standsBack, lastReset, nameOf }: DiskStatus): Record<string, string> {
  const parts = [
    votes === 1 ? '1 vote' : `${votes ?? 0} votes`,
    use && (use.master === undefined ? 'no master' : `master ${nameOf(use.master)}`),
    use && `score ${use.score} of ${use.mostScore}`,
    standsBack && 'run by another program',
  ];
  return {
    'quorum disk': parts.filter(Boolean).join(', '),
    ...(use?.lastEvicted !== undefined && { 'last evicted': nameOf(use.lastEvicted) }),
    ...(lastReset && { 'last reset': `${timeOf(lastReset)}: ${lastReset.reason}` }),
  };
}

function conditionsOf(disk: DiskStatus): Condition[] {
  const { use, failure, lastReset, votes, isStarting, nowMs } = disk;
  const found: Condition[] = [];
  if (failure !== undefined) found.push(QUORUM_DISK.raise('qdisk-missing', { error: failure }));
  if (use?.problem !== undefined) found.push(QUORUM_DISK.raise('qdisk-failing', { problem: use.problem }));
  const isExplained = found.length > 0 || (use !== undefined && use.failing.length > 0 && use.score < use.neededScore);
  if (use !== undefined && use.failing.length > 0) {
    const { failing, score, mostScore: most, neededScore: needed } = use;
    const programs = failing.map((program) => `"${program}"`).join(', ');
    found.push(QUORUM_DISK.raise('qdisk-heuristic-failing', { programs, score, most, needed }));
  }
  if (votes === undefined && !isExplained)
    found.push(
      isStarting ? QUORUM_DISK.raise('qdisk-starting') : QUORUM_DISK.raise('qdisk-no-vote', { reason: reasonOf(disk) }),
    );
  if (lastReset !== undefined && Math.abs(nowMs - lastReset.timeMs) < RESET_WARNING_MS)
    found.push(QUORUM_DISK.raise('qdisk-reset', { time: timeOf(lastReset), reason: lastReset.reason }));
  return found;
}

function reasonOf({ use, standsBack, nodeId, nameOf }: DiskStatus): string {
  if (standsBack) return 'the program that runs it has the reason in its log';
  if (use === undefined) return 'its program has not opened it yet, so a block device may hang';
  if (use.score < use.neededScore) return `the score is ${use.score}, and min_score is ${use.neededScore}`;
  if (use.master === undefined) return 'it has no master';
  if (use.master === nodeId) return 'its program is stalled, or another node is master too';
  return `its master, ${nameOf(use.master)}, does not have this node as a member`;
}

function timeOf({ timeMs }: ResetRecord): string {
  return new Date(timeMs).toISOString().replace(/\.\d+/, '');
}
