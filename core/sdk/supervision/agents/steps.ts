import type { ProcessCommand } from '../../../base/processes.js';
import type { ActionResult } from './agent.js';

export type Step = Pick<ProcessCommand, 'program' | 'arguments' | 'environment'> & {
  /** Its output is read by the runner, and is not logged. */
  readonly isQuery?: boolean;
};

/** A step without a program: a pause, or `Processes.end` for the resource. */
export type Wait = { readonly pauseMs: number } | { readonly endsProcesses: true; readonly graceMs?: number };

export interface StepResult {
  readonly exitCode: number;
  readonly output: string;
}

/** `outcome` continues a sentence that begins with the agent's and the action's name. */
export type Outcome = Pick<ActionResult, 'code' | 'remains' | 'isUnproven' | 'pid' | 'cannotRun'> & {
  readonly outcome: string;
};

/** The programs of one action, in turn. The runner ends the action itself if one cannot start, is killed or times out. */
export type Steps<T = Outcome> = Generator<Step | Wait, T, StepResult>;

/** The time that the kernel and systemd get to release a resource after its stop. */
export const SETTLE_MS = 5000;
const FIRST_PAUSE_MS = 20;
const MAX_PAUSE_MS = 500;

/** Repeats steps until their result is final, or the pauses add up to `limitMs`. */
export function* repeated<T>(steps: () => Steps<T>, isFinal: (result: T) => boolean, limitMs: number): Steps<T> {
  for (let waitedMs = 0; ;) {
    const result = yield* steps();
    if (isFinal(result) || waitedMs >= limitMs) return result;
    const pauseMs = Math.min(waitedMs + FIRST_PAUSE_MS, MAX_PAUSE_MS, limitMs - waitedMs);
    waitedMs += pauseMs;
    yield { pauseMs };
  }
}

/** ocf-shellfuncs puts this before the reason for a failure. */
export const EXIT_REASON_PREFIX = 'ocf-exit-reason:';

const MAX_REASON_LENGTH = 300;
const TIMESTAMP = /^(\w{3} +\d+ [\d:]{8}|\d{4}\/\d\d\/\d\d_[\d:]{8}) */;

/** A colon and the line that best explains a failure; empty if there is no output. */
export function reasonIn(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const line =
    lines.findLast((one) => one.startsWith(EXIT_REASON_PREFIX))?.slice(EXIT_REASON_PREFIX.length) ??
    lines.findLast((one) => /error|fail/i.test(one)) ??
    lines.at(-1);
  return line === undefined ? '' : `: ${line.replace(TIMESTAMP, '').trim().slice(0, MAX_REASON_LENGTH)}`;
}
