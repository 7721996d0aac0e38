/** The workload: the load, or an idle ring whose token is never held. */
export type Work = 'load' | 'rotation';

/** The results of one run. */
export interface Measured {
  /** The rate at the slowest node; 0 without a load. */
  readonly messagesPerSecond: number;
  /** In units of 10^6 bytes. */
  readonly megabytesPerSecond: number;
  readonly rotationMicroseconds: number;
  /** CPU time of all nodes per message delivered at one node. */
  readonly cpuMicrosecondsPerDelivery: number;
  /** CPUs used by all nodes. */
  readonly processors: number;
  /** Peak RSS of the largest node. */
  readonly peakMegabytes: number;
  /** Frames retransmitted by all nodes; absent if unknown. */
  readonly retransmitted?: number;
  /** Receive buffer overflows on all nodes; absent if the nodes have no network namespaces. */
  readonly dropped?: number;
}

export interface Run {
  readonly system: string;
  readonly work: Work;
  /** Message size in bytes; 0 without a load. */
  readonly size: number;
  readonly measured: Measured;
}

/** One kind of run, with each system's medians. */
export interface Summary {
  readonly work: Work;
  readonly size: number;
  readonly systems: Readonly<Record<string, Spread>>;
  /** The ratio of Chorale's median to the other system's, for the message rate (load) or the rotation time. */
  readonly ratios: Readonly<Record<string, number>>;
}

interface Spread {
  readonly median: Partial<Measured>;
  /** The range of the message rate (load) or the rotation time. */
  readonly least: number;
  readonly most: number;
}

/** The runs by kind, as medians. */
export function summaryOf(runs: readonly Run[]): Summary[] {
  const kinds = new Map(runs.map(({ work, size }) => [`${work} ${size}`, { work, size }]));
  return [...kinds.values()].map(({ work, size }) => {
    const systems: Record<string, Spread> = {};
    const ofKind = runs.filter((run) => run.work === work && run.size === size);
    for (const system of new Set(ofKind.map((run) => run.system))) {
      const measured = ofKind.filter((run) => run.system === system).map((run) => run.measured);
      systems[system] = spreadOf(measured, headlineOf(work));
    }
    const ratios: Record<string, number> = {};
    for (const [system, { median }] of Object.entries(systems)) {
      const headline = headlineOf(work);
      if (system !== 'chorale') ratios[system] = systems['chorale']!.median[headline]! / median[headline]!;
    }
    return { work, size, systems, ratios };
  });
}

type Headline = 'messagesPerSecond' | 'rotationMicroseconds';

function headlineOf(work: Work): Headline {
  return work === 'load' ? 'messagesPerSecond' : 'rotationMicroseconds';
}

function spreadOf(measured: readonly Measured[], headline: Headline): Spread {
  const middle: Partial<Record<keyof Measured, number>> = {};
  for (const key of Object.keys(measured[0]!) as (keyof Measured)[]) {
    middle[key] = median(measured.map((one) => one[key] ?? NaN).filter((value) => !Number.isNaN(value)));
  }
  const values = measured.map((one) => one[headline]);
  return { median: middle, least: Math.min(...values), most: Math.max(...values) };
}

/** NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** Rounds numbers to four significant digits. */
export function rounded<T>(value: T): T {
  const json = JSON.stringify(value, (_key, entry: unknown) =>
    typeof entry === 'number' && !Number.isInteger(entry) ? Number(entry.toPrecision(4)) : entry,
  );
  return JSON.parse(json) as T;
}
