import { appendFileSync, readFileSync } from 'node:fs';

export const DURABLE_STORES = ['map', 'queue', 'service'] as const;
export const MEMORY_STORES = ['ckpt', 'msg'] as const;
export type StoreName = (typeof DURABLE_STORES | typeof MEMORY_STORES)[number];

interface Details {
  /** A client begins to add an entry to a store, and gets the acknowledgement. */
  write: { store: StoreName };
  written: { store: StoreName };
  /** The number of entries that each host has added, beginning with host 1. */
  read: { store: StoreName; since: number; counts: number[] };
  locked: { token: number };
  unlocked: { token: number };
  /** A timer or TTL has been started by a call that began at `since`. */
  armed: { key: string; since: number; delayMs: number };
  /** A client sees the effect. A timer's handler has run earlier, by the time of a write. */
  expired: { key: string; ranAt?: number };
  component: { name: string; pid: number; state: 'started' | 'active' | 'released' | 'stopped' };
  fenced: { victim: number };
  /** A program has met something that must not happen. */
  error: { text: string };
  /** From here on the operator's events: the host's daemon is about to end, has started again, or has lost power. */
  leaving: unknown;
  back: unknown;
  failed: unknown;
  outage: unknown;
  restored: unknown;
  /** No daemon runs, so the state in memory is gone. */
  allOff: unknown;
}

export type Kind = keyof Details;
export type Event<K extends Kind = Kind> = { [One in K]: { kind: One; at: number; host: number } & Details[One] }[K];

/** One file of JSON lines, to which the operator and the programs of all hosts append. The hosts share a clock. */
export class History {
  constructor(readonly file: string) {}

  add<K extends Kind>(kind: K, host: number, details?: Details[K] & object): void {
    appendFileSync(this.file, `${JSON.stringify({ kind, at: Date.now(), host, ...details })}\n`);
  }

  read(): Event[] {
    const lines = readFileSync(this.file, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Event).sort((a, b) => a.at - b.at);
  }
}

export function only<K extends Kind>(events: readonly Event[], ...kinds: K[]): Event<K>[] {
  return events.filter(({ kind }) => kinds.includes(kind as K)) as Event<K>[];
}

/** In the format of the daemons' logs. */
export const timeText = (at: number): string => new Date(at).toISOString().slice(11, -1);
