/** Reads the elapsed time and this process's CPU time, which is less if other processes had the CPU. */
export type Stopwatch = () => { readonly passedMs: number; readonly workedMs: number };
