/** The daemon's bundle and its loader each have a copy of this module, and so does a worker. They share the state through Node.js. */
const IS_EARLY = 'chorale.optimizesEarly';

type Threshold = readonly [flag: string, standard: number, early: number];

/** By the version of Node.js. V8 renames these flags, and complains about one that it does not know. */
const THRESHOLDS: Readonly<Record<number, Threshold>> = {
  20: ['--interrupt-budget', 67_584, 6000],
  22: ['--invocation-count-for-turbofan', 3000, 300],
};

function setThreshold(isEarly: boolean): void {
  const threshold = THRESHOLDS[parseInt(process.versions.node)];
  if (threshold === undefined) return;
  const [flag, standard, early] = threshold;
  process.getBuiltinModule('v8').setFlagsFromString(`${flag}=${isEarly ? early : standard}`);
}

/**
 * Makes V8 optimize a function after hundreds of calls instead of thousands, as it does by itself from Node.js 24 on. That doubles the
 * compiler's work, so it pays only where the compiler has a lower priority than the ring.
 */
export function optimizeEarly(): void {
  process.getBuiltinModule('worker_threads').setEnvironmentData(IS_EARLY, true);
  setThreshold(true);
}

/** V8 accepts a code cache only with the flags that it was written with. */
export function withDefaultThreshold<T>(useCache: () => T): T {
  if (process.getBuiltinModule('worker_threads').getEnvironmentData(IS_EARLY) !== true) return useCache();
  setThreshold(false);
  try {
    return useCache();
  } finally {
    setThreshold(true);
  }
}
