import type { ClusterError, DurableMap, MapEntry } from '../../../../core/features/coordination/client/index.js';
import type { MapCall, MapWrite, Observed } from './map-history.js';

export const PREFIX = 'history/';
const KEYS = ['a', 'b', 'c'].map((name) => PREFIX + name);

/** Random calls of clients on a few keys, recorded for `checkMapHistory`. */
export class MapWorkload {
  readonly calls: MapCall[] = [];
  private values = 0;

  /** @param below returns a random whole number below its argument */
  constructor(
    private readonly now: () => number,
    private readonly below: (limit: number) => number,
  ) {}

  /** Makes one read, or a read and a write that depends on it. */
  async step(map: DurableMap): Promise<void> {
    const [key, other] = [0, 1 + this.below(KEYS.length - 1)].map(
      (offset) => KEYS[(this.values + offset) % KEYS.length],
    ) as [string, string];
    const choice = this.below(6);
    if (choice === 0) return this.write(map, [], [{ key, value: this.value() }]);
    const seen = await this.read(
      choice < 3 ? async () => [await map.get<string>(key)] : async () => complete(await map.list<string>(PREFIX)),
    );
    if (seen === undefined || choice === 1 || choice === 3) return;
    const changes = [{ key, value: this.value() }];
    await this.write(
      map,
      seen,
      choice === 2 ? changes : [...changes, { key: other, value: choice === 4 ? this.value() : undefined }],
    );
  }

  async get(map: DurableMap): Promise<void> {
    const key = KEYS[this.below(KEYS.length)]!;
    await this.read(async () => [await map.get<string>(key)]);
  }

  /** Reads all keys, as the last call. */
  async finish(map: DurableMap): Promise<boolean> {
    return (await this.read(async () => complete(await map.list<string>(PREFIX)))) !== undefined;
  }

  private value(): string {
    return `value ${++this.values}`;
  }

  private async read(call: () => Promise<Observed[]>): Promise<Observed[] | undefined> {
    const from = this.now();
    try {
      const seen = await call();
      this.calls.push({ from, to: this.now(), seen });
      return seen;
    } catch (error) {
      if ((error as ClusterError).code !== 'UNAVAILABLE') throw error;
      return undefined;
    }
  }

  private async write(
    map: DurableMap,
    conditions: MapWrite['conditions'],
    changes: MapWrite['changes'],
  ): Promise<void> {
    const from = this.now();
    const result = await map
      .transaction([
        ...conditions.map(({ key, revision }) => ({ check: key, ifRevision: revision })),
        ...changes.map(({ key, value }) => (value === undefined ? { delete: key } : { set: key, value })),
      ])
      .then(({ revision }) => revision, resultOf);
    this.calls.push({ from, to: this.now(), conditions, changes, result });
  }
}

function complete(entries: readonly MapEntry<string>[]): Observed[] {
  return KEYS.map((key) => entries.find((entry) => entry.key === key) ?? { key, value: undefined, revision: 0 });
}

function resultOf(error: ClusterError): MapWrite['result'] {
  if (error.code === 'CONFLICT') return 'conflict';
  if (error.code === 'UNAVAILABLE') return 'refused';
  if (error.code === 'OUTCOME_UNKNOWN') return 'unknown';
  throw error;
}
