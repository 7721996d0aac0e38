import { u32Bytes } from '../../base/bytes.js';
import type { Channel } from './channel.js';
import { Kind, u32At } from './wire.js';
import type { Batch } from './wire.js';

/**
 * Rebuilds the backlog on a new ring, in two rounds that each end with a barrier. After a merge, one member of each part first multicasts
 * that part's backlog, because other rings may have delivered it in that order. Then every member multicasts its own batches.
 */
export class Resend {
  private round: 'backlog' | 'own' | 'done' = 'done';
  private ringSeq = 0;
  private members: readonly number[] = [];
  private awaited = new Set<number>();
  /** Kept until both rounds are done, also across further ring changes. */
  private part: { nodes: readonly number[]; readonly batches: readonly Batch[] } | undefined;

  constructor(
    private readonly nodeId: number,
    private readonly channel: Channel,
    private readonly listener: { sendOwn(): void; done(): void },
  ) {}

  get maySendOwn(): boolean {
    return this.round !== 'backlog';
  }

  get isDone(): boolean {
    return this.round === 'done';
  }

  /**
   * @param members those that know the barriers; release 9951e65b sends its own batches at once
   * @param stayed the members that come from this node's previous ring
   * @param merged the backlog from before a merge
   */
  begin(ringSeq: number, members: readonly number[], stayed: readonly number[], merged?: readonly Batch[]): void {
    this.ringSeq = ringSeq >>> 0;
    this.members = members;
    const part = (this.part ??= merged && { nodes: stayed, batches: merged });
    if (part !== undefined) part.nodes = part.nodes.filter((nodeId) => stayed.includes(nodeId));
    if (part?.nodes.find((nodeId) => members.includes(nodeId)) === this.nodeId) {
      for (const { nodeId, bytes } of part.batches) {
        if (part.nodes.includes(nodeId)) this.channel.send({ kind: Kind.BATCH, parts: [bytes] });
      }
    }
    this.round = 'backlog';
    this.sendBarrier();
  }

  barrier(bytes: Uint8Array, sender: number): void {
    if (u32At(bytes, 0) !== this.ringSeq || !this.awaited.delete(sender) || this.awaited.size > 0) return;
    if (this.round === 'backlog') {
      this.round = 'own';
      this.listener.sendOwn();
      this.sendBarrier();
    } else {
      this.round = 'done';
      this.part = undefined;
      this.listener.done();
    }
  }

  private sendBarrier(): void {
    this.awaited = new Set(this.members);
    this.channel.send({ kind: Kind.BARRIER, parts: [u32Bytes(this.ringSeq)] });
  }
}
