import { CsErrorCode } from '../../base/errors.js';
import { MessageView } from '../../base/message-view.js';
import { MessageReader } from '../../client/cpg/events.js';
import { MulticastEntry } from '../../client/cpg/multicast-entry.js';
import { clientPoller } from '../../client/libqb/poller.js';
import { CpgGuarantee, LISTS, nameField, RequestId, ResponseId, Size } from '../../protocol/cpg.js';
import { request } from '../../protocol/packet.js';
import type { ServiceConnection } from '../../protocol/service-connection.js';

const GROUP = nameField(new TextEncoder().encode('warm-up'));
const SHORT = messageOf(64);
/** Longer than a frame or a packet. */
const LONG = messageOf(3000);
/** Every BURST-th exchange is a burst of BURST messages, of which the last is long. */
const BURST = 16;
/** One in this many replies is skipped, as if it were late. */
const SKIP_EVERY = 4;

/** A payload, and the libcpg request that multicasts it. */
interface Message {
  readonly data: Uint8Array;
  readonly request: Uint8Array;
}

/** A client of cpg that sends messages to its own group. */
export class WarmUpClient {
  private onDelivered: (messages: number) => void = () => undefined;
  private readonly entry = new MulticastEntry(CpgGuarantee.AGREED);
  private readonly reader = new MessageReader();
  /** Messages sent but not yet delivered. */
  private awaited = 0;
  /** Opportunities to reply, and replies sent in this exchange. */
  private chances = 0;
  private answers = 0;

  /**
   * @param pid the client's pid in the group
   * @param usesLists send message lists like `chorale/cpg`, not single messages like libcpg
   */
  constructor(
    private readonly connection: ServiceConnection,
    private readonly pid: number,
    private readonly usesLists: boolean,
  ) {
    connection.onEvent((event) => this.onDelivered(this.messagesIn(event)));
  }

  /** Resolves when the client has joined its group. */
  async join(): Promise<void> {
    const local = request(RequestId.LOCAL_GET, Size.LOCAL_GET_WITH_LISTS).u32(16, this.usesLists ? LISTS : 0);
    await this.connection.request(local.bytes);
    const join = request(RequestId.JOIN, 168).put(16, GROUP).u32(152, this.pid).bytes;
    // On a busy machine the ring may be re-forming.
    while (MessageView.over(await this.connection.request(join)).i32(16) === CsErrorCode.ERR_TRY_AGAIN);
  }

  /**
   * Sends a message or a burst `times` times, each after all earlier messages were delivered. Resolves to the number of messages, not
   * counting replies. Rejects if the connection has ended.
   */
  exchange(times: number): Promise<number> {
    this.answers = 0;
    return new Promise((resolve, reject) => {
      let turn = 0;
      let delivered = 0;
      const next = (): void => {
        this.awaited = turn++ % BURST === BURST - 1 ? BURST : 1;
        try {
          for (let i = 1; i <= this.awaited; i++) this.send(i === BURST ? LONG : SHORT);
        } catch (error) {
          reject(error as Error);
        }
      };
      this.onDelivered = (messages) => {
        delivered += messages;
        this.awaited -= messages;
        if (this.awaited > 0) return;
        if (turn < times) next();
        else resolve(delivered - this.answers);
      };
      next();
    });
  }

  /** Usually sends another message before the last one is read, as a client in a separate process would have by now. */
  answer(): void {
    if (this.awaited === 0 || this.chances++ % SKIP_EVERY === 0) return;
    this.answers++;
    this.awaited++;
    this.send(SHORT);
    // Wake the daemon now: it is waiting within this event loop iteration.
    clientPoller().wakeups.flush();
  }

  close(): void {
    this.connection.close();
  }

  private send(message: Message): void {
    const isSent = this.usesLists && this.connection.sendEntry?.(this.entry.of(message.data)) === true;
    if (!isSent) this.connection.send(message.request);
  }

  /** Returns 0 for group and ring membership events. */
  private messagesIn(event: Uint8Array): number {
    if (event[0] !== ResponseId.DELIVERIES) return event[0] === ResponseId.DELIVER_EVENT ? 1 : 0;
    const messages = this.reader.read(MessageView.over(event));
    return Array.isArray(messages) ? messages.length : 1;
  }
}

function messageOf(bytes: number): Message {
  const packet = request(RequestId.MCAST, Size.REQUEST_MCAST + bytes)
    .u32(24, CpgGuarantee.AGREED)
    .u32(32, bytes);
  return { data: new Uint8Array(bytes), request: packet.bytes };
}
