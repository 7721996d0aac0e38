import type { MapRead, MapWrite } from '../../../features/coordination/map-history.js';
import type { ClientProcess } from '../../../../system/faults/client-process.js';

export const KEYS = ['a', 'b', 'c', 'd'].map((name) => `register/${name}`);
export const QUEUE = 'jobs';

export interface WorkloadOptions {
  /** The file of another release's client library. */
  readonly library?: string;
  /** The program holds the lock until it loses it. */
  readonly keepsLock?: boolean;
}

/** A line of a program's output. `at` is the machine's monotonic clock. */
export type Event = { readonly at: number } & (
  | { readonly is: 'read'; readonly call: Omit<MapRead, 'to'> }
  /** A write without its `written` has an unknown outcome. */
  | { readonly is: 'write'; readonly id: string; readonly call: Pick<MapWrite, 'conditions' | 'changes'> }
  | { readonly is: 'written'; readonly id: string; readonly result: MapWrite['result'] }
  | { readonly is: 'watched'; readonly key: string; readonly revision: number; readonly isFirst: boolean }
  | { readonly is: 'held'; readonly token: number; readonly asked: number }
  /** The signal has aborted, or the program is about to release the lock. */
  | { readonly is: 'free'; readonly token: number }
  | { readonly is: 'added' | 'worked'; readonly job: string }
  /** An error that the manual does not list for an outage. */
  | { readonly is: 'odd'; readonly what: string }
);

export interface EventLog {
  readonly node: number;
  readonly program: string;
  readonly events: readonly Event[];
  readonly killed: number | undefined;
}

export function logsOf(clients: readonly ClientProcess[]): EventLog[] {
  return clients.map(({ log: { node, program, entries, killed } }) => ({
    node,
    program,
    killed,
    events: entries as unknown as Event[],
  }));
}
