import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import type { Entropy } from '../../base/entropy.js';

/** The source of `randomUUID` while a handler runs. */
let source: (() => string | undefined) | undefined;
let isInstalled = false;

/** Answers `randomUUID` in the runs of one call: from the node's seeded entropy in the first, and with the same ids in the others. */
export class SeededUuids {
  private readonly drawn: string[] = [];

  constructor(private readonly entropy: Entropy) {}

  during<T>(run: () => T): T {
    if (!isInstalled) install();
    let next = 0;
    source = () => (this.drawn[next++] ??= this.draw());
    try {
      return run();
    } finally {
      source = undefined;
    }
  }

  private draw(): string {
    const digit = (place: string): number => (place === 'x' ? this.entropy.below(16) : 8 + this.entropy.below(4));
    return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (place) => digit(place).toString(16));
  }
}

/** Calls `onUse` whenever `work` asks for a UUID, which stays random. */
export function watchingUuids<T>(work: () => T, onUse: () => void): T {
  if (!isInstalled) install();
  const outer = source;
  source = () => void onUse();
  try {
    return work();
  } finally {
    source = outer;
  }
}

/** The wrappers stay, because an update of the named imports is too slow for each run. Outside of handlers they change nothing. */
function install(): void {
  isInstalled = true;
  for (const owner of [crypto, crypto.webcrypto] as { randomUUID(...args: unknown[]): string }[]) {
    const real = owner.randomUUID.bind(owner);
    owner.randomUUID = (...args) => source?.() ?? real(...args);
  }
  syncBuiltinESMExports();
}
