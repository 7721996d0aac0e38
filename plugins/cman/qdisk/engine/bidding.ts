import { Message, type NodeBlock } from '../layout-status.js';
import type { Peer } from './peer.js';

/**
 * Master election: the lowest node bids, and all others acknowledge. A bid lasts enough cycles for every live node to be seen before
 * it wins.
 */
export class Bidding {
  private message: Message = Message.NONE;
  private sequence = 0;
  private about = 0;
  private cycles = 0;

  constructor(
    private readonly node: number,
    private readonly masterWait: number,
  ) {}

  get blockFields(): Pick<NodeBlock, 'message' | 'sequence' | 'about'> {
    const { message, sequence, about } = this;
    return { message, sequence, about };
  }

  /** Runs one cycle without a master. Returns whether this node's bid has won. */
  cycle(live: readonly Peer[], mayBid: boolean): boolean {
    const lower = live.find(({ node, block }) => node < this.node && block?.message === Message.BID);
    if (lower !== undefined) {
      this.acknowledge(lower);
    } else if (this.message === Message.BID) {
      return this.count(live);
    } else if (mayBid && live.every(({ node }) => node > this.node)) {
      this.post(Message.BID, (this.sequence + 1) & 0xffff, 0);
      this.cycles = 0;
    }
    return false;
  }

  /** This node is giving up the master role: it acknowledges any bid. */
  yield(live: readonly Peer[]): void {
    const bidder = live.find(({ block }) => block?.message === Message.BID);
    if (bidder !== undefined) this.acknowledge(bidder);
  }

  /** There is a master. An acknowledgement stays, so that the master can still read it. */
  end(): void {
    if (this.message === Message.BID) this.withdraw();
  }

  withdraw(): void {
    this.post(Message.NONE, this.sequence, 0);
  }

  private acknowledge({ node, block }: Peer): void {
    this.post(Message.ACK, block!.sequence, node);
  }

  private count(live: readonly Peer[]): boolean {
    this.cycles++;
    const answers = live.map(({ block }) => block!).filter(({ about }) => about === this.node);
    if (answers.some(({ message }) => message === Message.NACK)) {
      this.withdraw();
      return false;
    }
    const agreed = answers.filter(({ message, sequence }) => message === Message.ACK && sequence === this.sequence);
    if (agreed.length < live.length || this.cycles < this.masterWait) return false;
    this.withdraw();
    return true;
  }

  private post(message: Message, sequence: number, about: number): void {
    this.message = message;
    this.sequence = sequence;
    this.about = about;
  }
}
