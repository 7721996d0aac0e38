import { u32Bytes } from '../../../base/bytes.js';
import type { Backlog } from './backlog.js';
import type { Channel } from './channel.js';
import { Kind, u32At, type Batch } from './wire.js';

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
  /** By node: the last batch that came with another part. */
  private readonly foreign = new Map<number, Pick<Batch, 'run' | 'number'>>();

  constructor(
    private readonly nodeId: number,
    private readonly channel: Channel,
    private readonly backlog: Backlog,
    private readonly listener: { sendOwn(): void; done(): void },
  ) {}

  get maySendOwn(): boolean {
    return this.round !== 'backlog';
  }

  get isDone(): boolean {
    return this.round === 'done';
  }

  /** The backlog without the batches of other parts, for which this node cannot tell where they were in the order of forwarding. */
  get inKnownOrder(): Batch[] {
    return this.backlog.all.filter(({ nodeId, run, number }) => {
      const last = this.foreign.get(nodeId);
      return last?.run !== run || number > last.number;
    });
  }

  /**
   * Call it before the backlog is reset.
   *
   * @param members those that take part in wide groups
   * @param stayed the members that come from this node's previous ring
   */
  begin(ringSeq: number, members: readonly number[], stayed: readonly number[], isMerge: boolean): void {
    this.ringSeq = ringSeq >>> 0;
    this.members = members;
    if (isMerge) this.part ??= { nodes: stayed, batches: this.backlog.all };
    const { part } = this;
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
      for (const { nodeId, run, number } of this.backlog.all) {
        if (this.part?.nodes.includes(nodeId) === false) this.foreign.set(nodeId, { run, number });
      }
      this.part = undefined;
      this.listener.done();
    }
  }

  private sendBarrier(): void {
    this.awaited = new Set(this.members);
    this.channel.send({ kind: Kind.BARRIER, parts: [u32Bytes(this.ringSeq)] });
  }
}
