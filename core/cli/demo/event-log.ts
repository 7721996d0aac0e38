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
  private readonly events: DemoEvent[] = [];

  add(event: DemoEvent): void {
    const { events } = this;
    const known = events.slice(-MERGE_WINDOW).findLast((one) => isSameEvent(one, event));
    if (known)
      events[events.indexOf(known)] = { ...known, nodes: [...known.nodes, ...event.nodes].sort((a, b) => a - b) };
    else if (events.push(event) > MAX_EVENTS) events.shift();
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
