import type { Damage } from '../layout-block.js';
import { DiskState, type NodeBlock } from '../layout-status.js';
import type { Rules } from './contracts.js';

/** A change of another node's state in one cycle. */
export type PeerChange = 'up' | 'left' | 'dead';

/** Another node, as its blocks show it. */
export class Peer {
  /** It has written often enough to participate, and has not stopped. */
  isLive = false;
  /** Its last intact block. */
  block: NodeBlock | undefined;
  /** Cycles since its last write. */
  misses = 0;
  /** Its last write made it master. qdiskd publishes the quorate set only with the next write. */
  isNewMaster = false;
  /** It has been off the ring since its last write, so a member with its id may have rebooted. */
  hasBeenAbsent = false;
  /** Cycles in which it wrote although it is not a cman member, which indicates a partition. */
  private writesApart = 0;
  /** Cycles in which it wrote. */
  private seen = 0;
  /** Its live incarnation. */
  private incarnation: bigint | undefined;
  /** The incarnation that was declared dead. It must not continue, because other nodes act as if it were gone. */
  private condemned: bigint | undefined;

  constructor(
    readonly node: number,
    private readonly rules: Pick<Rules, 'tko' | 'tkoUp'>,
  ) {}

  get isMaster(): boolean {
    return this.isLive && this.block?.state === DiskState.MASTER;
  }

  get isInitializing(): boolean {
    return this.block?.state === DiskState.INITIALIZING && this.seen > 0 && !this.isOverdue;
  }

  /** It has stopped writing, while its block still marks it as participating. */
  get isOverdue(): boolean {
    return this.misses > this.rules.tko && isInUse(this.block);
  }

  /** It writes again after it was found dead. */
  get isUndead(): boolean {
    const { block } = this;
    return isInUse(block) && !this.isOverdue && block.writer === this.node && block.incarnation === this.condemned;
  }

  /** The ring is partitioned between that node and this one. A single write is no proof: it may have been the node's last. */
  get isApart(): boolean {
    return this.writesApart > 1;
  }

  cycle(found: NodeBlock | Damage, isMember: boolean): PeerChange | undefined {
    this.count(found);
    this.hasBeenAbsent = !isMember || (this.hasBeenAbsent && this.misses > 0);
    if (isMember || !this.isLive) this.writesApart = 0;
    else if (this.misses === 0) this.writesApart++;
    const { block } = this;
    // A master that is handing over no longer participates.
    if (!isInUse(block) || block.state === DiskState.EXITING || this.isAnotherLife(block)) {
      this.misses = 0;
      return this.forget('left');
    }
    if (this.isOverdue) {
      this.condemned = block.incarnation;
      return this.forget('dead');
    }
    if (this.isLive || this.isUndead || this.seen <= this.rules.tkoUp) return undefined;
    this.isLive = true;
    this.incarnation = block.incarnation;
    return 'up';
  }

  /** Resets the miss count, unless the node is already declared dead. */
  giveTime(): void {
    if (!this.isOverdue) this.misses = 0;
  }

  private count(found: NodeBlock | Damage): void {
    const last = this.block;
    if (typeof found !== 'string') this.block = found;
    // The block seen in the first cycle may be arbitrarily old.
    if (last !== undefined && this.block?.time !== last.time) {
      this.misses = 0;
      this.seen++;
      this.isNewMaster = this.block!.state === DiskState.MASTER && last.state !== DiskState.MASTER;
    } else if (this.seen > 0) {
      this.misses++;
    }
  }

  private isAnotherLife({ incarnation }: NodeBlock): boolean {
    return this.isLive && incarnation !== this.incarnation;
  }

  private forget(news: PeerChange): PeerChange | undefined {
    const wasLive = this.isLive;
    this.isLive = false;
    this.seen = 0;
    return wasLive ? news : undefined;
  }
}

function isInUse(block: NodeBlock | undefined): block is NodeBlock {
  return block !== undefined && block.state >= DiskState.INITIALIZING;
}
