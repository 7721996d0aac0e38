import { Fifo } from '../../base/fifo.js';
import type { CausalOrder, CopySource } from './causal-order.js';
import { MissingEntries, type ReadRoom } from './missing-entries.js';
import { isBeyond, isLaterFrame, type LogPosition, type Stamp } from './stamp.js';
import type { Passage, WaitCause, WaitStart } from './waits.js';

/** A durable service, as the causal order sees it. */
export interface LogOwner {
  readonly name: string;
  /** The ring functions of the log's own protocol never wait, because a held message may depend on them. */
  readonly functions: ReadonlySet<number>;
  /** The function of that protocol that carries an entry. */
  readonly entryFunction: number;
  /** `current`: the copy lacks at most the latest changes. `returning`: the copy catches up after a start or an outage. */
  standing(): 'current' | 'returning' | 'unavailable';
  /**
   * `incomplete`: the copy from the disk is lost or damaged, or may lack changes that the node had applied before its start. Missing in
   * a plugin that brings the SDK of 0.7.0, whose copy counts as complete.
   */
  storedCopy?(): 'loading' | 'incomplete' | 'complete';
  /** The last entry that the service could apply without a further message. */
  committed(): number;
  /** Whether the leader of the current epoch has sent this entry, and it has yet to arrive. */
  isInTransit(position: LogPosition): boolean;
  /** Another node has applied this entry. */
  commit(position: LogPosition): void;
  /** Goes on with the entry that `mayApply` has refused. */
  resume(): void;
}

/** A frame of one of `CausalOrder.rings`. */
interface RingFrame {
  readonly ring: number;
  readonly frame: number;
}

/** The entries from `index` on follow a stamp. */
interface Dependency extends RingFrame, Stamp {
  readonly index: number;
  /**
   * The wait for the stamp's other logs. Its limit runs from the first attempt to apply the entry. `waived`: a message that follows the
   * entry can wait no longer, so the readers of those logs wait in the entry's place.
   */
  wait: 'not begun' | WaitStart | 'waived';
}

/**
 * Whether messages and other logs wait for this log. Where they do not, they overtake it, and its readers wait instead.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | unidentified | `identify`: the service serves, or has applied a state that is in use | awaited |
 * | awaited | `waitOrOvertake`: a wait reaches its limit | lagging |
 * | lagging | `endLag`: the log has applied all overtaken entries, or has begun another history | awaited |
 * | any | `close` | closed |
 */
type Phase =
  /** The key is unknown or may still change, so any position that no other log claims may be this log's. */
  | 'unidentified'
  /** The log recognizes its positions. While its service is `current`, whatever follows one of them waits for it. */
  | 'awaited'
  /** A wait has reached its limit. Each further wait would probably do the same, and one slow service must not stop the others. */
  | 'lagging'
  /** The service has ended. Its engine may still call, but the log takes no further part in the order. */
  | 'closed';

/**
 * Whether this log waits for messages or other logs. That is independent of its `Phase`.
 *
 * | from | event | to |
 * | --- | --- | --- |
 * | flowing | `mayApply`: this node has not reached the stamp of the next entry | blocked |
 * | blocked | `resumeEntries` or `mayApply`: the node has reached that stamp, or the wait is over | flowing |
 */
type Flow =
  /** The service applies entries as they are committed. */
  | 'flowing'
  /** The service has stopped before an entry, and goes on only when this log calls its `resume`. */
  | 'blocked';

/**
 * The part of one durable service in its node's causal order. A plugin may bring its own copy of the SDK, so the members that
 * core/replication calls keep their names from release to release.
 */
export class CausalLog {
  /** Differs between services and between histories, whose positions cannot be compared. */
  key: number | undefined;
  private phase: Phase = 'unidentified';
  private flow: Flow = 'flowing';
  /** The last entry that clients may have seen, and the last that has had all its effects. */
  private visible: LogPosition | undefined;
  private completed: LogPosition | undefined;
  private readonly dependencies = new Fifo<Dependency>();
  private lastFollowed: Stamp | undefined;
  /** The service's own messages that it is still passing to its clients. */
  private unfinished = new Set<RingFrame>();
  private readonly missing: MissingEntries;
  /** The overtaken positions that belong to none of this node's logs. One may be this log's, once it knows its history. */
  private readonly unclaimed = new Map<number, LogPosition>();
  private cached: Stamp | undefined;
  private cachedChanges = 0;

  /**
   * @param run calls the service under its error isolation
   * @param isDeferring whether messages wait in the service's inbox
   * @param runsPluginHandlers an entry may have any effect on this node, so it is not enough that reads wait for it
   */
  constructor(
    readonly order: CausalOrder,
    private readonly service: number,
    readonly owner: LogOwner,
    private readonly run: (callback: () => void) => void,
    private readonly isDeferring: () => boolean,
    readonly runsPluginHandlers: boolean,
  ) {
    const isOutOfReach = (): boolean => owner.standing() === 'unavailable' && owner.storedCopy?.() !== 'loading';
    this.missing = new MissingEntries(order.waits, isOutOfReach);
    order.unidentified.add(this);
  }

  /** The stamp of this node, without this log. It stays the same object while it is unchanged. */
  get stamp(): Stamp {
    const { frame, seen, changes } = this.order;
    if (this.cached?.frame === frame && this.cachedChanges === changes) return this.cached;
    this.cachedChanges = changes;
    return (this.cached = { frame, logs: new Map([...seen].filter(([key]) => key !== this.key)) });
  }

  /** Set while a local read could miss a change that this node's clients have reason to expect. */
  get readRoom(): ReadRoom | undefined {
    return this.missing.room;
  }

  /** See `MissingEntries.isStarting`. */
  get isStarting(): boolean {
    return this.missing.isStarting;
  }

  get isOvertaken(): boolean {
    return this.missing.overtaken !== undefined || this.missing.isUndecided;
  }

  /** The last entry that this node's clients have reason to expect. */
  get expectedIndex(): number {
    return Math.max(this.missing.overtaken?.index ?? 0, this.visible?.index ?? 0);
  }

  availabilityChanged(): void {
    const standing = this.owner.standing();
    if (standing === 'unavailable') this.missing.dropAdopted();
    if (standing === 'current') this.identify();
    if (!this.isStarting || standing === 'returning') return;
    // A stale read must work without quorum. A complete copy on the disk has all that this node showed before its start.
    if (standing === 'current' || (this.owner.storedCopy?.() ?? 'complete') === 'complete') this.missing.endStart();
  }

  /** Returns a function that has `attempt` repeated until it returns true. */
  retrying(attempt: () => boolean): () => void {
    const guarded = (): boolean => {
      let isDone = true;
      this.run(() => (isDone = attempt()));
      return isDone;
    };
    return () => this.order.waits.add(guarded);
  }

  /** Makes the entry at `index` wait for a stamp, by default all that the ring has delivered. */
  follow(index: number, stamp?: Stamp, ring = this.order.rings): void {
    const { order, lastFollowed } = this;
    const frame = stamp?.frame ?? order.frame;
    const logs = stamp?.logs ?? order.ordered;
    if (lastFollowed?.frame === frame && lastFollowed.logs === logs) return;
    const dependency: Dependency = { index, ring, frame, logs, wait: 'not begun' };
    this.lastFollowed = dependency;
    this.dependencies.push(dependency);
  }

  /** An epoch has adopted the log up to `last`. Entries that come by a catch-up have no stamps, so reads wait for all of them. */
  adopted(last: LogPosition): void {
    const kept = this.dependencies.toArray().filter(({ index }) => index <= last.index);
    this.dependencies.clear();
    for (const dependency of kept) this.dependencies.push(dependency);
    this.lastFollowed = undefined;
    if (this.visible !== undefined && this.owner.standing() === 'current' && isBeyond(last, this.completed))
      this.missing.adopt(last);
  }

  /** Drops the stamps that this node has reached. If one before the entry remains, blocks the log, and calls `resume` later. */
  mayApply(index: number): boolean {
    const { dependencies } = this;
    while ((dependencies.at(0)?.index ?? Infinity) <= index) {
      if (!this.tryToPass(dependencies.at(0)!)) {
        this.flow = 'blocked';
        this.order.waits.add(this.resumeEntries);
        return false;
      }
      dependencies.shift();
    }
    this.flow = 'flowing';
    return true;
  }

  /** Adds an entry to this node's stamp before its handler runs, because the handler may answer clients or multicast. */
  applying(position: LogPosition): void {
    if (this.visible !== undefined) this.complete(this.visible);
    this.show(position);
  }

  /**
   * Advances the log to `position`, which the state has once `install` has run. Nobody depends on a log that is not used, so such a
   * log stays out of the stamp.
   */
  applied(history: number, position: LogPosition, isUsed: boolean, install?: () => void): void {
    this.setKey(this.service ^ history);
    if (isUsed) this.show(position);
    else this.visible = undefined;
    install?.();
    this.complete(position);
    if (isUsed) this.identify();
  }

  /** Records an overtaken position with an unknown key. The key may turn out to be this log's, so reads wait for `identify`. */
  recordUnclaimed(key: number, position: LogPosition): void {
    if (isBeyond(position, this.unclaimed.get(key))) this.unclaimed.set(key, position);
    this.missing.awaitDecision();
  }

  /** The current message reaches the clients in later turns. Entries that follow it wait until the result is called. */
  beginMessage(): () => void {
    const { order } = this;
    const message = { ring: order.rings, frame: order.position.highDelivered };
    // A new Set has its table in the new space: see `IndexedSet`.
    if (this.unfinished.size === 0) this.unfinished = new Set();
    this.unfinished.add(message);
    return () => {
      this.unfinished.delete(message);
      order.waits.wake();
    };
  }

  /** Decides about a message or an entry that follows `position`. Without a start it cannot wait, so local reads wait in its place. */
  waitOrOvertake(position: LogPosition, start: WaitStart | undefined): Passage {
    if (!isBeyond(position, this.completed)) return 'proceed';
    if (start !== undefined && this.phase === 'awaited' && this.owner.standing() === 'current') {
      if (!this.order.waits.isOver(start, this.causeOfWait(position))) return 'wait';
      this.phase = 'lagging';
    }
    this.missing.overtake(position);
    return 'proceed';
  }

  commit(position: LogPosition): void {
    if (isBeyond(position, this.completed)) this.run(() => this.owner.commit(position));
  }

  /** A message that follows this position can wait no longer, so the entries up to it stop waiting for logs that are behind. */
  applyNow({ index }: LogPosition): void {
    for (
      let next;
      this.runsPluginHandlers && this.flow === 'blocked' && (next = this.dependencies.at(0)) !== undefined;
    ) {
      if (next.index > index) return;
      if (next.wait !== 'waived') {
        next.wait = 'waived';
        this.order.commit(next.logs);
        this.order.waitOrApply(next.logs, undefined);
      }
      this.resumeEntries();
      if (this.dependencies.at(0) === next) return;
    }
  }

  setCopies(source: CopySource | undefined): void {
    if (source === undefined || this.phase === 'closed') this.order.copies.delete(this);
    else this.order.copies.set(this, source);
  }

  /** Call it when this log's position has changed. The log's own stamp omits that position, and therefore stays valid. */
  keepCachedStamp(): void {
    this.cachedChanges++;
  }

  /** A new ring has carried no positions, so this node's next message has to announce the log's again. */
  showOnNewRing(): void {
    if (this.visible !== undefined) this.show(this.visible);
  }

  close(): void {
    this.phase = 'closed';
    this.order.unidentified.delete(this);
    this.setKey(undefined);
    this.missing.close();
    this.setCopies(undefined);
    this.dependencies.clear();
  }

  private causeOfWait(position: LogPosition): WaitCause {
    if (this.isDeferring()) return 'busy';
    if (this.owner.isInTransit(position)) return 'in transit';
    return this.flow === 'flowing' && this.owner.committed() >= position.index ? 'busy' : 'missing';
  }

  /** The key is final now, so it tells whether one of the unclaimed positions is this log's. */
  private identify(): void {
    if (this.phase !== 'unidentified') return;
    this.phase = 'awaited';
    this.order.unidentified.delete(this);
    const position = this.key === undefined ? undefined : this.unclaimed.get(this.key);
    this.unclaimed.clear();
    if (position !== undefined && isBeyond(position, this.completed)) this.missing.overtake(position);
    this.missing.decide();
  }

  private endLag(): void {
    if (this.phase === 'lagging') this.phase = 'awaited';
  }

  private setKey(key: number | undefined): void {
    if (key === this.key) return;
    const { logs } = this.order;
    if (this.key !== undefined) logs.delete(this.key);
    if (key !== undefined && this.phase !== 'closed') logs.set(key, this);
    this.key = key;
    this.cached = undefined;
    // The listeners of a service that has ended must not run.
    this.missing.clear(this.phase !== 'closed');
    this.endLag();
  }

  private show(position: LogPosition): void {
    this.visible = position;
    if (this.key !== undefined) this.order.see(this.key, position);
  }

  private complete(position: LogPosition): void {
    if (isBeyond(position, this.completed)) this.order.waits.wake();
    this.completed = position;
    this.missing.advanceTo(position);
    if (!this.isOvertaken) this.endLag();
  }

  /** Returns whether the entries behind this stamp may be applied. The first attempt begins the wait, and the last may overtake a log. */
  private tryToPass(dependency: Dependency): boolean {
    const { order } = this;
    const { ring, frame, logs } = dependency;
    const { oldestFrame } = order.held;
    if (oldestFrame !== undefined && ring === order.rings && !isLaterFrame(oldestFrame, frame)) return false;
    if (dependency.wait === 'waived') return this.hasFinished(dependency);
    if (dependency.wait === 'not begun') dependency.wait = order.waits.start;
    return order.waitOrOvertake(logs, dependency.wait, this.key) === 'proceed' && this.hasFinished(dependency);
  }

  /** This wait has no limit, because only the service itself waits for its own work. */
  private hasFinished({ ring, frame }: RingFrame): boolean {
    const [oldest] = this.unfinished;
    return oldest === undefined || (oldest.ring === ring ? isLaterFrame(oldest.frame, frame) : oldest.ring > ring);
  }

  private readonly resumeEntries = (): boolean => {
    while (this.flow === 'blocked') {
      const next = this.dependencies.at(0);
      if (next !== undefined) this.order.commit(next.logs);
      if (next !== undefined && !this.tryToPass(next)) return false;
      this.flow = 'flowing';
      this.run(() => this.owner.resume());
    }
    return true;
  };
}
