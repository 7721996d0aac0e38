import { CsError, responseMessage } from 'chorale/sdk';
import type { Client, MessageView, PluginContext, ServiceEngine, Timer } from 'chorale/sdk';

const HEADER = 16;
const START = 0;
const DATA = 1;
/** The length of a message on the ring, with its header. */
export const MESSAGE_BYTES = 64;
export const MAX_MS = 600_000;

export type Result = { readonly messagesPerSecond: number } | { readonly error: string };

/** On a client's request, all nodes multicast numbered messages at full speed. The client's node measures their rate. */
export class ThroughputEngine implements ServiceEngine {
  readonly id = 59;
  readonly name = 'throughput';
  readonly priority = 10;
  readonly version = 0;

  // `multicast` copies its parts, so one buffer and one list serve all messages.
  private readonly body = new DataView(new ArrayBuffer(MESSAGE_BYTES - HEADER));
  private readonly parts = [new Uint8Array(this.body.buffer)];
  private sent = 0;
  private sendsUntil = 0;
  private isSending = false;

  /** The number that each node sends next. A node's messages arrive in bursts, so `last` saves most lookups. */
  private readonly senders = new Map<number, { readonly nodeId: number; next: number }>();
  private last: { readonly nodeId: number; next: number } | undefined;
  private delivered = 0;

  private client: Client | undefined;
  private since = { ms: 0, delivered: 0 };
  private readonly warmUp: Timer;
  private readonly end: Timer;

  constructor(private readonly context: PluginContext) {
    const { clock } = context;
    this.warmUp = clock.timer(() => (this.since = { ms: clock.now(), delivered: this.delivered }));
    this.end = clock.timer(() => {
      const { ms, delivered } = this.since;
      this.answer({ messagesPerSecond: Math.round((1000 * (this.delivered - delivered)) / (clock.now() - ms)) });
    });
  }

  readonly messages = [
    (message: MessageView): void => {
      this.sendsUntil = Math.max(this.sendsUntil, this.context.clock.now() + message.u32(HEADER));
      if (!this.isSending) this.send();
    },
    // Every node runs this for every message, so it reads in place and allocates nothing.
    (message: MessageView, nodeId: number): void => {
      const number = message.i32(HEADER);
      if (this.last?.nodeId !== nodeId) {
        this.last = this.senders.get(nodeId) ?? { nodeId, next: number };
        this.senders.set(nodeId, this.last);
      }
      if (this.last.next !== number) this.answer({ error: `a message of node ${nodeId} is out of sequence` });
      this.last.next = (number + 1) | 0;
      this.delivered++;
    },
  ];

  readonly requests = [
    (client: Client, request: MessageView): void => {
      const [totalMs, warmUpMs] = [request.u32(HEADER), request.u32(HEADER + 4)];
      if (totalMs <= warmUpMs || totalMs > MAX_MS) throw new CsError('ERR_INVALID_PARAM', 'the duration is invalid');
      if (this.client !== undefined) throw new CsError('ERR_BUSY', 'another client is measuring');
      this.client = client;
      this.warmUp.start(warmUpMs);
      this.end.start(totalMs);
      this.context.ring.multicast(START, [request.copy(HEADER, 4)]);
    },
  ];
  // The request multicasts, so it waits until the ring has room.
  readonly flowControlled = new Set([0]);
  readonly patient = this.flowControlled;

  clientDisconnected(client: Client): void {
    if (client === this.client) this.client = undefined;
  }

  configurationChanged(): void {
    // The measurement fails, so the flood can end.
    this.sendsUntil = 0;
    this.senders.clear();
    this.last = undefined;
    this.answer({ error: 'the membership has changed' });
  }

  /** Fills the send queue, and again whenever the ring has taken from it. */
  private readonly send = (): void => {
    const { ring, clock } = this.context;
    this.isSending = clock.now() < this.sendsUntil;
    if (!this.isSending) return;
    while (ring.multicast(DATA, this.parts)) this.body.setInt32(0, ++this.sent, true);
    ring.whenRoom(this.send);
  };

  private answer(result: Result): void {
    this.client?.respond([responseMessage(0, new TextEncoder().encode(JSON.stringify(result)))]);
    this.client = undefined;
  }
}
