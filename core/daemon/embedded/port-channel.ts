import { receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import { concat } from '../../base/bytes.js';
import { CsError, adviceOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { ClientChannel, ClientGate, ClientPort } from '../../host/contract/client-transport.js';
import { OrderedRequests, type MulticastOrder, type Multicaster } from '../../host/clients/multicast-order.js';
import { ClientBacklog, type BacklogPool } from '../../host/queues/client-backlog.js';
import type { EventBuffer } from '../../host/queues/event-queue.js';
import type { EventList, SharedEvent } from '../../client/protocol/list.js';
import type { PortAnswer, PortRequest } from '../../client/protocol/embedded.js';

/** Further events stay in the backlog while the program has not taken this much. */
const WINDOW_BYTES = 1024 * 1024;
/** The window for the last events of a connection that the node ends. They are copied in one turn. */
const LAST_WINDOW_BYTES = 64 * 1024 * 1024;
/** The polling interval for a full window, and its maximum for a program that does not read. */
const RETRY_MS = 1;
const MAX_RETRY_MS = 16;

export interface PortClient {
  readonly service: string;
  readonly port: MessagePort;
  readonly unread: Int32Array;
}

/** The node's end of a connection from its own program. It treats a slow reader as the daemon does. */
export class PortChannel implements ClientChannel, Multicaster {
  private session: ClientPort | undefined;
  private readonly requests: PortRequest[] = [];
  private ordered: OrderedRequests | undefined;
  /** Counts the requests that have left `requests`. */
  private handled = 0;
  /** Another call waits for this many. Its program may read no events meanwhile, so they are not throttled. */
  private awaited = 0;
  private answers: PortAnswer[] = [];
  private isHeld = false;
  private isEnded = false;
  private retry: NodeJS.Timeout | undefined;
  private retryMs = RETRY_MS;
  /** The program has closed the connection before its last requests were handled. */
  private isExiting = false;
  private windowBytes = WINDOW_BYTES;
  private readonly backlog: ClientBacklog;
  private readonly buffer: EventBuffer;

  constructor(
    private readonly client: PortClient,
    pool: BacklogPool,
    private readonly order: MulticastOrder,
    private readonly log: Logger,
  ) {
    this.backlog = new ClientBacklog(pool, {
      queued: () => void (this.retry ??= setTimeout(this.poll, (this.retryMs = RETRY_MS))),
      stateChanged: (state) => this.session?.backlog?.(state),
      overflowed: (why) => this.overflowed(why),
    });
    this.buffer = {
      event: (parts) => this.post(parts),
      get readMark() {
        return Atomics.load(client.unread, 0);
      },
    };
  }

  open(gate: ClientGate): void {
    const { port, service } = this.client;
    this.queue({ kind: 'opened' });
    try {
      this.session = gate.open(service, { pid: process.pid, uid: process.getuid!(), gid: process.getgid!() }, this);
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
      this.answers.length = 0;
      return this.end(error);
    }
    this.ordered = new OrderedRequests(this.order, this.session, () => setImmediate(this.released));
    if (this.session.hasBulk === true) this.order.add(process.pid, this);
    port.on('message', (request: PortRequest) => {
      if (this.isEnded) return;
      this.requests.push(request);
      if (this.requests.length === 1) this.offer();
    });
    port.once('close', () => this.portClosed());
  }

  /** Node.js reads the ports in any order, so this one may have messages that were posted before the other call. */
  mark(): number | undefined {
    const { requests } = this;
    for (let got; !this.isEnded && (got = receiveMessageOnPort(this.client.port)) !== undefined;)
      requests.push(got.message as PortRequest);
    if (requests.length === 0) return undefined;
    this.awaited = this.handled + requests.length;
    this.offer();
    return requests.length > 0 ? this.awaited : undefined;
  }

  hasPassed(mark: number): boolean {
    return this.handled >= mark || this.requests.length === 0;
  }

  respond(parts: readonly Uint8Array[]): void {
    this.queue({ kind: 'response', bytes: concat(parts) });
  }

  event(parts: readonly Uint8Array[], _joined?: boolean, shared?: SharedEvent): void {
    if (!this.isEnded) this.backlog.event(this.buffer, parts, false, shared);
  }

  eventList(list: EventList): void {
    if (!this.isEnded) this.backlog.eventList(this.buffer, list);
  }

  resume(): void {
    this.isHeld = false;
    this.ordered?.resume();
    this.offer();
  }

  end(reason: CsError): void {
    this.windowBytes = LAST_WINDOW_BYTES;
    this.backlog.events.flush(this.buffer);
    this.forgetRequests();
    this.queue({ kind: 'ended', code: reason.code, advice: adviceOf(reason) });
    this.isEnded = true;
  }

  private post(parts: readonly Uint8Array[]): boolean {
    if (Atomics.load(this.client.unread, 0) >= this.windowBytes) return false;
    const bytes = concat(parts);
    Atomics.add(this.client.unread, 0, bytes.length);
    this.queue({ kind: 'event', bytes });
    return true;
  }

  private readonly poll = (): void => {
    const before = this.backlog.bytes;
    const isEmpty = this.backlog.flush(this.buffer, performance.now());
    this.retryMs = this.backlog.bytes < before ? RETRY_MS : Math.min(2 * this.retryMs, MAX_RETRY_MS);
    this.retry = isEmpty ? undefined : setTimeout(this.poll, this.retryMs);
    this.offer();
  };

  private overflowed(why: string): void {
    const text = `client of service ${this.client.service} is disconnected: ${why}`;
    this.log.log('warning', `This program's ${text}`);
    this.end(new CsError('ERR_LIBRARY', `this ${text}; read events faster, and do not block the event loop`));
  }

  /** The program was told that its multicasts are accepted, so a slow reader must not cause their loss. */
  private portClosed(): void {
    this.isEnded = true;
    clearTimeout(this.retry);
    this.backlog.clear();
    if (this.isIdle || this.session!.hasUnanswered !== true) return this.close();
    this.isExiting = true;
    this.session!.exiting?.();
    this.offer();
  }

  private offer(): void {
    const { throttle } = this.backlog;
    const ordered = this.ordered!;
    let done = 0;
    ordered.submit();
    for (const { bytes, answered, wantsDrained } of this.requests) {
      const isThrottled = !answered && throttle.isClosed && !this.isEnded && this.handled + done >= this.awaited;
      if (this.isHeld || isThrottled) break;
      this.isHeld = !ordered.request(bytes, new DataView(bytes.buffer), 0, bytes.length);
      if (this.isHeld) break;
      throttle.requested(bytes.length);
      if (wantsDrained) this.queue({ kind: 'drained' });
      done++;
    }
    this.requests.splice(0, done);
    this.handled += done;
    if (this.session!.hasBulk === true) this.order.advanced(process.pid);
    if (this.isExiting && this.isIdle) this.close();
  }

  private readonly released = (): void => {
    this.isHeld = false;
    this.offer();
  };

  private get isIdle(): boolean {
    return this.requests.length === 0 && this.ordered!.isEmpty;
  }

  private close(): void {
    this.isExiting = false;
    this.forgetRequests();
    this.session!.close();
  }

  private forgetRequests(): void {
    this.requests.length = 0;
    this.ordered?.close();
    this.order.delete(process.pid, this);
  }

  private queue(answer: PortAnswer): void {
    if (this.isEnded) return;
    if (this.answers.push(answer) === 1) process.nextTick(this.flush);
  }

  /** One message for all answers of a turn: each costs the program a wake-up. */
  private readonly flush = (): void => {
    const { answers } = this;
    if (answers.length === 0) return;
    this.answers = [];
    this.client.port.postMessage(answers);
    if (this.isEnded) this.client.port.close();
  };
}
