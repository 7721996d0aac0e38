import { concat, u32At, u32Bytes } from '../../../base/bytes.js';
import { Fifo } from '../../../base/fifo.js';
import { MalformedMessage } from '../../../base/message-view.js';
import type { CausalLog } from '../../../host/causal/causal-log.js';
import type { CopySource } from '../../../host/causal/causal-order.js';
import { bytesOfPositions, decodePositions, encodePositions, type Stamp } from '../../../host/causal/stamp.js';
import type { Epoch, EpochContext } from '../epoch.js';
import { ENTRY_HEADER_BYTES, EPOCH_BYTES, Fn, PAIR_BYTES, doubleAt, pair } from '../wire.js';
import type { LogOrder } from './log-order.js';

/** After the epoch and the index: two u32, the positions of the stamp, and the entry. Without these, the message only reports a commit. */
const Field = { FRAME: PAIR_BYTES, LOGS: PAIR_BYTES + 4, POSITIONS: PAIR_BYTES + 8 } as const;
/** The fields above, and the headers of the service and the ring. */
const OVERHEAD_BYTES = 128;

interface Copy {
  readonly index: number;
  /** Only the header, if the ring has brought the entry to all members. */
  readonly entry: Uint8Array;
  readonly stamp: Stamp;
}

function sizeOf({ entry, stamp }: Copy): number {
  return OVERHEAD_BYTES + bytesOfPositions(stamp.logs.size) + entry.length;
}

/**
 * Repeats on the ring the committed entries that a member may lack, before this node's next message or report. The leader's links end
 * with the epoch, whereas the ring recovers its messages, and has to deliver them before its next configuration.
 *
 * An object lasts until the election after its epoch, so a copy never meets a catch-up of a later epoch.
 */
export class EntryCopies<S> implements CopySource {
  /** The leader's entries that are not known to have reached all members. */
  private readonly unconfirmed = new Fifo<Copy>();
  /** This many at the front are in the ring's queue. */
  private sent = 0;
  private unsentBytes = 0;
  private hasEnded = false;
  private readonly causal: CausalLog;
  /** The frames of the stamps are those of this ring. */
  private readonly ring: number;

  constructor(
    private readonly context: EpochContext<S>,
    private readonly epoch: Epoch<S>,
    private readonly order: LogOrder,
  ) {
    this.causal = context.machine.causal!;
    this.ring = this.causal.order.rings;
    this.causal.setCopies(this);
  }

  get dueBytes(): number {
    return this.nextDue === undefined ? 0 : this.unsentBytes;
  }

  add(index: number, entry: Uint8Array, stamp: Stamp): void {
    const copy = { index, entry, stamp };
    this.unconfirmed.push(copy);
    this.unsentBytes += sizeOf(copy);
  }

  /** All members have received the entries up to this index. */
  confirm(index: number): void {
    while ((this.unconfirmed.at(0)?.index ?? Infinity) <= index) {
      const copy = this.unconfirmed.shift()!;
      if (this.sent > 0) this.sent--;
      else this.unsentBytes -= sizeOf(copy);
    }
  }

  send(multicast = this.multicast): boolean {
    this.confirm(this.epoch.direct!.links.receivedByAll);
    for (let copy; (copy = this.nextDue) !== undefined; this.sent++) {
      const { frame, logs } = copy.stamp;
      const stamp = [u32Bytes(frame), u32Bytes(logs.size), encodePositions([...logs])];
      if (!multicast(concat([pair(this.epoch.plan.epoch, copy.index), ...stamp, copy.entry]))) return false;
      this.unsentBytes -= sizeOf(copy);
    }
    return true;
  }

  /** The members may also have missed the leader's last commit. */
  sendBeforeReport(multicast = this.multicast): boolean {
    const { plan, direct } = this.epoch;
    return direct!.term === 0 || (this.send(multicast) && multicast(pair(plan.epoch, this.context.machine.committed)));
  }

  /** A new ring sends its earlier queue only after the election, so the copies in that queue count as unsent. */
  endRound(): void {
    this.hasEnded = true;
    while (this.sent > 0) this.unsentBytes += sizeOf(this.unconfirmed.at(--this.sent)!);
  }

  receive(message: Uint8Array): void {
    const { epoch } = this;
    const { log, machine } = this.context;
    const index = doubleAt(message, EPOCH_BYTES);
    if (doubleAt(message, 0) !== epoch.plan.epoch) return;
    epoch.direct!.takeArrived();
    epoch.direct!.choice.onCopy(message.length);
    this.confirm(index);
    if (epoch.isCatchingUp || log.last.epoch !== epoch.plan.epoch) return;
    if (index === log.lastIndex + 1 && message.length > PAIR_BYTES) this.append(index, message);
    if (!this.hasEnded) epoch.direct!.commits.learn(index);
    machine.commit(Math.min(index, log.lastIndex));
  }

  close(): void {
    this.causal.setCopies(undefined);
  }

  private get nextDue(): Copy | undefined {
    const copy = this.unconfirmed.at(this.sent);
    return copy !== undefined && copy.index <= this.context.machine.committed ? copy : undefined;
  }

  private readonly multicast = (message: Uint8Array): boolean => this.context.ring.multicast(Fn.COPY, [message]);

  /** The entry is committed, so the log of every later epoch has it too. The epoch skips it if the link still brings it. */
  private append(index: number, message: Uint8Array): void {
    const end = Field.POSITIONS + bytesOfPositions(u32At(message, Field.LOGS));
    if (!(message.length >= end + ENTRY_HEADER_BYTES)) throw new MalformedMessage('a copy without its entry');
    const rest = message.subarray(end);
    const entry = rest.length > ENTRY_HEADER_BYTES ? rest : this.order.heldEntry(rest);
    if (entry === undefined) return;
    const logs = decodePositions(message.subarray(Field.POSITIONS, end));
    this.causal.follow(index, { frame: u32At(message, Field.FRAME), logs }, this.ring);
    this.context.service.confidential.checkEntry(entry);
    this.context.log.append(this.epoch.plan.epoch, entry);
  }
}
