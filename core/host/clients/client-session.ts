import { lengthOf, toByteParts } from '../../base/bytes.js';
import { CsError, CsErrorCode, messageOf } from '../../base/errors.js';
import { grantFor, type Grant } from '../../base/grant.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { MessageView } from '../../base/message-view.js';
import { BATCH, CAN_BATCH_AT, MAX_BATCHED_BYTES } from '../../client/protocol/batches.js';
import { REQUEST_HEADER_BYTES, responseMessage } from '../../client/protocol/client-message.js';
import {
  MERGED_AT,
  aligned,
  type EventList,
  type RequestMerging,
  type SharedEvent,
} from '../../client/protocol/list.js';
import { Requests, SERVICE_BY_NAME } from '../../client/protocol/sessions.js';
import type { ClientHub } from './client-hub.js';
import { RequestFailure, type ClientService } from './client-service.js';
import type { ChannelLoad, ClientChannel, ClientPort, Credentials } from '../contract/client-transport.js';
import { RequestPostponed, type Client } from '../contract/client-handling.js';

/** A service's message may be this much longer than the request that causes it. */
const MESSAGE_OVERHEAD_BYTES = 256;

const SENT_BY_SESSIONS: ReadonlySet<number> = new Set([
  Requests.changes.id,
  Requests.broadcast.id,
  Requests.fragment.id,
]);

/** The part of a grant that concerns a connection. A satellite learns the name of a defined service only from the first request. */
export function rulesOf(grant: Grant, service: string): Grant {
  return service === SERVICE_BY_NAME
    ? grant
    : grantFor(grant, service).map((rule) => ({ ...rule, services: [service] }));
}

/** One client of one service. */
export class ClientSession implements Client, ClientPort {
  /** One of its requests waits for room on the ring, rather than in a queue of its service. */
  waiting = false;
  /** @internal */
  awaitsTurn = false;
  /** Requests handled so far. */
  handled = 0;
  /** Responses and events given to the channel. */
  responses = 0;
  events = 0;
  /** Counts of requests that flow control held or refused, and of malformed ones. */
  delayed = 0;
  invalid = 0;
  dropped = false;
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  readonly satellite: number | undefined;
  /** See `Client.grant`. */
  grant: Grant | undefined;
  private open = true;
  private batching: 'no' | 'offered' | 'used' = 'no';
  /** The offset of the next request in a batch that is held. */
  private batchAt = REQUEST_HEADER_BYTES;

  constructor(
    private readonly hub: ClientHub,
    readonly service: ClientService,
    readonly id: number,
    /** @internal */
    readonly credentials: Credentials,
    private readonly channel: ClientChannel,
  ) {
    ({ pid: this.pid, uid: this.uid, gid: this.gid, satellite: this.satellite } = credentials);
    this.grant = credentials.grant && rulesOf(credentials.grant, service.name);
  }

  get merging(): RequestMerging | undefined {
    return this.service.merging;
  }

  get hasBulk(): boolean {
    return this.service.hasBulk === true;
  }

  /** @internal */
  get hasUnanswered(): boolean {
    return this.service.hasUnanswered === true;
  }

  /** @internal */
  get hasSessions(): boolean {
    return this.service.hasSessions === true;
  }

  /** @internal */
  sends(id: number): boolean {
    if (this.hasSessions) return SENT_BY_SESSIONS.has(id);
    return this.service.isFlowControlled(id) || this.service.isReplicated?.(id) === true;
  }

  get load(): ChannelLoad | undefined {
    return this.channel.load;
  }

  respond(parts: readonly Uint8Array[]): void {
    if (!this.open) return;
    this.responses++;
    this.channel.respond(toByteParts(parts, 'a response'));
  }

  event(parts: readonly Uint8Array[], joined = false, shared?: SharedEvent): void {
    if (!this.open) return;
    this.events++;
    parts = toByteParts(parts, 'an event');
    const length = this.batching === 'used' ? lengthOf(parts) : Infinity;
    if (length <= MAX_BATCHED_BYTES) this.channel.event(this.hub.batches.of(parts, length), true);
    else this.channel.event(parts, joined, shared);
  }

  /** @internal */
  get tunnel(): Client['tunnel'] {
    return this.channel.tunnel;
  }

  refuseMulticasts(refuses: boolean): void {
    if (this.open) this.channel.refuseMulticasts?.(refuses);
  }

  /** @internal */
  pin(): void {
    if (this.open) this.channel.pin?.();
  }

  backlog(state: number): void {
    if (this.open) this.service.clientBacklog?.(this, state);
  }

  /** @internal */
  leaving(): void {
    if (this.open) this.service.clientLeaving?.(this);
  }

  exiting(): void {
    if (!this.open) return;
    this.hub.exiting.add(this);
    this.service.clientExiting?.(this);
  }

  eventList(list: EventList): void {
    if (!this.open) return;
    this.events += list.count;
    list.sendTo(this.channel);
  }

  /**
   * Handles one request, header included: `length` bytes at `offset` of `bytes`, over which `data` is a DataView. Returns true when
   * the request is done and its bytes may be reused. Returns false when it is held: submit it again, before any other, when the
   * channel's `resume` is called. `shared` means that the client can change the bytes at any time.
   */
  request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared = false): boolean {
    if (!this.open) return true;
    if (length < REQUEST_HEADER_BYTES) return this.malformed();
    if (this.batching === 'no' || data.getUint32(offset, true) !== BATCH)
      return this.single(bytes, data, offset, length, shared);
    this.batching = 'used';
    // A request may close the connection, and so unmap its memory.
    while (this.open && this.batchAt < length) {
      const rest = length - this.batchAt;
      const size = rest < REQUEST_HEADER_BYTES ? 0 : data.getInt32(offset + this.batchAt + 8, true);
      if (size < REQUEST_HEADER_BYTES || size > rest) return this.malformed();
      if (!this.single(bytes, data, offset + this.batchAt, size, shared)) return false;
      this.batchAt = aligned(this.batchAt + size);
    }
    this.batchAt = REQUEST_HEADER_BYTES;
    return true;
  }

  private single(bytes: Uint8Array, data: DataView, offset: number, length: number, shared: boolean): boolean {
    let request = this.hub.view.set(bytes, data, offset, length, true);
    // The client may change shared memory, so all decisions use a single read of the id.
    let id = request.u32(0);
    if (shared && this.service.readsOnce?.(id) !== true) {
      request = this.hub.copied(request);
      id = request.u32(0);
    }
    if (request.i32(8) !== length) return this.malformed();
    if (this.batching === 'no' && this.service.takesBatches === true) this.offerBatches(request);
    // The send queue bounds bulk requests, and a flood cannot afford the clock.
    const turns = this.service.isBulk?.(id) === true ? undefined : this.service.requestTurns;
    this.awaitsTurn = turns?.admitsRequest() === false;
    if (this.awaitsTurn) return this.keep(turns);
    // After a stall the response must not come from a stale membership. A multicast is only queued, and needs no check.
    if (!this.service.isUnanswered(id)) this.hub.queue.extensions.membershipHints?.checkLease();
    if (this.service.isFlowControlled(id) && !this.ringAccepts(id, length)) {
      this.delayed++;
      if (this.service.isKept(id) || this.waitsInLine(id)) return this.keep();
      this.answer(CsErrorCode.ERR_TRY_AGAIN);
      return true;
    }
    this.handled++;
    turns?.timeSlice.enter();
    try {
      const merged = id === this.service.merging?.listId && length >= MERGED_AT + 4 ? request.u32(MERGED_AT) : 0;
      this.service.request(id, this, request);
      if (merged > 1) this.handled += merged - 1;
    } catch (error) {
      rethrowViolation(error);
      if (error instanceof RequestPostponed) return this.keep(error.room);
      const refusal = error instanceof CsError ? error : new RequestFailure(messageOf(error));
      if (!this.service.isUnanswered(id)) this.answer(refusal.code);
      else if (refusal.code === CsErrorCode.ERR_TRY_AGAIN && this.service.isFlowControlled(id)) return this.keep();
      if (refusal instanceof RequestFailure) this.end(refusal);
    } finally {
      turns?.timeSlice.leave();
    }
    return true;
  }

  /** @internal */
  retry(): void {
    this.waiting = this.awaitsTurn = false;
    if (this.open) this.channel.resume();
  }

  /** @internal */
  extendGrant(grant: Grant): void {
    this.grant = rulesOf(grant, this.service.name);
    this.service.grantExtended?.(this);
  }

  /** The host disconnects the client. */
  end(reason: CsError): void {
    if (!this.open) return;
    this.dropped = true;
    this.channel.end(reason);
    this.close();
  }

  /** The client is gone. */
  close(dropped = false): void {
    if (!this.open) return;
    this.dropped ||= dropped;
    this.open = false;
    this.waiting = false;
    this.hub.remove(this);
    this.service.clientDisconnected(this);
  }

  private offerBatches(request: MessageView): void {
    if (request.length < CAN_BATCH_AT + 4 || request.u32(CAN_BATCH_AT) === 0) return;
    this.batching = 'offered';
    this.channel.event(this.hub.batches.of([], 0));
  }

  private keep(room?: RequestPostponed['room']): false {
    this.waiting = room === undefined;
    this.hub.hold(this, room);
    return false;
  }

  private malformed(): true {
    this.invalid++;
    this.end(new CsError('ERR_INVALID_PARAM', 'received a request with an invalid header; use the client library'));
    return true;
  }

  /** A client that had to retry a bulk request would never find room beside those that wait for it. */
  private waitsInLine(id: number): boolean {
    return this.service.isBulk?.(id) === true && !(this.service.requestRoom ?? this.hub.room).synchronizing;
  }

  private ringAccepts(id: number, length: number): boolean {
    const { queue } = this.hub;
    const room = this.service.requestRoom ?? this.hub.room;
    if (room.synchronizing || (queue.hasEnoughQueued && this.service.isBulk?.(id) === true)) return false;
    return room.canMulticast(length + MESSAGE_OVERHEAD_BYTES);
  }

  /** Sends the host's own response: id 0, no body. */
  private answer(code: number): void {
    this.respond([responseMessage(0, undefined, code)]);
  }
}
