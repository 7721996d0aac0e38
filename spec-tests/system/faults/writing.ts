import { setTimeout } from 'node:timers/promises';
import type { LibraryBindings } from 'chorale/sdk';
import type { Random } from '../../../core/sdk/testing/random.js';
import type { Entry } from './history.js';
import type { Quorum } from './quorum.js';

export interface ProgramArguments {
  /** Of the daemon's socket. */
  readonly path: string;
  readonly node: number;
  /** No other program of the run has it. */
  readonly number: number;
  readonly mapEveryMs: number;
}

/** What a program of the fault runs is, for the parts of it that each use one service. */
export interface User extends ProgramArguments {
  readonly bindings: LibraryBindings;
  readonly random: Random;
  readonly quorum: Quorum;
  /** Nothing new is asked for any more. */
  quiet: boolean;
  /** How many more keys the program may add to the cluster map, which is limited. */
  keysLeft: number;
}

/** Milliseconds of the machine's monotonic clock. */
export function now(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

export function write(entry: Entry): void {
  process.stdout.write(`${JSON.stringify(entry)}\n`);
}

/** At the end of the run: reports that the program is done with a service, and waits for as long as `isConnected` holds. */
export async function restIfQuiet(user: User, service: string, isConnected = (): boolean => true): Promise<void> {
  if (!user.quiet) return;
  write({ is: 'idle', at: now(), service });
  while (isConnected()) await setTimeout(100);
}

const lastServed = new Map<string, number>();
const SERVED_EVERY_MS = 100;

/** The service has answered what was asked at `from`. Not each time is worth a line. */
export function served(service: string, from: number): void {
  const at = now();
  if (at - (lastServed.get(service) ?? 0) < SERVED_EVERY_MS) return;
  lastServed.set(service, at);
  write({ is: 'served', service, from, at });
}
