import { median } from '../ring/result.js';
import {
  COORDINATION_GOALS,
  COSTS,
  goalOf,
  goalText,
  headlinesOf,
  isAhead,
  isMet,
  type Figure,
  type Values,
} from './figures.js';
import { DIVIDED_RING, PEERS, counterpartOn, nameOf, ringFor, type Job, type Peer, type Work } from './plan.js';

/** One run of a job by one peer. */
export interface Measurement {
  /** Identifies the job, by `ring.name` and `nameOf(work)`. */
  readonly ring: string;
  readonly work: string;
  readonly system: Peer;
  readonly run: number;
  /** Missing if there was no run, or it failed. */
  readonly values?: Values;
  /** Why it failed: a lost message, a ring that broke, a program that did not end. */
  readonly error?: string;
  /** The packages that must be installed for the measurement. */
  readonly needs?: string;
  /** The share of the CPU time that the host of this virtual machine took meanwhile. */
  readonly stolenPercent?: number;
  /** The further attempts that stolen time has caused. */
  readonly repeats?: number;
}

export interface Spread {
  readonly median: number;
  readonly least: number;
  readonly most: number;
  readonly runs: number;
}

export type BySystem = Readonly<Partial<Record<Peer, Spread>>>;

export interface PeerGoal {
  readonly peer: Peer;
  readonly bound: number;
  /** Absent without a measurement. */
  readonly ratio?: number;
  readonly met?: boolean;
}

/** One figure of one job. */
export interface Row {
  readonly ring: string;
  readonly work: string;
  readonly figure: string;
  readonly better: Figure['better'];
  readonly systems: BySystem;
  /** Chorale's median over the other system's, or that of four rings over that of one. */
  readonly ratio?: number;
  readonly goal: string;
  /** Absent without a goal or without a measurement. */
  readonly met?: boolean;
  /** The ratio of the `chorale/cpg` median to the JGroups median, and whether it meets the goal. */
  readonly besideJGroups?: { readonly ratio: number; readonly met: boolean };
  /** Chorale's median over those of etcd and NATS, with the bound and whether it is kept. */
  readonly besidePeers?: readonly PeerGoal[];
  /** This build's figure for the same work as the other build's, and the ratio of their medians. */
  readonly besideOtherBuild?: { readonly ours?: Spread | undefined; readonly ratio?: number | undefined };
  /** Peers that could not be measured. */
  readonly notInstalled?: readonly Peer[];
  readonly failures: Readonly<Partial<Record<Peer, number>>>;
}

/** The resource cost of one job. */
export interface CostRow {
  readonly ring: string;
  readonly work: string;
  readonly cpuMicroseconds: BySystem;
  readonly peakMegabytes: BySystem;
  readonly retransmitted: BySystem;
  readonly dropped: BySystem;
}

/** Undefined for an empty list. */
export function spreadOf(values: readonly number[]): Spread | undefined {
  if (values.length === 0) return undefined;
  return { median: median(values), least: Math.min(...values), most: Math.max(...values), runs: values.length };
}

export function sameJob(job: Job, { ring, work, system }: Pick<Measurement, 'ring' | 'work' | 'system'>): boolean {
  return ringFor(system, job.ring).name === ring && nameOf(job.work) === work;
}

function bySystem(measurements: readonly Measurement[], key: keyof Values): BySystem {
  const spreads: Partial<Record<Peer, Spread>> = {};
  for (const system of PEERS) {
    const values = measurements.filter((one) => one.system === system).map((one) => one.values?.[key]);
    const spread = spreadOf(values.filter((value) => value !== undefined));
    if (spread !== undefined) spreads[system] = spread;
  }
  return spreads;
}

/** One row per figure, for each job that at least one system has run. */
export function rowsOf(jobs: readonly Job[], measurements: readonly Measurement[]): Row[] {
  return jobs.flatMap((job) => {
    const own = measurements.filter((one) => sameJob(job, one));
    return own.length === 0 ? [] : headlinesOf(job.work).map((figure) => rowOf(job, figure, own));
  });
}

function rowOf(job: Job, figure: Figure, measurements: readonly Measurement[]): Row {
  const systems = bySystem(measurements, figure.key);
  const other = job.ring.rival ?? (job.work.kind === 'call' ? 'redis' : 'corosync');
  const [ours, theirs] =
    job.ring === DIVIDED_RING ? (['four rings', 'chorale'] as const) : (['chorale', other] as const);
  const ratio = ratioOf(systems[ours], systems[theirs]);
  const goal = goalOf(job, figure);
  const met = goal && isMet(goal, systems[ours]?.median, ratio);
  const beside = ratioOf(systems['chorale/cpg'], systems.jgroups);
  const counterpart = systems[counterpartOn(job.ring) ?? 'chorale'];
  const failures: Partial<Record<Peer, number>> = {};
  for (const system of PEERS) {
    const count = measurements.filter((one) => one.system === system && one.error !== undefined).length;
    if (count > 0) failures[system] = count;
  }
  const notInstalled = PEERS.filter(
    (peer) =>
      systems[peer] === undefined && measurements.some(({ system, needs }) => system === peer && needs !== undefined),
  );
  return {
    ring: job.ring.name,
    work: nameOf(job.work),
    figure: figure.name,
    better: figure.better,
    systems,
    ...(ratio === undefined ? {} : { ratio }),
    goal: goalText(goal),
    // A system that lost a message does not meet the goal.
    ...(met === undefined ? {} : { met: met && failures[ours] === undefined }),
    ...(beside === undefined
      ? {}
      : { besideJGroups: { ratio: beside, met: isAhead(beside, figure) && failures['chorale/cpg'] === undefined } }),
    ...(job.work.kind === 'coordination' && {
      besidePeers: peerGoals(figure, systems, failures.chorale === undefined),
    }),
    ...(systems['other build'] && {
      besideOtherBuild: { ours: counterpart, ratio: ratioOf(counterpart, systems['other build']) },
    }),
    ...(notInstalled.length === 0 ? {} : { notInstalled }),
    failures,
  };
}

function peerGoals({ key, better }: Figure, systems: BySystem, hasNoFailure: boolean): PeerGoal[] {
  return (Object.entries(COORDINATION_GOALS[key] ?? {}) as [Peer, number][]).map(([peer, bound]) => {
    const ratio = ratioOf(systems.chorale, systems[peer]);
    if (ratio === undefined) return { peer, bound };
    return { peer, bound, ratio, met: hasNoFailure && (better === 'more' ? ratio >= bound : ratio <= bound) };
  });
}

/** Undefined if one of them was not measured. */
function ratioOf(ours: Spread | undefined, theirs: Spread | undefined): number | undefined {
  return ours === undefined || theirs === undefined || theirs.median === 0 ? undefined : ours.median / theirs.median;
}

/** Group workloads are omitted, because they compare clients. */
const WITH_COSTS: readonly Work['kind'][] = ['flood', 'ping', 'loaded ping', 'load'];

export function costsOf(jobs: readonly Job[], measurements: readonly Measurement[]): CostRow[] {
  return jobs.flatMap((job) => {
    if (!WITH_COSTS.includes(job.work.kind)) return [];
    const own = measurements.filter((one) => sameJob(job, one));
    if (own.length === 0) return [];
    return [
      {
        ring: job.ring.name,
        work: nameOf(job.work),
        cpuMicroseconds: bySystem(own, COSTS.cpu.key),
        peakMegabytes: bySystem(own, COSTS.memory.key),
        retransmitted: bySystem(own, COSTS.retransmitted.key),
        dropped: bySystem(own, COSTS.dropped.key),
      },
    ];
  });
}
