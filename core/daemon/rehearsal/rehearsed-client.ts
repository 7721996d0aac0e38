import { CsErrorCode } from '../../base/errors.js';
import { MessageView } from '../../base/message-view.js';
import { MessageReader } from '../../client/cpg/events.js';
import { MulticastEntry } from '../../client/cpg/multicast-entry.js';
import { clientPoller } from '../../client/libqb/poller.js';
import { CpgGuarantee, LISTS, nameField, RequestId, ResponseId, Size } from '../../protocol/cpg.js';
import { request } from '../../protocol/packet.js';
import type { ServiceConnection } from '../../protocol/service-connection.js';

const GROUP = nameField(new TextEncoder().encode('rehearsal'));
const SHORT = messageOf(64);
/** More than a frame or a packet holds. */
const LONG = messageOf(3000);
/** One exchange in so many is one of as many messages, of which the last is long. */
const BURST = 16;
/** One answer in so many does not come in time. */
const SILENT = 4;

/** What is multicast, and the request with which libcpg does that. */
interface Message {
  readonly data: Uint8Array;
  readonly request: Uint8Array;
}

/** A client of cpg that sends messages to its own group. */
export class RehearsedClient {
  private heard: (messages: number) => void = () => undefined;
  private readonly entry = new MulticastEntry(CpgGuarantee.AGREED);
  private readonly reader = new MessageReader();
  /** Messages that have not come back yet. */
  private awaited = 0;
  /** Chances to answer, and answers of this exchange. */
  private chances = 0;
  private answers = 0;

  /**
   * @param pid what the group knows it by
   * @param usesLists as `chorale/cpg` does; false: each message goes by itself, as with libcpg
   */
  constructor(
    private readonly connection: ServiceConnection,
    private readonly pid: number,
    private readonly usesLists: boolean,
  ) {
    connection.onEvent((event) => this.heard(this.messagesIn(event)));
  }

  /** Resolves when the daemon takes its messages. */
  async join(): Promise<void> {
    const local = request(RequestId.LOCAL_GET, Size.LOCAL_GET_WITH_LISTS).u32(16, this.usesLists ? LISTS : 0);
    await this.connection.request(local.bytes);
    const join = request(RequestId.JOIN, 168).put(16, GROUP).u32(152, this.pid).bytes;
    // On a busy machine the ring may just be formed anew.
    while (MessageView.over(await this.connection.request(join)).i32(16) === CsErrorCode.ERR_TRY_AGAIN);
  }

  /**
   * Sends a message, or some, each time that all before have come back; resolves to how many that were, without answers.
   * Rejects when the connection has ended.
   */
  exchange(times: number): Promise<number> {
    this.answers = 0;
    return new Promise((resolve, reject) => {
      let turn = 0;
      let came = 0;
      const next = (): void => {
        this.awaited = turn++ % BURST === BURST - 1 ? BURST : 1;
        try {
          for (let i = 1; i <= this.awaited; i++) this.send(i === BURST ? LONG : SHORT);
        } catch (error) {
          reject(error as Error);
        }
      };
      this.heard = (messages) => {
        came += messages;
        this.awaited -= messages;
        if (this.awaited > 0) return;
        if (turn < times) next();
        else resolve(came - this.answers);
      };
      next();
    });
  }

  /** Sends another message before the last one is read, as a program of its own has by now; not always. */
  answer(): void {
    if (this.awaited === 0 || this.chances++ % SILENT === 0) return;
    this.answers++;
    this.awaited++;
    this.send(SHORT);
    // The daemon is not told at the end of this turn: it is waiting in it.
    clientPoller().wakeups.flush();
  }

  close(): void {
    this.connection.close();
  }

  private send(message: Message): void {
    const isSent = this.usesLists && this.connection.sendEntry?.(this.entry.of(message.data)) === true;
    if (!isSent) this.connection.send(message.request);
  }

  /** None in what tells of the group or the ring. */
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
