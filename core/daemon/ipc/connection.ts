import { lengthOf } from '../../base/bytes.js';
import { FAR_BEHIND_BYTES, ReaderState } from '../../base/reader-state.js';
import { CsErrorCode } from '../../base/errors.js';
import {
  MAX_CLIENT_MESSAGE_BYTES,
  REQUEST_HEADER_BYTES,
  responseMessage,
} from '../../client/protocol/client-message.js';
import type { ChannelLoad, ClientChannel, ClientPort, Credentials } from '../../host/contract/client-transport.js';
import { OrderedRequests, type MulticastOrder, type Multicaster } from '../../host/clients/multicast-order.js';
import { ClientBacklog, type BacklogPool } from '../../host/queues/client-backlog.js';
import { BAD_MESSAGE, NO_MESSAGE, type Carrier } from './carrier.js';
import { FlowControl } from '../../client/protocol/libqb/layout.js';
import type { EventList, SharedEvent } from '../../client/protocol/list.js';

/** The request id with which a client asks to be disconnected. */
const DISCONNECT = -3;
/** More than the buffers of a connection can hold. A client can keep its shared memory after it has closed its socket. */
const MAX_LAST_BYTES = 4 * MAX_CLIENT_MESSAGE_BYTES;

/** The server as a connection sees it. */
export interface ConnectionHost {
  /** A request of any connection is being handled. */
  handling: boolean;
  readonly pool: BacklogPool;
  readonly order: MulticastOrder;
  /** Requests handled per client and round. */
  readonly requestsAtOnce: number;
  /** The connection has queued messages: schedule a `flush`. */
  queued(connection: Connection): void;
  /** The client has got its first event since its last request, outside the handling of a request. That is usually a reply from the ring. */
  answered(connection: Connection): void;
  /** The client lags behind its group, or holds it. */
  fellBehind(connection: Connection): void;
  /** The connection is `ready`: schedule a `serve`. */
  due(connection: Connection): void;
  /** Logs the reason and disconnects the client. The removal is deferred, because the node may be handling something. */
  drop(connection: Connection, why: string): void;
  /** The service or the client has ended the connection. */
  remove(connection: Connection): void;
}

export interface ConnectionStatus extends ChannelLoad {
  readonly service: string;
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** The client's process name from /proc. */
  readonly procname: string;
  readonly requests: number;
  readonly responses: number;
  readonly events: number;
  readonly queuedBytes: number;
  /** The flow control value, and how often flow control was enabled. */
  readonly flowControl: number;
  readonly flowControlCount: number;
}

/** The server's side of one client's connection to one service. It never blocks on the client. */
export class Connection implements ClientChannel, Multicaster {
  /** Requests remain that exceeded the last round's limit. */
  ready = false;
  /** The client has disconnected; the requests that it sent before are still handled. */
  dying = false;
  open = true;
  isFarBehind = false;
  private port: ClientPort | undefined;
  private requests: OrderedRequests | undefined;
  private carrier: Carrier | undefined;
  private readonly backlog: ClientBacklog;
  /** Length of the request that waits for the ring, or -1, and whether it may be retried. */
  private held = -1;
  private resumed = false;
  /** The part of `counts.requests` that is not held. */
  private handled = 0;
  /** The client is being disconnected: nothing is read or written any more. */
  private cut = false;
  /** The size of the requests that were read since the disconnect. */
  private lastBytes = 0;
  /** The service knows that the client is gone, and that its last requests wait. */
  private isExiting = false;
  /** The client has got no event since its last request. */
  private hasAsked = false;
  private flowControl: number = FlowControl.OPEN;
  /** The client may send, but its requests stay unread. */
  private isDeferred = false;
  /** The service wants no more multicasts for now. */
  private isRefused = false;
  /** The library is told to refuse multicasts, for that reason or because of the client's own backlog. */
  private lagging = false;
  private readonly counts = { requests: 0, responses: 0, events: 0, sendRetries: 0, flowControlCount: 0 };

  constructor(
    private readonly host: ConnectionHost,
    readonly service: string,
    readonly socket: number,
    readonly credentials: Credentials,
    readonly procname: string,
  ) {
    this.backlog = new ClientBacklog(host.pool, {
      queued: () => host.queued(this),
      stateChanged: (state) => this.stateChanged(state),
      overflowed: (why) => host.drop(this, why),
    });
  }

  get load(): ChannelLoad {
    const { responses, events } = this.backlog;
    return { queued: responses.length + events.length, sendRetries: this.counts.sendRetries, receiveRetries: 0 };
  }

  /** Starts reading requests and flushes messages queued so far. Flow control is open until its next change. */
  attach(port: ClientPort, carrier: Carrier): void {
    this.port = port;
    this.carrier = carrier;
    this.requests = new OrderedRequests(this.host.order, port, () => {
      this.resumed = true;
      this.host.due(this);
    });
    if (port.hasBulk === true) this.host.order.add(port.pid, this);
    carrier.attach(port.merging);
    this.flush();
  }

  get name(): string {
    return `client ${this.credentials.pid} (${this.procname}) of service ${this.service}`;
  }

  /** False as soon as messages are discarded, which precedes the removal of a dropped client. */
  get isWritable(): boolean {
    return this.open && !this.cut && !this.dying;
  }

  get queuedBytes(): number {
    return this.backlog.bytes;
  }

  get status(): ConnectionStatus {
    const { service, credentials, procname, counts, load, queuedBytes } = this;
    return { service, ...credentials, procname, ...counts, ...load, queuedBytes, flowControl: this.flowControlWord };
  }

  /** Handles pending requests up to the host's limit, and sets `ready` if more could be handled now. */
  serve(): void {
    this.ready = false;
    if (this.blocked) this.carrier?.postpone?.();
    else this.serveRound();
    if (!this.dying || this.isExiting || this.ready || !this.hasAcceptedRequests) return;
    this.isExiting = true;
    this.port!.exiting?.();
  }

  private serveRound(): void {
    const { host } = this;
    const limit = host.requestsAtOnce;
    if (!this.requests!.isEmpty) {
      host.handling = true;
      this.requests!.submit();
      host.handling = false;
    }
    for (let done = 0; this.open && !this.blocked; done++) {
      if (done >= limit) {
        this.ready = this.held >= 0 || this.carrier!.more;
        break;
      }
      if (!this.next()) break;
    }
    if (this.open && this.carrier!.fault !== undefined) host.drop(this, this.carrier!.fault);
    if (this.port?.hasBulk === true) host.order.advanced(this.port.pid);
  }

  mark(): number | undefined {
    const waiting = this.carrier?.waiting ?? 0;
    return this.held >= 0 || waiting > 0 ? this.counts.requests + waiting : undefined;
  }

  hasPassed(mark: number): boolean {
    return this.handled >= mark || this.mark() === undefined;
  }

  /** A request is in shared memory, though the poller may not have reported it yet. */
  get hasRequest(): boolean {
    return this.open && !this.blocked && this.carrier?.more === true;
  }

  /** The client can send multicasts without waiting for anything. Any other client waits for its replies. */
  get canFlood(): boolean {
    return this.port?.hasBulk === true;
  }

  /** The request that was read last waits for room in the ring's queue. */
  get waitsForRing(): boolean {
    return this.held >= 0;
  }

  get hasUnreadEvents(): boolean {
    return this.carrier?.hasUnreadEvents === true;
  }

  /** Requests that wait in shared memory. */
  get unread(): number {
    return this.carrier?.unread ?? 0;
  }

  /** Requests wait for the ring, and the client library may have reported them as sent. */
  get hasAcceptedRequests(): boolean {
    return !this.cut && this.port?.hasUnanswered === true && this.hasWork;
  }

  private get hasWork(): boolean {
    return this.held >= 0 || this.carrier?.more === true || this.requests?.isEmpty === false;
  }

  /** A request is held, and `resume` will follow soon. */
  get awaitsTurn(): boolean {
    return this.port?.awaitsTurn === true;
  }

  private get maxMessage(): number {
    return this.carrier?.offer.maxMessage ?? MAX_CLIENT_MESSAGE_BYTES;
  }

  private get blocked(): boolean {
    return this.cut || this.isDeferred || this.flowControl !== FlowControl.OPEN || (this.held >= 0 && !this.resumed);
  }

  respond(parts: readonly Uint8Array[]): void {
    if (!this.isWritable) return;
    this.counts.responses++;
    if (lengthOf(parts) > this.maxMessage) parts = [responseMessage(0, undefined, CsErrorCode.ERR_TOO_BIG)];
    if (this.carrier !== undefined && this.backlog.responses.length === 0 && this.carrier.respond(parts)) return;
    this.backlog.queueResponse(parts);
  }

  event(parts: readonly Uint8Array[], joined = false, shared?: SharedEvent): void {
    if (!this.isWritable) return;
    this.counts.events++;
    if (this.hasAsked && !this.host.handling) this.host.answered(this);
    this.hasAsked = false;
    this.backlog.event(this.carrier, parts, joined, shared);
    // It would stay at the head of the queue for ever.
    if (this.backlog.events.length > 0 && lengthOf(parts) > this.maxMessage)
      this.host.drop(this, `an event of ${lengthOf(parts)} bytes exceeds the ${this.maxMessage} that it accepts`);
  }

  eventList(list: EventList): void {
    if (!this.isWritable) return;
    this.counts.events += list.count;
    this.backlog.eventList(this.carrier, list);
  }

  refuseMulticasts(refuses: boolean): void {
    this.isRefused = refuses;
    this.applyThrottle();
  }

  /** The client has closed its socket. Its output is discarded, because a backlog would hold its group, and end in its removal. */
  hungUp(): void {
    if (this.dying) return;
    this.dying = true;
    this.carrier?.hungUp?.();
    this.backlog.clear();
  }

  resume(): void {
    this.resumed = true;
    this.requests?.resume();
    if (!this.open || this.cut) return;
    if (!this.host.handling) this.serve();
    else this.ready = true;
    if (this.ready || this.dying) this.host.due(this);
  }

  /** Called after the service host has closed its side. */
  end(): void {
    if (!this.open) return;
    this.port = undefined;
    this.flush();
    this.host.remove(this);
  }

  cutOff(): void {
    this.cut = true;
    this.backlog.clear();
  }

  setFlowControl(value: number, isDeferred: boolean): void {
    if (value === this.flowControl && isDeferred === this.isDeferred) return;
    if (value !== FlowControl.OPEN && value !== this.flowControl) this.counts.flowControlCount++;
    this.flowControl = value;
    this.isDeferred = isDeferred;
    this.carrier?.setFlowControl(this.flowControlWord);
    this.ready = this.carrier !== undefined && !this.blocked && this.hasWork;
    if (this.ready) this.host.due(this);
  }

  /** Requests that a throttled client has already sent are still handled: it may be waiting for a response before it reads events. */
  private applyThrottle(): void {
    const value = this.isRefused || this.backlog.throttle.isClosed;
    if (value === this.lagging) return;
    if (value) this.counts.flowControlCount++;
    this.lagging = value;
    this.carrier?.setFlowControl(this.flowControlWord);
  }

  /** The value that the client sees. */
  private get flowControlWord(): number {
    return this.lagging && this.flowControl === FlowControl.OPEN ? FlowControl.LIMITED : this.flowControl;
  }

  /** Sends as many queued messages as fit. Returns true if none remain. */
  flush(): boolean {
    const { carrier, counts, backlog } = this;
    const { responses } = backlog;
    if (!this.open || this.cut || carrier === undefined) return true;
    if (responses.length > 0) responses.flush({ event: carrier.respond.bind(carrier), readMark: 0 });
    if (responses.length > 0) counts.sendRetries++;
    if (backlog.flush(carrier, performance.now())) this.isFarBehind = false;
    else this.isFarBehind ||= backlog.bytes >= FAR_BEHIND_BYTES;
    if (backlog.events.length > 0) counts.sendRetries++;
    if (carrier.fault !== undefined) {
      this.host.drop(this, carrier.fault);
      return true;
    }
    this.applyThrottle();
    return this.queuedBytes === 0;
  }

  /** Releases all resources and notifies the service of the disconnect. */
  close(): void {
    if (!this.open) return;
    this.open = false;
    this.backlog.clear();
    this.held = -1;
    this.port?.close(this.cut && !this.dying);
    this.carrier?.close();
    this.carrier = undefined;
    this.requests?.close();
    this.host.order.delete(this.credentials.pid, this);
  }

  /** Handles one request; returns false if there is none. */
  private next(): boolean {
    if (this.held >= 0) {
      this.offer(this.held);
      return true;
    }
    const carrier = this.carrier!;
    const length = carrier.next();
    if (length === NO_MESSAGE) return false;
    if (length === BAD_MESSAGE) {
      this.host.drop(this, 'its request is malformed: it has corrupted the shared memory');
      return false;
    }
    if (this.dying && (this.lastBytes += length) > MAX_LAST_BYTES) {
      this.host.drop(this, 'it has closed its socket, but goes on sending');
      return false;
    }
    const { data, offset } = carrier.request;
    if (length >= REQUEST_HEADER_BYTES && data.getInt32(offset, true) === DISCONNECT) {
      this.host.remove(this);
      return false;
    }
    this.hasAsked = !this.canFlood;
    this.counts.requests += carrier.merged || 1;
    this.backlog.throttle.requested(length);
    this.applyThrottle();
    this.offer(length);
    return true;
  }

  private offer(length: number): void {
    const { host } = this;
    const carrier = this.carrier!;
    this.resumed = false;
    host.handling = true;
    const { bytes, data, offset } = carrier.request;
    const done = this.requests!.request(bytes, data, offset, length, carrier.shared);
    host.handling = false;
    // The request may have closed the connection and unmapped its memory.
    if (!this.open) return;
    if (done) {
      this.held = -1;
      this.handled = this.counts.requests;
      carrier.done();
    } else if (this.held < 0) {
      this.held = length;
      carrier.keep?.();
    }
  }

  private stateChanged(state: number): void {
    if (state !== ReaderState.KEEPS_UP) {
      this.isFarBehind = true;
      this.host.fellBehind(this);
    }
    this.port?.backlog?.(state);
  }
}
