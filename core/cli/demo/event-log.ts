/** An event and the nodes that logged it; none for an action of the user. */
export interface DemoEvent {
  /** Since the start of the demo. */
  readonly atMs: number;
  readonly nodes: readonly number[];
  readonly text: string;
}

/** Equal events of different nodes within this time are merged. */
const SAME_CHANGE_MS = 3000;
/** Number of recent events searched for a match. */
const MERGE_WINDOW = 8;
const MAX_EVENTS = 200;

/** The most recent events, with equal events of several nodes merged. */
export class EventLog {
  private events: DemoEvent[] = [];

  add(event: DemoEvent): void {
    for (let i = this.events.length - 1; i >= Math.max(0, this.events.length - MERGE_WINDOW); i--) {
      const known = this.events[i]!;
      if (!isSameEvent(known, event)) continue;
      this.events[i] = { ...known, nodes: [...known.nodes, ...event.nodes].sort((a, b) => a - b) };
      return;
    }
    this.events.push(event);
    if (this.events.length > MAX_EVENTS) this.events = this.events.slice(-MAX_EVENTS);
  }

  /** The last `count`, oldest first. */
  last(count: number): readonly DemoEvent[] {
    return count <= 0 ? [] : this.events.slice(-count);
  }
}

function isSameEvent(known: DemoEvent, event: DemoEvent): boolean {
  return (
    known.text === event.text &&
    event.nodes.length > 0 &&
    event.atMs - known.atMs < SAME_CHANGE_MS &&
    event.nodes.every((node) => !known.nodes.includes(node))
  );
}
