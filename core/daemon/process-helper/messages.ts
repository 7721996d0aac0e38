import type { ProcessCommand, ProcessEvent, WatchedEnd } from '../../base/processes.js';

/** What the daemon tells its helper. An `id` is that of a process or a wish. */
export type HelperRequest =
  | { readonly kind: 'start'; readonly id: number; readonly command: ProcessCommand; readonly mark?: string }
  /** Kills what has a mark that begins so. */
  | { readonly kind: 'end'; readonly id: number; readonly mark: string }
  | { readonly kind: 'watch'; readonly id: number; readonly pid: number; readonly depth: number }
  | { readonly kind: 'forget'; readonly id: number };

/** `closed` comes last: the program has ended, and nothing holds its output open. */
export type ProgramEvent = ProcessEvent | { readonly kind: 'closed' };

/** `denied`: a process may not be killed. `gone` comes last: nothing is left. */
export type EndEvent = { readonly kind: 'denied'; readonly pid: number } | { readonly kind: 'gone' };

/** What the helper tells the daemon. */
export interface HelperAnswer {
  readonly id: number;
  readonly event: ProgramEvent | EndEvent | { readonly kind: 'watched'; readonly end: WatchedEnd };
}
