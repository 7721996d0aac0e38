import type { Timer } from '../../base/clock.js';
import { messageOf } from '../../base/errors.js';
import { Fifo } from '../../base/fifo.js';
import { withName } from '../../base/node-list.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import { synchronous, type Synchronous } from '../../base/synchronous.js';
import { oneStep } from '../../base/turns.js';
import { Outbox } from '../../host/contract/outbox.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { turnsOf } from '../../host/turns/scheduler.js';
import type { DirectMessage } from '../../client/protocol/operations.js';
import { bodyOf } from '../../client/protocol/packet.js';
import { doubleAt } from '../durable/wire.js';
import { Links } from '../links/links.js';
import type { EnginePort, ReplicationMode } from '../mode.js';
import { SendQueue, type Outgoing, type SendOutcome } from './send-queue.js';
import { Kind, PROTOCOL, encode, type Envelope } from './wire.js';

export type { SendOutcome };

const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** The end of a synchronization or a catch-up has no event here, so waiting work is tried again at growing intervals up to this. */
const MAX_RETRY_MS = 200;

interface Handler {
  decode(body: Uint8Array): unknown;
  handle(request: unknown, sender: number): Synchronous;
}

/** The numbers of the last messages from one run of an engine that were handled, and refused as a stranger's. */
interface Received {
  readonly run: number;
  handled: number;
  refused: number;
}

/**
 * The messages of `sendTo`. The links lose nothing, but end with their ring. So a sender keeps each message until it has an outcome,
 * and repeats it on each new ring, and a receiver skips the numbers that it has handled. A message names the runs of both engines,
 * because a new engine does not know what the last one has handled.
 */
export class DirectMessages {
  private readonly handlers = new Map<number, Handler>();
  private readonly queues = new Map<number, SendQueue>();
  private readonly outcomes = new Fifo<readonly [Outgoing['done'], SendOutcome]>();
  private readonly inbox = new Fifo<readonly [Envelope, sender: number]>();
  /** By node. An entry outlasts the node's membership, because the sender may not have noticed that end. */
  private readonly received = new Map<number, Received>();
  private readonly outbox: Outbox;
  private readonly timer: Timer;
  private ring:
    | { readonly seq: number; readonly members: readonly number[]; readonly links: Links<Envelope> }
    | undefined;
  private lastNumber = 0;
  private retryMs = 0;
  private hasWarned = false;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: Pick<EnginePort<unknown>, 'name' | 'run' | 'participants'>,
    private readonly mode: Pick<ReplicationMode, 'isCurrent' | 'hasDiverged' | 'mayHaveChanged'>,
  ) {
    this.outbox = new Outbox(context.ring, true);
    // An ordered handler may be between two of its steps.
    this.timer = context.clock.timer(() => turnsOf(context).inOrder(oneStep(() => this.proceed())));
  }

  readonly receive: MessageReceiver = (message, sender) => {
    const datagram = bodyOf(message);
    if (doubleAt(datagram, 0) === this.ring?.seq) this.ring.links.receive(datagram, sender);
  };

  serve<Q>({ id, request }: DirectMessage<Q>, handle: (request: Q, sender: number) => Synchronous): void {
    this.handlers.set(id, { decode: (body) => request.decode(body), handle });
  }

  serves(operation: number): boolean {
    return this.handlers.has(operation);
  }

  /** It calls nothing of the service but the codec, so an ordered handler behaves alike on all nodes. */
  send<Q>(node: number, { id, request: codec }: DirectMessage<Q>, request: Q, done: Outgoing['done']): boolean {
    const body = codec.encode(request);
    const queue = this.queueTo(node);
    this.wake();
    if (queue === undefined || queue.isFull || body.length > MAX_MESSAGE_BYTES) {
      this.outcomes.push([done, queue === undefined ? 'absent' : 'full']);
      if (queue !== undefined)
        this.warn(
          `a message to node ${withName(node, this.context.log)} is not sent: keep it below 16 MiB, and wait when sendTo returns false`,
        );
      return false;
    }
    const number = ++this.lastNumber;
    const header = { kind: Kind.MESSAGE, number, fromRun: this.engine.run, toRun: queue.run, operation: id };
    queue.add({ number, bytes: encode(header, body), done });
    return !queue.isCrowded;
  }

  ringBegins(members: readonly number[], { seq }: RingId): void {
    const { nodeId, clock, ring } = this.context;
    this.endRing();
    const context = { nodeId, clock, ring, outbox: this.outbox, counters: { repairs: 0, multicasts: 0 } };
    const links = new Links(context, PROTOCOL, seq, members, (envelope, sender) => this.onEnvelope(envelope, sender));
    this.ring = { seq, members, links };
    for (const queue of this.queues.values()) queue.rewind();
    this.wake();
  }

  /** Call it when the participants have changed. */
  wake(): void {
    if (this.retryMs > 0 || !this.timer.running) this.timer.start((this.retryMs = 0));
  }

  stop(): void {
    this.endRing();
    this.timer.stop();
  }

  private endRing(): void {
    this.ring?.links.close();
    this.ring = undefined;
    this.outbox.forget();
    this.inbox.clear();
  }

  /** The run of a node's engine, if the two can exchange messages. In the replay of a log, this engine is not a participant. */
  private runOf(node: number): number | undefined {
    const participants = this.engine.participants();
    if (participants.get(this.context.nodeId)?.run !== this.engine.run || this.mode.hasDiverged) return undefined;
    return this.ring?.members.includes(node) === true ? participants.get(node)?.run : undefined;
  }

  /** Ends the messages to an engine that has left. */
  private queueTo(node: number): SendQueue | undefined {
    const run = this.runOf(node);
    const queue = this.queues.get(node);
    if (queue?.run === run) return queue;
    this.settle(queue, Infinity, 'left');
    if (run === undefined) this.queues.delete(node);
    else this.queues.set(node, new SendQueue(run));
    return this.queues.get(node);
  }

  private settle(queue: SendQueue | undefined, through: number, outcome: SendOutcome): void {
    for (const { done } of queue?.takeThrough(through) ?? []) this.outcomes.push([done, outcome]);
  }

  private onEnvelope(envelope: Envelope, sender: number): void {
    const { kind, number, toRun } = envelope;
    if (kind === Kind.MESSAGE) this.inbox.push([envelope, sender]);
    else if (toRun === this.engine.run)
      this.settle(
        this.queues.get(sender),
        number,
        kind === Kind.HANDLED ? 'handled' : kind === Kind.UNKNOWN ? 'absent' : 'left',
      );
    this.wake();
  }

  /** Only this timer calls the service, so no handler runs within another. */
  private proceed(): void {
    for (const node of [...this.queues.keys()]) this.queueTo(node);
    if (this.inbox.length + this.outcomes.length > 0) this.mode.mayHaveChanged?.();
    const isReady = !this.context.ring.synchronizing && (this.mode.isCurrent || this.mode.hasDiverged);
    if (isReady) this.handleInbox();
    // A callback that sends again must not keep this turn from ending.
    for (let count = this.outcomes.length; count > 0; count--) {
      const [done, outcome] = this.outcomes.shift()!;
      synchronous(done?.(outcome), 'the callback of sendTo');
    }
    if (isReady) return this.transmit();
    if (this.timer.running || (this.inbox.length === 0 && [...this.queues.values()].every(({ isEmpty }) => isEmpty)))
      return;
    this.timer.start((this.retryMs = Math.min(MAX_RETRY_MS, 1 + 1.25 * this.retryMs)));
  }

  private handleInbox(): void {
    for (let next; (next = this.inbox.shift()) !== undefined;) {
      const [envelope, sender] = next;
      const kind = this.handle(envelope, sender);
      this.queue(sender, encode({ ...envelope, kind, fromRun: this.engine.run, toRun: envelope.fromRun }));
    }
  }

  /** Returns the kind of the answer. An answer may be lost with its ring, so a message that was refused never gets `HANDLED` later. */
  private handle({ number, fromRun, toRun, operation, body }: Envelope, sender: number): number {
    let last = this.received.get(sender);
    if (last?.run !== fromRun) this.received.set(sender, (last = { run: fromRun, handled: 0, refused: 0 }));
    if (toRun !== this.engine.run || fromRun !== this.runOf(sender)) last.refused = Math.max(last.refused, number);
    if (number <= last.refused) return Kind.STRANGER;
    const handler = this.handlers.get(operation);
    let request;
    try {
      if (handler === undefined) throw new Error('it has no handler here');
      request = handler.decode(body);
    } catch (error) {
      this.warn(`message ${operation} from node ${withName(sender, this.context.log)} is refused: ${messageOf(error)}`);
      return Kind.UNKNOWN;
    }
    if (number <= last.handled) return Kind.HANDLED;
    last.handled = number;
    synchronous(handler.handle(request, sender), `the handler of message ${operation}`);
    return Kind.HANDLED;
  }

  private transmit(): void {
    const links = this.ring?.links;
    for (const [node, queue] of this.queues)
      for (let next; (next = queue.next()) !== undefined;) this.queue(node, next.bytes);
    if (links?.hasUnicasts === true) links.flush();
    else links?.flushWithoutUnicasts();
  }

  private queue(node: number, bytes: Uint8Array): void {
    if (node === this.context.nodeId) this.ring?.links.send(node, bytes);
    else this.ring?.links.queue(node, bytes);
  }

  /** The outcomes tell the service of each case, so the log needs only the first. */
  private warn(text: string): void {
    if (!this.hasWarned) this.context.log.log('warning', `Service ${this.engine.name}: ${text}`);
    this.hasWarned = true;
  }
}
