import type { Steps } from '../../base/turns.js';
import type { Chunk, ClientHandle, Hello, RejoinMessage } from '../messages.proto.js';
import { nodeOfOwner, type OwnerId } from '../owner.js';
import { includes } from './version-vector.js';

const HANDLES_PER_MESSAGE = 200;

/** @internal Lets the clients of a node that joins again keep their handles, although the node discards its state. */
export interface RejoinRules<S> {
  /** By id: the operations that change at most the handles, always or for some requests. */
  readonly harmless: ReadonlyMap<number, true | ((state: S, request: Uint8Array) => boolean)>;
  /** The further operations that a stale client may use, because they overwrite nothing: see `StaleClients`. */
  readonly reads?: RejoinRules<S>['harmless'];
  /** An object has at most one handle. */
  readonly areExclusive?: boolean;
  /** Everything that clients have in the state. An empty owner marks a record that belongs to none. */
  handles(state: S): Iterable<ClientHandle>;
  /** Whether the handle would work in this other state, which may have it already. */
  canRestore(state: S, handle: ClientHandle): boolean;
  /** Precedes `restore`. `isBack` selects the owners of the returning nodes, except those that are now disconnected. */
  prepare?(state: S, isBack: (owner: OwnerId) => boolean): Steps;
  /** Every member calls it, before `ownersGone`. */
  restore(state: S, handle: ClientHandle): void;
  /** Replaces `restore` for all handles of a client that is disconnected. */
  discard?(handle: ClientHandle): void;
}

/** The members of one lineage. */
export interface Side {
  readonly lineage: string;
  readonly sender: number;
  readonly nodes: readonly number[];
  readonly quorate: boolean;
  readonly hellos: readonly Hello[];
}

/** The nodes that have discarded their state, and the handles of their clients. */
export interface Rejoined {
  readonly nodes: readonly number[];
  readonly handles: readonly ClientHandle[];
}

/**
 * Replaces a merge if one side has all changes of the others. Those multicast only their clients' handles. The sender of the complete
 * state then decides: they discard their states and join, or all merge after all, because that saves a client.
 */
export class Rejoin {
  /** Undefined until it is decided. */
  isAccepted: boolean | undefined;
  private readonly handles: ClientHandle[] = [];
  private readonly awaited: Set<number>;

  private constructor(
    readonly kept: Side,
    readonly leftOut: readonly Side[],
  ) {
    this.awaited = new Set(leftOut.map(({ sender }) => sender));
  }

  /** @param sides in merge order. All their hellos have a `history`. */
  static of(sides: readonly Side[]): Rejoin | undefined {
    const [first] = sides;
    if (first === undefined || sides.length === 1) return undefined;
    const othersOf = (side: Side): Side[] => sides.filter((other) => other !== side);
    const isComplete = (side: Side): boolean =>
      othersOf(side).every((other) => hasChangesOf(side, other) && hasLeftOut(side, other));
    // The preferred side never waits for the whole state of a minority: a merge sends only the difference.
    const mayReplaceFirst = (side: Side): boolean => side.quorate && !hasChangesOf(first, side);
    const kept = sides.find((side) => (side === first || mayReplaceFirst(side)) && isComplete(side));
    return kept && new Rejoin(kept, othersOf(kept));
  }

  get result(): Rejoined {
    return { nodes: this.leftOut.flatMap(({ nodes }) => nodes), handles: this.handles };
  }

  receive({ handles, last, accepted }: RejoinMessage, sender: number): void {
    if (sender === this.kept.sender) this.isAccepted ??= accepted;
    if (!this.awaited.has(sender)) return;
    this.handles.push(...handles);
    if (last) this.awaited.delete(sender);
  }

  /** This node's part, as steps of a catch-up. */
  *negotiate<S>(
    nodeId: number,
    state: S,
    rules: RejoinRules<S> | undefined,
    send: (chunk: Partial<Chunk>) => void,
  ): Generator<'more' | 'wait', void> {
    const own = this.leftOut.find(({ sender }) => sender === nodeId);
    if (own !== undefined) {
      const handles: ClientHandle[] = [];
      for (const handle of rules?.handles(state) ?? []) {
        if (handle.owner === '' || own.nodes.includes(nodeOfOwner(handle.owner))) handles.push(handle);
        if (handles.length === HANDLES_PER_MESSAGE) send({ rejoin: { handles: handles.splice(0), last: false } });
        yield 'more';
      }
      send({ rejoin: { handles, last: true } });
    }
    if (nodeId === this.kept.sender) {
      while (this.awaited.size > 0) yield 'wait';
      const losing = new Set<number>();
      for (const handle of this.handles) {
        if (rules?.canRestore(state, handle) !== true) losing.add(nodeOfOwner(handle.owner));
        yield 'more';
      }
      const losesClient = ({ nodes, hellos }: Side): boolean =>
        rules === undefined ? hellos.some(({ history }) => history!.hasOwners) : nodes.some((node) => losing.has(node));
      const accepted = this.leftOut.every((side) => !losesClient(side) || hasServedWithout(this.kept, side));
      send({ rejoin: { handles: [], last: true, accepted } });
    }
    while (this.isAccepted === undefined) yield 'wait';
  }
}

/** The clients that have a handle which does not fit the state. */
export function* lostOwners<S>(rules: RejoinRules<S>, state: S, handles: readonly ClientHandle[]): Steps<Set<OwnerId>> {
  const lost = new Set<OwnerId>();
  // Clients of two sides may have had the same exclusive object.
  const claimed = new Set<string>();
  for (const handle of handles) {
    if (!rules.canRestore(state, handle) || claimed.has(handle.object)) lost.add(handle.owner);
    else if (rules.areExclusive === true) claimed.add(handle.object);
    yield;
  }
  return lost;
}

function hasChangesOf(one: Side, other: Side): boolean {
  const versionsOf = ({ hellos }: Side) => hellos.flatMap(({ history }) => history!.versions);
  return includes(versionsOf(one), versionsOf(other));
}

/** Otherwise the first state may still have handles that the other side's clients have closed. */
function hasLeftOut(one: Side, other: Side): boolean {
  const { participants, ringSeq } = one.hellos[0]!.history!;
  return other.hellos[0]!.history!.ringSeq < ringSeq || !other.nodes.some((node) => participants.includes(node));
}

/** Where quorum is required, a merge must not bring back what the quorate side has deleted or passed on. */
function hasServedWithout(one: Side, other: Side): boolean {
  const servedSeq = ({ hellos }: Side): number => Math.max(...hellos.map(({ history }) => history!.served?.seq ?? 0));
  return other.hellos.every(({ history }) => history!.requiresQuorum) && servedSeq(one) > servedSeq(other);
}
