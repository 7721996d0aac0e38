/** A key's value in a history. Every value that is written is unique; undefined is an absent key, which has revision 0. */
export interface Observed {
  readonly key: string;
  readonly value: string | undefined;
  readonly revision: number;
}

interface Timed {
  /** The times of the call and of its result, on one clock. */
  readonly from: number;
  readonly to: number;
}

/** A linearizable read of one key or of several. */
export interface MapRead extends Timed {
  readonly seen: readonly Observed[];
}

/** A transaction. It sets at least one key, by whose value it is recognized. */
export interface MapWrite extends Timed {
  readonly conditions: readonly Omit<Observed, 'value'>[];
  readonly changes: readonly Omit<Observed, 'revision'>[];
  /** The revision if it was acknowledged. */
  readonly result: number | 'conflict' | 'refused' | 'unknown';
}

export type MapCall = MapRead | MapWrite;

/**
 * Checks that the clients' calls are linearizable, and returns one line per violation. `log` is the order in which the cluster claims
 * to have made the changes, as a watch from the beginning reports it. With that order given, each call has a set of places where its
 * result is right. It takes the first one that is not before any call that had ended when it began.
 */
export function checkMapHistory(calls: readonly MapCall[], log: readonly Observed[]): string[] {
  const order = new Order(log);
  const problems = [...order.problems];
  const places = new Map<MapCall, number>();
  const byEnd = [...calls].sort((a, b) => a.to - b.to);
  let ended = 0;
  let earliest = 0;
  for (const call of [...calls].sort((a, b) => a.from - b.from)) {
    while (byEnd[ended]!.to < call.from) earliest = Math.max(earliest, places.get(byEnd[ended++]!) ?? 0);
    const place = 'seen' in call ? order.placeOfRead(call, earliest) : order.placeOfWrite(call, earliest);
    if (typeof place === 'string') problems.push(`${place}: ${JSON.stringify(call)}`);
    else if (place !== undefined) places.set(call, place);
  }
  for (const revision of order.unclaimed) problems.push(`nobody asked for the change of revision ${revision}`);
  return problems;
}

/** The changes by revision. The place of a state is the revision of its last change. */
class Order {
  readonly problems: string[] = [];
  readonly unclaimed = new Set<number>();
  private readonly byKey = new Map<string, Observed[]>();
  private readonly byValue = new Map<string, number>();
  private readonly byRevision = new Map<number, Observed[]>();

  constructor(log: readonly Observed[]) {
    let last = 0;
    for (const change of log) {
      const { key, value, revision } = change;
      if (revision < last) this.problems.push(`revision ${revision} follows ${last}`);
      last = revision;
      if (value !== undefined && this.byValue.has(value)) this.problems.push(`${value} was written twice`);
      if (value !== undefined) this.byValue.set(value, revision);
      append(this.byKey, key, change);
      append(this.byRevision, revision, change);
      this.unclaimed.add(revision);
    }
  }

  placeOfRead({ seen }: MapRead, earliest: number): number | string {
    const isRight = (place: number): boolean =>
      seen.every(({ key, value, revision }) => {
        const there = this.at(key, place);
        return there.value === value && there.revision === revision;
      });
    return this.first(seen, earliest, isRight) ?? 'a read is stale, or saw a state that never was';
  }

  /** Undefined if the call puts no bound on later ones. */
  placeOfWrite({ conditions, changes, result }: MapWrite, earliest: number): number | string | undefined {
    const holds = (place: number): boolean =>
      conditions.every(({ key, revision }) => this.at(key, place).revision === revision);
    const revision = this.byValue.get(changes.find(({ value }) => value !== undefined)!.value!);
    if (revision === undefined) {
      if (typeof result === 'number') return 'an acknowledged write is lost';
      if (result !== 'conflict') return undefined;
      return this.first(conditions, earliest, (place) => !holds(place)) ?? 'a conflict had no cause';
    }
    this.unclaimed.delete(revision);
    if (result !== 'unknown' && result !== revision)
      return `a write with another result was made at revision ${revision}`;
    if (revision <= earliest) return 'a write took effect before it was called';
    if (!holds(revision - 1)) return 'a write ignored its condition';
    const effective = changes.filter(
      ({ key, value }) => value !== undefined || this.at(key, revision - 1).revision > 0,
    );
    const made = this.byRevision.get(revision)!;
    const isWhole = effective.every(({ key, value }) => made.some((one) => one.key === key && one.value === value));
    if (!isWhole || made.length !== effective.length) return 'a transaction was not atomic';
    return result === 'unknown' ? undefined : revision;
  }

  /** The first place from `earliest` that passes a test of these keys. */
  private first(
    keys: readonly { key: string }[],
    earliest: number,
    test: (place: number) => boolean,
  ): number | undefined {
    if (test(earliest)) return earliest;
    const later = keys.flatMap(({ key }) => (this.byKey.get(key) ?? []).filter(({ revision }) => revision > earliest));
    return later
      .map(({ revision }) => revision)
      .sort((a, b) => a - b)
      .find(test);
  }

  private at(key: string, place: number): Observed {
    const last = this.byKey.get(key)?.findLast(({ revision }) => revision <= place);
    return last?.value === undefined ? { key, value: undefined, revision: 0 } : last;
  }
}

function append<K>(lists: Map<K, Observed[]>, key: K, change: Observed): void {
  if (lists.get(key)?.push(change) === undefined) lists.set(key, [change]);
}
