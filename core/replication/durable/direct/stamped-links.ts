import { Fifo } from '../../../base/fifo.js';
import type { CausalLog } from '../../../host/causal/causal-log.js';
import { decodePositions, encodePositions, merged, type Stamp } from '../../../host/causal/stamp.js';
import type { Links } from '../../links/links.js';
import { Kind, encode, type CausalMessage, type Message, type StampMessage } from './messages.js';

interface Outgoing {
  readonly node: number;
  readonly message: Uint8Array;
  /** The number of this node's last multicast before it. */
  readonly after: number;
}

interface Incoming {
  readonly waiting: Fifo<CausalMessage | StampMessage>;
  stamp: Stamp | undefined;
}

/** Carries entries and operations over the links in causal order. core/host/causal/README.md has the rules. */
export class StampedLinks {
  private readonly outgoing = new Fifo<Outgoing>();
  /** By node. A stamp applies to the rest of its stream, so only its changes are sent. */
  private readonly sent = new Map<number, Stamp>();
  private readonly incoming = new Map<number, Incoming>();
  private readonly retry: () => void;

  constructor(
    private readonly causal: CausalLog,
    private readonly links: Links<Message>,
    private readonly deliver: (message: CausalMessage, sender: number, stamp: Stamp | undefined) => void,
  ) {
    this.retry = causal.retrying(() => this.proceed());
  }

  /** Sends when this node's earlier multicasts have their frames, which the stamp has to name. */
  send(node: number, message: Uint8Array): void {
    this.outgoing.push({ node, message, after: this.causal.order.own.last });
    if (!this.sendWaiting()) this.retry();
  }

  /** For the leader's decisions. Its stamp includes those of the entries that it has received. */
  sendToOthers(message: Uint8Array, stamp: Stamp): void {
    for (const node of this.links.peers.keys()) this.sendStamp(node, stamp);
    this.links.sendToOthers(message);
  }

  receive(message: CausalMessage | StampMessage, sender: number): void {
    let stream = this.incoming.get(sender);
    if (stream === undefined) this.incoming.set(sender, (stream = { waiting: new Fifo(), stamp: undefined }));
    stream.waiting.push(message);
    if (!this.deliverWaiting(stream, sender)) this.retry();
  }

  /** Returns true if nothing waits any longer. */
  proceed(): boolean {
    let isDone = true;
    for (const [sender, stream] of this.incoming) isDone = this.deliverWaiting(stream, sender) && isDone;
    return this.sendWaiting() && isDone;
  }

  close(): void {
    this.outgoing.clear();
    this.incoming.clear();
  }

  private sendWaiting(): boolean {
    const { outgoing, causal, links } = this;
    for (let next; (next = outgoing.at(0)) !== undefined; outgoing.shift()) {
      if (!causal.order.own.isDelivered(next.after)) return false;
      if (links.peers.has(next.node)) this.sendStamp(next.node, causal.stamp);
      links.send(next.node, next.message);
    }
    return true;
  }

  private sendStamp(node: number, stamp: Stamp): void {
    const last = this.sent.get(node);
    if (stamp === last) return;
    this.sent.set(node, stamp);
    const changed = [...stamp.logs].filter(([key, position]) => position !== last?.logs.get(key));
    this.links.queue(node, encode.stamp(stamp.frame, encodePositions(changed)));
  }

  /** An entry is stored only after the messages that it follows, so it cannot survive a failure that they do not. */
  private deliverWaiting(stream: Incoming, sender: number): boolean {
    for (let next; (next = stream.waiting.at(0)) !== undefined;) {
      if (next.kind === Kind.STAMP && !this.causal.order.hasFrame(next.frame)) return false;
      stream.waiting.shift();
      if (next.kind === Kind.STAMP) this.onStamp(stream, next);
      else this.deliver(next, sender, stream.stamp);
    }
    return true;
  }

  private onStamp(stream: Incoming, { frame, positions }: StampMessage): void {
    const changed = decodePositions(positions);
    for (const [key, position] of changed) this.causal.order.see(key, position);
    stream.stamp = { frame, logs: stream.stamp === undefined ? changed : merged(stream.stamp.logs, changed) };
  }
}
