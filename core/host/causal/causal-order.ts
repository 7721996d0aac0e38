import { viewOf } from '../../base/bytes.js';
import type { Clock } from '../../base/clock.js';
import type { MessageView } from '../../base/message-view.js';
import { Guarantee, type Configuration, type Position, type Ring, type RingGroup } from '../../base/ring.js';
import type { CausalLog } from './causal-log.js';
import { HeldMessages } from './held-messages.js';
import { OwnMessages } from './own-messages.js';
import {
  bytesOfPositions,
  decodePositions,
  encodePositions,
  isBeyond,
  isLaterFrame,
  merged,
  type LogPosition,
  type LogPositions,
} from './stamp.js';
import { Waits, type Passage, type WaitStart } from './waits.js';

/** A queued stamp can outlast its ring, and Corosync ignores a group that it does not know. */
const STAMP_GROUP = 'seen';
/** The first byte of a message in that group. Log positions follow, or a count of `OwnMessages` as a little-endian double. */
const POSITIONS = Uint8Array.of(0);
const COUNT = Uint8Array.of(1);
/** The ring's headers for a stamp, and the end of a frame that it may leave unused. */
const STAMP_OVERHEAD_BYTES = 256;
/** An older frame could seem to lie ahead, because the numbers wrap around. */
const MAX_FRAME_AGE = 2 ** 30;

const NO_POSITION = { position: { highDelivered: 0, safeThrough: 0 } };

/** The committed entries of a log that have to precede this node's next message on the ring. */
export interface CopySource {
  /** An upper bound of the room that they need. */
  readonly dueBytes: number;
  /** Returns false if the ring has no room. */
  send(): boolean;
}

/** Makes every receiver see first what a node had seen before it sent. README.md has the rules. */
export class CausalOrder {
  readonly waits: Waits;
  readonly held: HeldMessages;
  readonly own = new OwnMessages((count) => this.sendCount(count));
  /** This node's logs, by key. */
  readonly logs = new Map<number, CausalLog>();
  /** The logs in the phase `unidentified`, whose keys are unknown or may still change. */
  readonly unidentified = new Set<CausalLog>();
  readonly copies = new Map<CausalLog, CopySource>();
  /** The latest positions that this node has applied or heard of, and the number of their changes. */
  readonly seen = new Map<number, LogPosition>();
  changes = 0;
  /** The latest positions that this ring has delivered. */
  ordered: LogPositions = new Map();
  /** The number of rings so far. Frames of different rings cannot be compared. */
  rings = 0;
  /** The keys in `seen` whose positions this node's next message has to follow. */
  private readonly unannounced = new Set<number>();
  private messageFrame = 0;
  /** The ring is known to have delivered all messages of this frame. */
  private completeFrame: number | undefined;
  private readonly group: RingGroup;
  private readonly source: { readonly position: Position };

  /** @param isInUse all members read stamps, and no synchronization is running */
  constructor(
    private readonly ring: Ring,
    clock: Clock,
    private readonly isInUse: () => boolean,
  ) {
    this.source = ring.extensions.orderPosition ?? NO_POSITION;
    this.waits = new Waits(clock, () => (this.completeFrame = this.ringFrame), ring.extensions.contact);
    this.held = new HeldMessages(this.waits, (logs, start) => this.waitOrApply(logs, start));
    this.group = ring.join(STAMP_GROUP, (message, sender) => this.receive(message, sender));
  }

  /** The ring's position as the services see it. */
  get position(): Position {
    const { position } = this.source;
    const { currentFrame, oldestFrame } = this.held;
    if (oldestFrame === undefined) return position;
    return { highDelivered: currentFrame ?? (oldestFrame - 1) >>> 0, safeThrough: position.safeThrough };
  }

  /** The frame of the last message that the ring has delivered, or a later one. */
  get frame(): number {
    if ((this.ringFrame - this.messageFrame) >>> 0 > MAX_FRAME_AGE) this.messageFrame = this.ringFrame;
    return this.messageFrame;
  }

  /** The room that the next message needs for its stamp and its copies. */
  get stampBytes(): number {
    const { size } = this.unannounced;
    let bytes = bytesOfPositions(size);
    if (this.copies.size > 0) for (const source of this.copies.values()) bytes += source.dueBytes;
    return bytes === 0 || !this.isInUse() ? 0 : STAMP_OVERHEAD_BYTES + bytes;
  }

  /** See `CausalLog.expectedIndex`. */
  expectedIndex(service: string): number | undefined {
    for (const log of this.logs.values()) if (log.owner.name === service) return log.expectedIndex;
    return undefined;
  }

  /** Whether the ring has delivered all messages up to the end of a frame. They may still be held. */
  hasFrame(frame: number): boolean {
    return frame === this.completeFrame || isLaterFrame(this.ringFrame, frame);
  }

  /** Multicasts the positions that the ring does not know yet, except that of one log. Returns false if it has no room. */
  announce(except?: number): boolean {
    const { unannounced } = this;
    if (except === undefined && this.copies.size > 0 && !this.sendCopies()) return false;
    if (unannounced.size === 0 || (unannounced.size === 1 && except !== undefined && unannounced.has(except)))
      return true;
    return !this.isInUse() || this.sendPositions();
  }

  /** The ring has delivered something for a service. `isMessage` is false for the protocol of a log. */
  onDelivery(sender: number, isMessage: boolean): void {
    if (sender === this.ring.nodeId) this.own.onDelivered();
    if (isMessage) this.messageFrame = this.ringFrame;
    this.waits.wake();
  }

  /** Calls `deliver` after the held messages. */
  hold(length: number, deliver: () => void): void {
    this.held.addMessage(this.ringFrame, length, deliver);
  }

  see(key: number, position: LogPosition): void {
    if (!isBeyond(position, this.seen.get(key))) return;
    this.seen.set(key, position);
    this.unannounced.add(key);
    this.changes++;
    this.logs.get(key)?.keepCachedStamp();
  }

  /** Returns `wait` if one of this node's logs has yet to reach its position, and is worth waiting for. Other logs are overtaken. */
  waitOrOvertake(positions: LogPositions, start: WaitStart | undefined, except?: number): Passage {
    let passage: Passage = 'proceed';
    for (const [key, position] of positions) {
      if (key === except) continue;
      const log = this.logs.get(key);
      if (log === undefined) for (const other of this.unidentified) other.recordUnclaimed(key, position);
      else if (log.waitOrOvertake(position, start) === 'wait') passage = 'wait';
    }
    return passage;
  }

  /** As `waitOrOvertake`, for a message. If the message proceeds, the plugins apply its entries now, so no handler may be running. */
  waitOrApply(positions: LogPositions, start: WaitStart | undefined): Passage {
    if (this.waitOrOvertake(positions, start) === 'wait') return 'wait';
    for (const [key, position] of positions) this.logs.get(key)?.applyNow(position);
    return 'proceed';
  }

  /** Tells the logs that these positions are committed. They may apply entries, so no handler may be running. */
  commit(positions: LogPositions): void {
    for (const [key, position] of positions) this.logs.get(key)?.commit(position);
  }

  /** Call it before any service learns of the configuration: a message belongs to the one in which the ring has delivered it. */
  configurationChanged({ kind }: Configuration): void {
    // The recovery has just delivered frames, and the links drop the entries that still wait for those when the epoch ends.
    if (kind !== 'regular' && this.copies.size > 0) this.waits.run();
    this.held.deliverAll();
    if (kind !== 'regular') return;
    this.rings++;
    this.changes++;
    this.completeFrame = undefined;
    this.ordered = new Map();
    this.seen.clear();
    this.unannounced.clear();
    this.own.loseCount();
    for (const log of this.logs.values()) log.showOnNewRing();
  }

  private get ringFrame(): number {
    return this.source.position.highDelivered;
  }

  private sendCopies(): boolean {
    for (const source of this.copies.values())
      if (source.dueBytes > 0 && this.isInUse() && !source.send()) return false;
    return true;
  }

  private sendPositions(): boolean {
    const positions = encodePositions(Array.from(this.unannounced, (key) => [key, this.seen.get(key)!]));
    if (!this.group.multicast([POSITIONS, positions], Guarantee.AGREED)) return false;
    this.unannounced.clear();
    return true;
  }

  private sendCount(count: number): boolean {
    const bytes = new Uint8Array(8);
    viewOf(bytes).setFloat64(0, count, true);
    return this.isInUse() && this.group.multicast([COUNT, bytes], Guarantee.AGREED);
  }

  private receive(message: MessageView, sender: number): void {
    const kind = message.u8(0);
    if (kind === POSITIONS[0]) this.onPositions(decodePositions(message.subarray(1, message.length - 1)));
    else if (kind === COUNT[0] && sender === this.ring.nodeId)
      this.own.onCount(viewOf(message.subarray(1, 8)).getFloat64(0, true));
    this.waits.wake();
  }

  private onPositions(positions: LogPositions): void {
    this.ordered = merged(this.ordered, positions);
    for (const [key, position] of positions) {
      this.see(key, position);
      if (!isBeyond(this.seen.get(key)!, position)) this.unannounced.delete(key);
    }
    this.commit(positions);
    if (this.isInUse()) this.held.addStamp(this.ringFrame, positions);
    else this.waitOrApply(positions, undefined);
  }
}
