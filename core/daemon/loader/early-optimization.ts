/** The daemon's bundle and its loader each have a copy of this module, and so does a worker. They share the state through Node.js. */
const IS_EARLY = 'chorale.optimizesEarly';

type Flag = readonly [name: string, standard: number, early: number];

/**
 * An early threshold about doubles the number of compiled functions. With the standard inlining, a fresh daemon's first flood then
 * waits for the compiler, and loses a quarter of its rate.
 */
const INLINING: Flag = ['--max-inlined-bytecode-size-cumulative', 920, 460];

/** By the version of Node.js. V8 renames these flags, and complains about one that it does not know. */
const FLAGS: Readonly<Record<number, readonly Flag[]>> = {
  20: [['--interrupt-budget', 67_584, 10_000], INLINING],
  22: [['--invocation-count-for-turbofan', 3000, 450], INLINING],
};

function setThreshold(isEarly: boolean): void {
  for (const [name, standard, early] of FLAGS[parseInt(process.versions.node)] ?? [])
    process.getBuiltinModule('v8').setFlagsFromString(`${name}=${isEarly ? early : standard}`);
}

/**
 * Makes V8 optimize a function after hundreds of calls instead of thousands, as it does by itself from Node.js 24 on. That adds to the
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
