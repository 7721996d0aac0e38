import { Fifo } from '../../base/fifo.js';
import type { CausalOrder, CopySource } from './causal-order.js';
import { MissingEntries, type ReadRoom } from './missing-entries.js';
import { isBeyond, isLaterFrame, type LogPosition, type Stamp } from './stamp.js';
import type { WaitCause, WaitStart } from './waits.js';

/** A durable service, as the causal order sees it. */
export interface LogOwner {
  readonly name: string;
  /** The ring functions of the log's own protocol. They never wait, because a held message may depend on them. */
  readonly functions: ReadonlySet<number>;
  /** The one among them that carries an entry. */
  readonly entryFunction: number;
  /** `current`: it lacks at most the latest changes. `returning`: it catches up after a start or an outage. */
  standing(): 'current' | 'returning' | 'unavailable';
  /**
   * `incomplete`: the copy from the disk is lost or damaged, or may lack changes that the node had applied before its start. Missing in
   * a plugin that brings the SDK of 0.7.0, whose copy counts as complete.
   */
  storedCopy?(): 'loading' | 'incomplete' | 'complete';
  /** The last entry that it could apply without a further message. */
  committed(): number;
  /** Whether the leader of the current epoch has sent this entry, and it has yet to arrive. */
  isInTransit(position: LogPosition): boolean;
  /** Another node has applied this entry. */
  commit(position: LogPosition): void;
  /** `mayApply` has become true. */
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
  start?: WaitStart;
  /** The other logs' readers wait in its place. */
  isWaived?: boolean;
}

/** The part of one durable service in its node's causal order. */
export class CausalLog {
  /** Differs between services and between histories, whose positions cannot be compared. */
  key: number | undefined;
  /** The last entry that clients may have seen, and the last that has had all its effects. */
  private visible: LogPosition | undefined;
  private completed: LogPosition | undefined;
  private readonly dependencies = new Fifo<Dependency>();
  private lastFollowed: Stamp | undefined;
  private isBlocked = false;
  /** The service's own messages that it is still passing to its clients. */
  private readonly unfinished = new Set<RingFrame>();
  private readonly missing: MissingEntries;
  /** A wait for this log has reached its limit, so only its readers wait for it until it has the overtaken entries. */
  private isLagging = false;
  /** The overtaken positions that belong to none of this node's logs. One may be this log's, once it knows its history. */
  private readonly unclaimed = new Map<number, LogPosition>();
  private cached: Stamp | undefined;
  private cachedChanges = 0;
  private isClosed = false;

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
    if (standing === 'unavailable') this.missing.becameUnavailable();
    if (standing === 'current') this.claim();
    if (!this.isStarting || standing === 'returning') return;
    // A stale read must work without quorum, if the disk has all that it can show.
    if (standing === 'current' || (this.owner.storedCopy?.() ?? 'complete') === 'complete') this.missing.started();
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

  /** The entry at `index` follows a stamp, by default all that the ring has delivered. */
  follow(index: number, stamp?: Stamp, ring = this.order.rings): void {
    const { order, lastFollowed } = this;
    const frame = stamp?.frame ?? order.frame;
    const logs = stamp?.logs ?? order.ordered;
    if (lastFollowed?.frame === frame && lastFollowed.logs === logs) return;
    const dependency = { index, ring, frame, logs };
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

  /** If not, the owner's `resume` follows. */
  mayApply(index: number): boolean {
    const { dependencies } = this;
    while ((dependencies.at(0)?.index ?? Infinity) <= index) {
      if (!this.isMet(dependencies.at(0)!)) {
        this.isBlocked = true;
        this.order.waits.add(this.resumeEntries);
        return false;
      }
      dependencies.shift();
    }
    this.isBlocked = false;
    return true;
  }

  /** The handler of an entry is about to run, and may answer clients or multicast. */
  applying(position: LogPosition): void {
    if (this.visible !== undefined) this.complete(this.visible);
    this.show(position);
  }

  /** The state is that after `position`, once `install` has run. Nobody depends on a log that is not used. */
  applied(history: number, position: LogPosition, isUsed: boolean, install?: () => void): void {
    this.setKey(this.service ^ history);
    if (isUsed) this.show(position);
    else this.visible = undefined;
    install?.();
    this.complete(position);
    if (isUsed) this.claim();
  }

  /** Something has overtaken a position with an unknown key, which may turn out to be this log's. */
  mayLack(key: number, position: LogPosition): void {
    if (isBeyond(position, this.unclaimed.get(key))) this.unclaimed.set(key, position);
    this.missing.isUndecided = true;
  }

  /** The current message reaches the clients in later turns. Entries that follow it wait until the result is called. */
  beginMessage(): () => void {
    const { order, unfinished } = this;
    const message = { ring: order.rings, frame: order.position.highDelivered };
    unfinished.add(message);
    return () => {
      unfinished.delete(message);
      order.waits.wake();
    };
  }

  /** Whether something that follows `position` has to wait. Without a start it cannot, and local reads wait in its place. */
  delays(position: LogPosition, start: WaitStart | undefined): boolean {
    if (!isBeyond(position, this.completed)) return false;
    if (start !== undefined && !this.isLagging && this.owner.standing() === 'current') {
      if (!this.order.waits.isOver(start, this.causeOfWait(position))) return true;
      this.isLagging = true;
    }
    this.missing.overtake(position);
    return false;
  }

  commit(position: LogPosition): void {
    if (isBeyond(position, this.completed)) this.run(() => this.owner.commit(position));
  }

  /** A message that follows this position can wait no longer, so the entries up to it stop waiting for logs that are behind. */
  applyNow({ index }: LogPosition): void {
    for (let next; this.runsPluginHandlers && this.isBlocked && (next = this.dependencies.at(0)) !== undefined;) {
      if (next.index > index) return;
      if (next.isWaived !== true) {
        next.isWaived = true;
        this.order.commit(next.logs);
        this.order.holdsMessage(next.logs, undefined);
      }
      this.resumeEntries();
      if (this.dependencies.at(0) === next) return;
    }
  }

  setCopies(source: CopySource | undefined): void {
    if (source === undefined || this.isClosed) this.order.copies.delete(this);
    else this.order.copies.set(this, source);
  }

  /** This log's position is not in its own stamp, which therefore stays valid. */
  ownPositionSeen(): void {
    this.cachedChanges++;
  }

  ringBegan(): void {
    if (this.visible !== undefined) this.show(this.visible);
  }

  close(): void {
    this.isClosed = true;
    this.order.unidentified.delete(this);
    this.setKey(undefined);
    this.missing.close();
    this.setCopies(undefined);
    this.dependencies.clear();
  }

  private causeOfWait(position: LogPosition): WaitCause {
    if (this.isDeferring()) return 'busy';
    if (this.owner.isInTransit(position)) return 'in transit';
    return !this.isBlocked && this.owner.committed() >= position.index ? 'busy' : 'missing';
  }

  /** The key is final now, so it tells whether one of the unclaimed positions is this log's. */
  private claim(): void {
    if (!this.order.unidentified.delete(this)) return;
    const position = this.key === undefined ? undefined : this.unclaimed.get(this.key);
    this.unclaimed.clear();
    if (position !== undefined && isBeyond(position, this.completed)) this.missing.overtake(position);
    this.missing.decide();
  }

  private setKey(key: number | undefined): void {
    if (key === this.key) return;
    const { logs } = this.order;
    if (this.key !== undefined) logs.delete(this.key);
    if (key !== undefined && !this.isClosed) logs.set(key, this);
    this.key = key;
    this.cached = undefined;
    // The listeners of a service that has ended must not run.
    this.missing.clear(!this.isClosed);
    this.isLagging = false;
  }

  private show(position: LogPosition): void {
    this.visible = position;
    if (this.key !== undefined) this.order.see(this.key, position);
  }

  private complete(position: LogPosition): void {
    if (isBeyond(position, this.completed)) this.order.waits.wake();
    this.completed = position;
    this.missing.applied(position);
    this.isLagging &&= this.isOvertaken;
  }

  private isMet(dependency: Dependency): boolean {
    const { order } = this;
    const { ring, frame, logs } = dependency;
    const { oldestFrame } = order.held;
    if (oldestFrame !== undefined && ring === order.rings && !isLaterFrame(oldestFrame, frame)) return false;
    if (dependency.isWaived === true) return this.hasFinished(dependency);
    const start = (dependency.start ??= order.waits.start);
    return !order.mustWait(logs, start, this.key) && this.hasFinished(dependency);
  }

  /** This wait has no limit, because only the service itself waits for its own work. */
  private hasFinished({ ring, frame }: RingFrame): boolean {
    const [oldest] = this.unfinished;
    return oldest === undefined || (oldest.ring === ring ? isLaterFrame(oldest.frame, frame) : oldest.ring > ring);
  }

  private readonly resumeEntries = (): boolean => {
    while (this.isBlocked) {
      const next = this.dependencies.at(0);
      if (next !== undefined) this.order.commit(next.logs);
      if (next !== undefined && !this.isMet(next)) return false;
      this.isBlocked = false;
      this.run(() => this.owner.resume());
    }
    return true;
  };
}
