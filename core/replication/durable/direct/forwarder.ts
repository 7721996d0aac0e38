import { u32At } from '../../../base/bytes.js';
import { Fifo } from '../../../base/fifo.js';
import type { ServiceRing } from '../../../host/contract/service-ring.js';
import { EPOCH_BYTES, EntryField, Fn, setDouble } from '../wire.js';
import { NO_LEADER } from './leader-choice.js';
import { encode } from './messages.js';
import type { StampedLinks } from './stamped-links.js';

/** The links do not slow a sender down, so a node with more than this outstanding uses the ring. */
export const MAX_DIRECT_BYTES = 32 * 1024;

/** Brings this node's entries into its log, through the leader or the ring. Either way gets all that are missing, in order. */
export class Forwarder {
  private readonly missing = new Fifo<{ readonly entry: Uint8Array; readonly waiter: number }>();
  /** This many at the front have been sent to this term's leader, and to the ring. */
  private forwarded = 0;
  private multicast = 0;
  private term = 0;
  private leader = NO_LEADER;
  private isBulk = false;
  private awaitsRoom = false;
  private readonly header = new Uint8Array(EPOCH_BYTES);

  constructor(
    private readonly ring: Pick<ServiceRing, 'multicast' | 'whenRoom'>,
    private readonly links: StampedLinks,
    epoch: number,
  ) {
    setDouble(this.header, 0, epoch);
  }

  /** Returns false, and keeps nothing, if the ring has no room. */
  send(entry: Uint8Array, waiter: number, outstandingBytes: number): boolean {
    this.isBulk = outstandingBytes > MAX_DIRECT_BYTES;
    if (this.usesRing) {
      if (!this.sendMissing() || !this.ring.multicast(Fn.ENTRY, [this.header, entry])) return false;
      this.multicast++;
    }
    this.missing.push({ entry, waiter });
    return this.sendMissing();
  }

  appended(number: number): void {
    const oldest = this.missing.at(0);
    if (oldest === undefined || u32At(oldest.entry, EntryField.NUMBER) !== number) return;
    this.missing.shift();
    this.forwarded = Math.max(0, this.forwarded - 1);
    this.multicast = Math.max(0, this.multicast - 1);
  }

  onTerm(term: number, leader: number): void {
    this.term = term;
    this.leader = leader;
    this.forwarded = 0;
    this.sendMissing();
  }

  close(): void {
    this.missing.clear();
  }

  private get usesRing(): boolean {
    return this.leader === NO_LEADER || this.isBulk;
  }

  private sendMissing(): boolean {
    if (this.usesRing) return this.multicastMissing();
    for (let next; (next = this.missing.at(this.forwarded)) !== undefined; this.forwarded++)
      this.links.send(this.leader, encode.forward(this.term, next.waiter, next.entry));
    return true;
  }

  private multicastMissing(): boolean {
    const { ring, missing, header } = this;
    while (this.multicast < missing.length && ring.multicast(Fn.ENTRY, [header, missing.at(this.multicast)!.entry]))
      this.multicast++;
    if (this.multicast >= missing.length) return true;
    if (this.awaitsRoom) return false;
    this.awaitsRoom = true;
    ring.whenRoom(() => {
      this.awaitsRoom = false;
      this.sendMissing();
    });
    return false;
  }
}
