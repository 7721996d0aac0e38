import type { NodeRecord } from './state.js';

/** A node's record of another. `member` includes victims: the node may have work. */
export type ListEntry = Omit<NodeRecord, 'case'>;

/** A node's report on each ring. It proves that the sender has listed all nodes of that ring. */
export interface Report {
  readonly quorate: boolean;
  /**
   * - `complete`: no node can have become a member without the sender's knowledge.
   * - `checking`, `unverified`: that depends on its fabric port, whose status it awaits or cannot get.
   * - `none`: the sender is no member.
   */
  readonly list: 'complete' | 'checking' | 'unverified' | 'none';
  readonly isMember: boolean;
  /** It was fenced, and its fabric port is still closed. */
  readonly isFenced: boolean;
  /** It is recorded as fenced, but has work that may not be cut off: a merge can bring back a record from before its last entry. */
  readonly hasUnfencedWork: boolean;
  /** Of a complete list: the absent nodes. One without an entry has never been a member. */
  readonly entries: readonly (readonly [nodeId: number, ListEntry])[];
}

const UNSEEN: ListEntry = { state: 'outside', run: 0 };

/** The latest report of each node of a ring. */
export class Reports {
  private readonly byNode = new Map<number, Report>();

  /** `nodes`: those that run the service. */
  constructor(private readonly nodes: ReadonlyMap<number, unknown>) {}

  of(nodeId: number): Report | undefined {
    return this.nodes.has(nodeId) ? this.byNode.get(nodeId) : undefined;
  }

  set(nodeId: number, report: Report): void {
    this.byNode.set(nodeId, report);
  }

  get hasQuorum(): boolean {
    return this.all.some(({ quorate }) => quorate);
  }

  /** Before that, a node might be fenced although a member has seen it stop. */
  get allowFencing(): boolean {
    const { all } = this;
    return this.hasQuorum && all.length === this.nodes.size && all.every(({ list }) => list !== 'checking');
  }

  /** The managers may have written their work off. */
  get haveUnfencedWork(): boolean {
    return this.all.some(({ hasUnfencedWork }) => hasUnfencedWork);
  }

  get hasList(): boolean {
    return this.all.some(({ list }) => list === 'complete');
  }

  /** The intersection of the complete lists, with an entry for each of their nodes and of `others`. */
  intersection(others: readonly number[]): Map<number, ListEntry> {
    const lists = this.all.filter(({ list }) => list === 'complete').map(({ entries }) => new Map(entries));
    const nodeIds = [...new Set(lists.flatMap((list) => [...others, ...list.keys()]))];
    return new Map(nodeIds.map((nodeId) => [nodeId, latestOf(lists.map((list) => list.get(nodeId) ?? UNSEEN))]));
  }

  /** If all quorate nodes await their ports, startup fencing would hit stopped nodes and allow no work. */
  get allowStartup(): boolean {
    return this.all.some(({ quorate, list }) => quorate && list === 'none');
  }

  private get all(): Report[] {
    return [...this.nodes.keys()].flatMap((nodeId) => this.byNode.get(nodeId) ?? []);
  }
}

/** Whether `down` proves that a listed node has no work. With `isFromMixedRing`, the node may have entered again since. */
export function outdates(down: ListEntry, listed: ListEntry): boolean {
  if (listed.run === 0 || listed.run === down.run) return true;
  return down.run === 0 ? !down.isFromMixedRing && !listed.isFromMixedRing : !down.isFromMixedRing;
}

function latestOf(entries: readonly ListEntry[]): ListEntry {
  const down = entries.filter(({ state }) => state !== 'member');
  const listed = entries.filter((one) => one.state === 'member' && !down.some((other) => outdates(other, one)));
  if (listed.length === 0) return down.find(({ state, hasStopped }) => state === 'fenced' || hasStopped) ?? down[0]!;
  const times = listed.map(({ watchdogMs = 0 }) => watchdogMs);
  return { ...listed[0]!, watchdogMs: times.includes(0) ? 0 : Math.max(...times) };
}
