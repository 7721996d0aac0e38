import { concat, u32At } from '../../../core/base/bytes.js';
import type { Clock, Timer } from '../../../core/base/clock.js';
import { CsErrorCode } from '../../../core/base/errors.js';
import { Fifo } from '../../../core/base/fifo.js';
import type { ClientChannel, ClientGate, ClientPort } from '../../../core/host/contract/client-transport.js';
import { ClientBacklog, type BacklogPool } from '../../../core/host/queues/client-backlog.js';
import { CpgGuarantee, RequestId, ResponseId, Size, nameField } from '../../../core/services/cpg/protocol.js';
import type { EventList, SharedEvent } from '../../../core/client/protocol/list.js';
import { request } from '../../../core/client/protocol/packet.js';

const STEP_MS = 5;
/** The buffer for events is scaled down with the limits. That for requests decides how long a sender is refused. */
const BUFFER_BYTES = 64 * 1024;
const REQUEST_BUFFER_BYTES = 1024 * 1024;

export interface PacedMemberOptions {
  readonly gate: ClientGate;
  readonly pool: BacklogPool;
  readonly clock: Clock;
  readonly group: string;
  readonly pid: number;
  readonly messageBytes: number;
}

/**
 * A libcpg program that reads and sends at given speeds, with its connection: finite buffers, the flow control word, and the
 * daemon's own backlog. Its messages are numbered from 0.
 */
export class PacedMember implements ClientChannel {
  /** In bytes per millisecond. */
  readRate = Infinity;
  sendRate = 0;
  /** It dispatches nothing until this many more multicasts have been accepted. */
  mustSend = 0;
  /** Multicasts that the library has accepted, and that it has refused with ERR_TRY_AGAIN. */
  sent = 0;
  refused = 0;
  longestRefusalMs = 0;
  /** The length of its next multicasts. */
  messageBytes: number;
  hasJoined = false;
  /** The reason why the node has disconnected it. */
  failure: string | undefined;
  onMessage: ((pid: number, number: number) => void) | undefined;
  readonly backlog: ClientBacklog;
  private readonly port: ClientPort;
  private readonly timer: Timer;
  private readonly events = new Fifo<Uint8Array>();
  private readonly requests = new Fifo<Uint8Array>();
  private readonly buffer = {
    /** The unread bytes. */
    readMark: 0,
    event: (parts: readonly Uint8Array[]): boolean => {
      if (this.buffer.readMark >= BUFFER_BYTES) return false;
      const event = concat(parts);
      this.buffer.readMark += event.length;
      this.events.push(event);
      return true;
    },
  };
  private requestBytes = 0;
  private refusedAt: number | undefined;
  private readCredit = 0;
  private sendCredit = 0;
  private mustJoin = true;
  private isHeld = false;
  private isRefused = false;
  private hasExited = false;

  constructor(readonly options: PacedMemberOptions) {
    this.messageBytes = options.messageBytes;
    this.backlog = new ClientBacklog(options.pool, {
      queued: () => undefined,
      stateChanged: (state) => this.port.backlog?.(state),
      overflowed: (why) => void (this.failure ??= why),
    });
    this.port = options.gate.open('cpg', { pid: options.pid, uid: 0, gid: 0 }, this);
    this.timer = options.clock.timer(() => this.step());
    this.timer.start(0);
  }

  /** The program exits. The connection closes when its last requests have been handled. */
  exit(): void {
    this.hasExited = true;
    this.port.exiting?.();
  }

  /** Its host has died. */
  halt(): void {
    this.timer.stop();
  }

  respond(parts: readonly Uint8Array[]): void {
    this.mustJoin = u32At(parts[0]!, 16) === CsErrorCode.ERR_TRY_AGAIN;
  }

  event(parts: readonly Uint8Array[], _joined?: boolean, shared?: SharedEvent): void {
    if (this.failure === undefined) this.backlog.event(this.buffer, parts, false, shared);
  }

  eventList(list: EventList): void {
    if (this.failure === undefined) this.backlog.eventList(this.buffer, list);
  }

  refuseMulticasts(refuses: boolean): void {
    this.isRefused = refuses;
  }

  resume(): void {
    this.isHeld = false;
    this.serve();
  }

  end(reason: Error): void {
    this.failure ??= reason.message;
  }

  private step(): void {
    if (this.failure !== undefined || (this.hasExited && this.requests.length === 0)) {
      this.backlog.clear();
      return this.port.close();
    }
    this.timer.start(STEP_MS);
    if (this.hasExited) return;
    if (this.mustJoin) this.join();
    this.dispatch();
    this.sendCredit = Math.min(this.sendCredit, 0) + this.sendRate * STEP_MS;
    while (this.hasJoined && this.sendCredit > 0 && this.multicast()) this.sendCredit -= this.messageBytes;
    this.serve();
  }

  private join(): void {
    const { group, pid } = this.options;
    const name = nameField(new TextEncoder().encode(group));
    this.submit(request(RequestId.JOIN, 168).put(16, name).u32(152, pid).bytes);
  }

  private dispatch(): void {
    this.readCredit = Math.min(this.readCredit, 0) + this.readRate * STEP_MS;
    for (;;) {
      this.backlog.flush(this.buffer, this.options.clock.now());
      while (this.mustSend > 0 && this.multicast()) this.mustSend--;
      const event = this.mustSend === 0 && this.readCredit > 0 ? this.events.shift() : undefined;
      if (event === undefined) return;
      this.buffer.readMark -= event.length;
      this.readCredit -= event.length;
      const id = u32At(event, 0);
      if (id === ResponseId.CONFCHG_EVENT) this.hasJoined = true;
      else if (id === ResponseId.DELIVER_EVENT) this.onMessage?.(u32At(event, 176), u32At(event, Size.DELIVER_EVENT));
    }
  }

  private multicast(): boolean {
    const { messageBytes } = this;
    const now = this.options.clock.now();
    const isFull = this.requestBytes + Size.REQUEST_MCAST + messageBytes > REQUEST_BUFFER_BYTES;
    if (this.isRefused || this.backlog.throttle.isClosed || isFull) {
      this.refused++;
      this.longestRefusalMs = Math.max(this.longestRefusalMs, now - (this.refusedAt ??= now));
      return false;
    }
    this.refusedAt = undefined;
    const message = request(RequestId.MCAST, Size.REQUEST_MCAST + messageBytes);
    message
      .u32(24, CpgGuarantee.AGREED)
      .u32(32, messageBytes)
      .u32(Size.REQUEST_MCAST, this.sent++);
    this.submit(message.bytes);
    return true;
  }

  private submit(bytes: Uint8Array): void {
    this.requests.push(bytes);
    this.requestBytes += bytes.length;
  }

  private serve(): void {
    while (!this.isHeld && this.requests.length > 0) {
      const bytes = this.requests.at(0)!;
      const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      this.isHeld = !this.port.request(bytes, data, 0, bytes.length);
      if (this.isHeld) return;
      this.requestBytes -= bytes.length;
      this.backlog.throttle.requested(this.requests.shift()!.length);
    }
  }
}
