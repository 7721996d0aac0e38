/** The indexes of `CallSampler.cells`. */
export const SamplerCell = {
  /** The call in progress: a number for the service in the upper 16 bits, and one for the hook in the lower. 0: none. */
  SITE: 0,
  /** 0 while the thread sleeps, until `arm`. */
  IS_ARMED: 1,
  /** The upper bits of the site in the last samples. Clearing it starts the time again. */
  SAMPLED_SERVICE: 2,
  /** Set by each sample that finds a call. */
  HAS_SAMPLE: 3,
} as const;

export const HOOK_BITS = 16;

/** Another thread, which samples the service that the event loop is calling, and logs one that it finds for too long. */
export interface CallSampler {
  readonly cells: Int32Array;
  /** For the lower bits of a site: the hook's name. For the upper bits: the log line, with the fields `{ms}` and `{hook}`. */
  setText(bits: number, text: string): void;
  /** Takes a sample now, and eight in each `limitMs` until one finds no call. */
  arm(limitMs: number): void;
  /** The milliseconds since the first of the samples that have found the same service. */
  elapsed(isCpuTime: boolean): number;
  /** Calls back when the event loop has control again. */
  afterTurn(callback: () => void): void;
}
