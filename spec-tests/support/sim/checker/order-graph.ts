import type { Analysis } from './epochs.js';
import { messageName, processName, type History, type HistoryEvent } from './history.js';

/** A vertex of the graph. Events of one place have the same logical time. */
type Place = number;

/** The key of a place: 2n for the sending of message n, 2n + 1 for its deliveries, or a string for other events. */
type Key = number | string;

interface Edge {
  readonly to: Place;
  /** The process of both events; -1 for the edge from the sending of a message to its deliveries. */
  readonly process: number;
  /** The time of the second event. */
  readonly at: number;
}

/**
 * The happened-before graph of a history, with an edge from each event of a process to its next and from each sending to its
 * deliveries. It has no cycle if a logical time exists.
 */
export class OrderGraph {
  private readonly places = new Map<Key, Place>();
  private readonly keys: Key[] = [];
  private readonly edges: Edge[][] = [];

  constructor(
    private readonly history: History,
    private readonly analysis: Analysis,
  ) {
    const before = new Map<number, Place>();
    const epoch = new Array<number>(history.processes.length).fill(0);
    const delivered = new Set<number>();
    for (const event of history.events) {
      const key = this.keyOf(event, epoch);
      if (event.kind === 'regular') epoch[event.process]!++;
      if (key === undefined) continue;
      // A message delivered twice is reported as that, not as a cycle.
      if (event.kind === 'deliver') {
        const once = event.process * history.messages.length + event.message;
        if (delivered.has(once)) continue;
        delivered.add(once);
      }
      const place = this.placeOf(key);
      const last = before.get(event.process);
      if (last !== undefined && last !== place)
        this.edges[last]!.push({ to: place, process: event.process, at: event.at });
      before.set(event.process, place);
      if (event.kind === 'queue') {
        const deliveries = this.placeOf(2 * event.message + 1);
        this.edges[place]!.push({ to: deliveries, process: -1, at: event.at });
      }
    }
  }

  /** A description of a shortest cycle through one of the unordered places. */
  findCycle(): { text: string; at: number } | undefined {
    const stuck = this.withoutOrder();
    if (stuck.size === 0) return undefined;
    let best: Edge[] | undefined;
    let tries = 0;
    for (const start of stuck) {
      if (tries++ > 200) break;
      const cycle = this.cycleThrough(start, stuck);
      if (cycle !== undefined && (best === undefined || cycle.length < best.length)) best = cycle;
    }
    if (best === undefined) return undefined;
    const from = best[best.length - 1]!.to;
    let text = this.name(from);
    for (const edge of best) {
      const who = edge.process < 0 ? 'was sent before' : `at node ${this.processName(edge.process)} came before`;
      text += `, which ${who} ${this.name(edge.to)}`;
    }
    return { text, at: Math.max(...best.map((edge) => edge.at)) };
  }

  /** The places that a topological sort leaves over. */
  private withoutOrder(): Set<Place> {
    const incoming = new Int32Array(this.keys.length);
    for (const edges of this.edges) for (const { to } of edges) incoming[to]!++;
    const free: Place[] = [];
    incoming.forEach((count, place) => {
      if (count === 0) free.push(place);
    });
    const stuck = new Set(this.keys.keys());
    for (let place = free.pop(); place !== undefined; place = free.pop()) {
      stuck.delete(place);
      for (const { to } of this.edges[place]!) if (--incoming[to]! === 0) free.push(to);
    }
    return stuck;
  }

  private cycleThrough(start: Place, within: ReadonlySet<Place>): Edge[] | undefined {
    const cameBy = new Map<Place, { edge: Edge; from: Place }>();
    const queue: Place[] = [start];
    for (let at = 0; at < queue.length; at++) {
      const place = queue[at]!;
      for (const edge of this.edges[place]!) {
        if (!within.has(edge.to) || cameBy.has(edge.to)) continue;
        cameBy.set(edge.to, { edge, from: place });
        if (edge.to !== start) queue.push(edge.to);
        else return this.pathTo(start, cameBy);
      }
    }
    return undefined;
  }

  private pathTo(start: Place, cameBy: ReadonlyMap<Place, { edge: Edge; from: Place }>): Edge[] {
    const path: Edge[] = [];
    let place = start;
    do {
      const step = cameBy.get(place)!;
      path.unshift(step.edge);
      place = step.from;
    } while (place !== start);
    return path;
  }

  private keyOf(event: HistoryEvent, epoch: readonly number[]): Key | undefined {
    switch (event.kind) {
      case 'deliver':
        return event.message < 0 ? undefined : 2 * event.message + 1;
      case 'queue':
        return 2 * event.message;
      case 'regular':
        return `ring ${event.ring}`;
      case 'transitional': {
        const from = this.analysis.epochs[event.process]![epoch[event.process]!]?.install?.ring;
        // A process that comes from no ring has this configuration to itself.
        return `change from ${from ?? `nothing at ${event.process}`} to ${event.ring}`;
      }
      case 'mark':
        return `mark ${event.key}`;
      default:
        return undefined;
    }
  }

  private placeOf(key: Key): Place {
    let place = this.places.get(key);
    if (place === undefined) {
      this.places.set(key, (place = this.keys.length));
      this.keys.push(key);
      this.edges.push([]);
    }
    return place;
  }

  private name(place: Place): string {
    const key = this.keys[place]!;
    if (typeof key === 'string') return key;
    const message = messageName(this.history, key >> 1);
    return key % 2 === 0 ? `the sending of ${message}` : message;
  }

  private processName(index: number): string {
    return processName(this.history.processes[index]!);
  }
}
