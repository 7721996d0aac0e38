import type {
  BackgroundProgram,
  ProcessCommand,
  ProcessEnd,
  ProcessEvent,
  ProgramState,
  WatchedEnd,
} from '../../base/processes.js';

/** A message from the daemon to its helper. Events for a request carry its `id`. */
export type HelperRequest =
  | {
      readonly kind: 'start';
      readonly id: number;
      readonly command: ProcessCommand;
      readonly mark?: string;
      readonly guarded?: string;
    }
  /** Kills the programs whose mark has this prefix. */
  | { readonly kind: 'end'; readonly id: number; readonly mark: string; readonly graceMs?: number | undefined }
  | { readonly kind: 'watch'; readonly id: number; readonly pid: number; readonly depth: number }
  | { readonly kind: 'follow'; readonly id: number; readonly mark: string; readonly program: BackgroundProgram }
  | { readonly kind: 'exempt'; readonly id: number; readonly marks: readonly string[]; readonly limitMs: number }
  /** For the programs whose mark has this prefix. */
  | { readonly kind: 'deadline'; readonly id: number; readonly mark: string; readonly atNs: bigint }
  | { readonly kind: 'forget'; readonly id: number };

/** `closed` comes last: the program has ended, and nothing holds its output open. */
export type ProgramEvent = ProcessEvent | { readonly kind: 'closed' };

/** `denied`: a process may not be killed. `gone` comes last: nothing is left. */
export type EndEvent = { readonly kind: 'denied'; readonly pid: number } | { readonly kind: 'gone' };

/** A message from the helper to the daemon. */
export interface HelperAnswer {
  readonly id: number;
  readonly event:
    | ProgramEvent
    | EndEvent
    | { readonly kind: 'watched'; readonly end: WatchedEnd }
    | { readonly kind: 'followed'; readonly state: ProgramState }
    | { readonly kind: 'expired' };
}

/** Reports the end of a program that has no subreaper to do so. */
export function abort(listener: (event: ProgramEvent) => void, how: ProcessEnd): void {
  listener({ kind: 'ended', ...how });
  listener({ kind: 'closed' });
}
