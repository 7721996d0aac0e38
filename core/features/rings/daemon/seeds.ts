import { lookup } from 'node:dns/promises';
import type { Condition } from '../../../base/conditions.js';
import { messageOf } from '../../../base/errors.js';
import { RINGS } from '../protocol/conditions.js';

const REFRESH_MS = 60_000;
const RETRY_MS = 5000;

/** Resolves the names of `rings.seed` in the background, again and again. While a name server fails, a name keeps its addresses. */
export class Seeds {
  private names: readonly string[] = [];
  private readonly resolved = new Map<string, readonly string[]>();
  private readonly failures = new Map<string, string>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly family: 4 | 6,
    private readonly changed: () => void,
  ) {}

  get addresses(): string[] {
    return this.names.flatMap((name) => this.resolved.get(name) ?? []);
  }

  get problems(): Condition[] {
    return this.names
      .filter((name) => this.failures.has(name))
      .map((name) =>
        RINGS.raise('rings-seed-unresolved', { name, family: this.family, cause: this.failures.get(name)! }),
      );
  }

  /** Stops with an empty list. */
  use(names: readonly string[]): void {
    clearTimeout(this.timer);
    this.names = [...names];
    if (names.length > 0) void this.resolve(this.names);
  }

  /** One name at a time, because lookups share their threads with disk writes. */
  private async resolve(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const before = this.resolved.get(name)?.toSorted().join();
      try {
        const found = await lookup(name, { all: true, family: this.family });
        this.resolved.set(
          name,
          found.map(({ address }) => address),
        );
        this.failures.delete(name);
      } catch (error) {
        this.failures.set(name, messageOf(error));
      }
      if (names !== this.names) return;
      // A change makes discovery probe all seeds.
      if (this.resolved.get(name)?.toSorted().join() !== before) this.changed();
    }
    this.timer = setTimeout(() => void this.resolve(names), this.problems.length > 0 ? RETRY_MS : REFRESH_MS).unref();
  }
}
