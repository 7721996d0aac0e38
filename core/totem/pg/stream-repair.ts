import type { Logger } from '../../base/logger.js';
import type { RingPort } from '../srp/port.js';
import type { Assembly } from './assembly.js';
import type { Receiver } from './receiver.js';
import type { Sender } from './sender.js';

/**
 * Lets new members receive a message that a membership change has split.
 *
 * Frames that are queued when a new ring is installed are sent on the new ring. If the first of them continues a message whose head
 * was sent on the old ring, the old members reassemble and deliver it and the new members cannot: members of one configuration would
 * deliver different messages. Corosync 3.1.7 has this flaw; its receivers then also lose every complete message up to the next frame
 * that ends with one.
 *
 * So before such a queue resumes, the sender aborts the message and prepends to the queue:
 * 1. A *reset* frame, whose continuation is neither 0 nor the number that the old members expect. Its only chunk is therefore not
 * delivered, and because its `fragmented` is 0, every receiver, Corosync included, clears its assembly for the sender.
 * 2. The head of the message again, numbered so that the queued frames continue it.
 *
 * The head comes from this node's own assembly: at a configuration change a member has delivered everything that it sent before. All
 * surviving members hold the same head, so nothing is done when no node joined. If the ring changes again during the repair, the same
 * rule applies to the part sent by then, because the reset frame restarts the sender's assembly. Messages of an interrupted
 * synchronization are repaired in the same way, in the transitional queue and assembly set, when the next one begins.
 */
export class StreamRepair {
  /** For each queue: whether a node has joined since the queue was last repaired. */
  private newcomers = { normal: false, transitional: false };
  private waiting = false;

  constructor(
    private readonly port: RingPort,
    private readonly sender: Sender,
    private readonly receiver: Receiver,
    private readonly logger: Logger,
  ) {}

  /** Called at a regular configuration, before anything is sent in it. The transitional queue is active. */
  configured(joined: readonly number[]): void {
    if (joined.length > 0) this.newcomers = { normal: true, transitional: true };
    this.repair('transitional');
  }

  /** Synchronization is complete: the normal queue is active, and none of it has been sent in this configuration. */
  synchronized(): void {
    this.repair('normal');
  }

  /** Retries a repair that was postponed for lack of memory. */
  tokenReceived(): void {
    if (this.waiting) this.repair(this.receiver.inTransitionalSet ? 'transitional' : 'normal');
  }

  private repair(queue: 'normal' | 'transitional'): void {
    const own = this.newcomers[queue] ? this.unfinished : undefined;
    const short = own !== undefined && !this.sender.resendHead(own.assembly, own.name);
    if (short !== this.waiting) this.pause(short);
    if (short) return;
    this.newcomers[queue] = false;
    // Nothing in this queue is sent before the reset frame, so a second repair until then would be redundant.
    if (own !== undefined) own.assembly.reset();
  }

  /** All frames of a message are sent before those of the next, so at most one message, own or proxied, is unfinished. */
  private get unfinished(): { readonly name?: number; readonly assembly: Assembly } | undefined {
    const { nodeId } = this.port;
    const assembly = this.receiver.unfinishedOf(nodeId);
    return assembly === undefined ? this.receiver.unfinishedProxied(nodeId) : { assembly };
  }

  private pause(short: boolean): void {
    this.waiting = short;
    this.port.pauseSending(short);
    if (!short) return;
    this.logger.log(
      'warning',
      'Frame memory is low: queued messages wait until the head of a fragmented message can be resent. If ' +
        'other messages do not get through either, check for a member that fails to receive.',
    );
  }
}
