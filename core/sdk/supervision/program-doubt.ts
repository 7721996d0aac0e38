import type { ProgramState } from '../../base/processes.js';

/** @internal The reason why a started program may not be running. Only the status depends on it. */
export interface ProgramDoubt {
  /** False: nothing would notice its end. */
  readonly hasEnded: boolean;
  readonly text: string;
}

/** @internal `isChecked`: the resource has a check that can fail, and so needs no process of its own. */
export function doubtOf({ kind, text }: ProgramState, isChecked: boolean): ProgramDoubt | undefined {
  if (kind === 'missing' || kind === 'dead') return { hasEnded: true, text };
  if (kind === 'running' || isChecked) return undefined;
  if (kind === 'none') return { hasEnded: false, text: 'not monitored, because no process of it is known' };
  return { hasEnded: true, text: `not monitored, because ${text}; restart it unless that was a background job` };
}
