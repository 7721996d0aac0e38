import { join } from 'node:path';
import type { NativeAddon } from '../../platform/native.js';
import type { NativeIpcPoller } from '../../platform/native-ipc.js';
import { PeerWakeup, type Wakeups } from '../../client/protocol/libqb/wakeups.js';
import { BAD_MESSAGE, NO_MESSAGE, type Carrier, type CarrierOptions } from './carrier.js';
import { expandEvents, RequestMerger } from './chunk-lists.js';
import { ConnectionType, type ConnectionResponse } from '../../client/protocol/libqb/handshake.js';
import { BAD_CHUNK, RingReader, RingWriter } from '../../client/protocol/libqb/ring.js';
import { ConnectionRings, RingFiles } from '../../client/protocol/libqb/ring-files.js';
import type { EventList, RequestMerging } from '../../client/protocol/list.js';

/** Maximum size of an event into which consecutive events are merged. */
const JOINED_BYTES = 16 * 1024;

/** Unread requests of this size fill a token visit, however few they are. */
const FULL_BATCH_BYTES = 200 * 1024;

/** The server's side of a connection over three ring buffers in shared memory. */
export class ShmCarrier implements Carrier {
  readonly offer: ConnectionResponse;
  merged = 0;
  private readonly rings: ConnectionRings;
  private readonly reader: RingReader;
  private readonly responder: RingWriter;
  private readonly eventer: RingWriter;
  private readonly wakeup: PeerWakeup;
  private isHungUp = false;
  private merger: RequestMerger | undefined;
  /** The client has sent a request, so it has opened all ring buffers. */
  private opened = false;

  /** Throws the system's Error; the caller then removes the directory with its files. */
  constructor(
    private readonly native: NativeAddon,
    private readonly poller: NativeIpcPoller,
    options: CarrierOptions,
    private readonly wakeups: Wakeups,
  ) {
    const { directory, service, maxMessage, uid, gid } = options;
    const pathOf = (kind: string): string => join(directory, `qb-${kind}-${service}`);
    const paths = { request: pathOf('request'), response: pathOf('response'), event: pathOf('event') };
    this.offer = { error: 0, type: ConnectionType.SHM, maxMessage, ...paths };
    this.rings = new ConnectionRings((kind) =>
      RingFiles.create(native, paths[kind], { maxMessage, uid, gid, forClientsMessages: kind === 'request' }),
    );
    this.reader = new RingReader(this.rings.requests);
    this.responder = new RingWriter(this.rings.responses);
    this.eventer = new RingWriter(this.rings.events);
    this.wakeup = new PeerWakeup(options.socket);
  }

  attach(merging: RequestMerging | undefined): void {
    this.merger = merging && new RequestMerger(this.native, merging);
    this.poller.attach(this.wakeup.socket, {
      loud: this.rings.events.semaphore,
      quiet: this.rings.responses.semaphore,
      watched: this.rings.requests.semaphore,
    });
  }

  next(): number {
    const { reader } = this;
    const isPosted = reader.tryWait();
    if (!(this.isHungUp ? reader.hasUnread : isPosted)) return NO_MESSAGE;
    if (!this.opened) this.open();
    if (reader.peek(this.offer.maxMessage) === BAD_CHUNK) return BAD_MESSAGE;
    this.merged = this.merger?.merge(reader) ?? 0;
    return this.request.length;
  }

  get request(): RingReader | RequestMerger {
    return this.shared ? this.reader : this.merger!;
  }

  get shared(): boolean {
    return this.merged === 0;
  }

  done(): void {
    if (this.shared) this.reader.reclaim();
  }

  get more(): boolean {
    return this.isHungUp ? this.reader.hasUnread : this.reader.waiting > 0;
  }

  get waiting(): number {
    return this.isHungUp && this.more ? Infinity : this.reader.waiting;
  }

  /** A client posts the semaphore once for a batch, and may have exited before that. */
  hungUp(): void {
    this.isHungUp = true;
  }

  get unread(): number {
    const { waiting } = this.reader;
    return waiting > 1 && this.reader.waitingBytes >= FULL_BATCH_BYTES ? Infinity : waiting;
  }

  respond(parts: readonly Uint8Array[]): boolean {
    if (!this.responder.write(parts)) return false;
    this.wakeups.postSemaphore(this.wakeup);
    return true;
  }

  event(parts: readonly Uint8Array[], joined: boolean): boolean {
    const { eventer } = this;
    // The client does not read an event before it is notified, so the last one can still grow.
    if (joined && this.wakeup.socketBytes > 0 && eventer.join(parts, JOINED_BYTES)) return true;
    if (!eventer.write(parts, joined)) return false;
    this.wakeups.sendByte(this.wakeup);
    return true;
  }

  leadingEvents(list: EventList): void {
    const count = expandEvents(this.native, list, this.eventer);
    if (count > 0) this.wakeups.sendByte(this.wakeup, count);
  }

  get hasUnreadEvents(): boolean {
    return !this.eventer.isEmpty;
  }

  get readMark(): number {
    return this.eventer.free();
  }

  setFlowControl(value: number): void {
    this.rings.requests.flowControl = value;
  }

  get fault(): string | undefined {
    return this.rings.fault(this.responder.broken || this.eventer.broken);
  }

  close(): void {
    // Notify the client of the messages written before the close.
    this.wakeups.flush();
    this.rings.close();
  }

  private open(): void {
    this.opened = true;
    this.rings.responses.trim();
    this.rings.events.trim();
  }
}
