/** A gateway, and the gateways that reply to it. */
export interface Reach {
  readonly nodeId: number;
  readonly reached: readonly number[];
}

/** Two rings whose gateways do not all reach each other. */
export interface BrokenLine {
  readonly rings: readonly [string, string];
  /** Node ids, in the order of `rings`. */
  readonly pairs: readonly (readonly [number, number])[];
}

/** The gateways notice a failed or a new one at different times, and a node that is no gateway hears them only every 5 s. */
const CONFIRM_MS = 7000;
/** Gateways tell each other of a change within a second, so they can act sooner. */
const SUSPECT_MS = 2500;

/** Finds the pairs of gateways that do not reach each other, although a third one reaches both. */
export class BrokenLines {
  /** The pairs of the last update that are probably broken. */
  suspected: BrokenLine['pairs'] = [];
  private since = new Map<string, number>();

  /** @param ringOf the ring of any node */
  update(gateways: readonly Reach[], ringOf: (nodeId: number) => string, now: number): BrokenLine[] {
    // The search is cubic, and nearly always each gateway reaches all others.
    const known = new Set(gateways.map(({ nodeId }) => nodeId));
    const reachesAll = ({ nodeId, reached }: Reach): boolean =>
      reached.length === known.size - 1 && reached.every((other) => other !== nodeId && known.has(other));
    return this.search(gateways.every(reachesAll) ? [] : gateways, ringOf, now);
  }

  private search(gateways: readonly Reach[], ringOf: (nodeId: number) => string, now: number): BrokenLine[] {
    const reachedBy = new Map(gateways.map(({ nodeId, reached }) => [nodeId, new Set(reached)]));
    const all = [...new Set(gateways.flatMap(({ reached }) => reached))];
    const pairs = [...reachedBy].flatMap(([one, reached]) =>
      all
        .filter((other) => other !== one && !reached.has(other) && reachedBy.get(other)?.has(one) !== true)
        .filter((other) => [...reachedBy.values()].some((third) => third.has(one) && third.has(other)))
        .filter((other) => one < other || !reachedBy.has(other))
        .map((other) => [one, other].sort((a, b) => ringOf(a).localeCompare(ringOf(b)) || a - b) as [number, number]),
    );
    this.since = new Map(pairs.map((pair) => [`${pair}`, this.since.get(`${pair}`) ?? now]));
    this.suspected = pairs.filter((pair) => now - this.since.get(`${pair}`)! >= SUSPECT_MS);
    const lines = new Map<string, BrokenLine>();
    for (const pair of pairs.sort((a, b) => a[0] - b[0] || a[1] - b[1])) {
      if (now - this.since.get(`${pair}`)! < CONFIRM_MS) continue;
      const rings = [ringOf(pair[0]), ringOf(pair[1])] as const;
      lines.set(`${rings}`, { rings, pairs: [...(lines.get(`${rings}`)?.pairs ?? []), pair] });
    }
    return [...lines.values()];
  }
}
