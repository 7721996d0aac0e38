import { rmdirSync, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { uninitialized } from '../../base/bytes.js';
import { attempt } from '../../base/errors.js';
import { collectBuffersAfter } from '../../platform/buffer-collection.js';
import { isRunning } from '../../platform/is-running.js';
import type { ClientConnection } from '../protocol/client-connection.js';
import { MessageView } from '../../base/message-view.js';
import { Slab } from '../../base/slab.js';
import { loadNative } from '../../platform/native.js';
import { IPC_READY } from '../../platform/native-ipc.js';
import { PeerWakeup } from '../protocol/libqb/wakeups.js';
import { isHungUp } from './poller.js';
import { LibqbWire, type Offered } from './wire.js';
import { FlowControl } from '../protocol/libqb/layout.js';
import { BAD_CHUNK, RingReader, RingWriter } from '../protocol/libqb/ring.js';
import { ConnectionRings, RingFiles } from '../protocol/libqb/ring-files.js';

/** Consecutive entries are joined into one request of up to this size; then the daemon is woken. */
const LIST_BYTES = 8 * 1024;

/** Delay after a hang-up before checking whether the server is still alive. */
const SERVER_GONE_MS = 40;

/** The client's side of three rings in shared memory. */
export class ShmWire extends LibqbWire {
  private readonly rings: ConnectionRings;
  private readonly writer: RingWriter;
  private readonly responseReader: RingReader;
  private readonly eventReader: RingReader;
  private readonly wakeup: PeerWakeup;
  private readonly slab = new Slab(uninitialized);
  /** The message being sent. */
  private readonly parts: Uint8Array[] = [];
  /** A view of the current event in the ring. */
  private readonly view = new MessageView();
  private responseCheck: NodeJS.Immediate | undefined;

  /** Throws the system's Error if the rings cannot be opened. */
  constructor(connection: ClientConnection, offered: Offered) {
    super(connection, offered);
    const { poller, offer, socket } = offered;
    this.rings = new ConnectionRings((kind) =>
      RingFiles.open(loadNative(), offer[kind], offer.maxMessage, kind === 'request'),
    );
    this.writer = new RingWriter(this.rings.requests);
    this.responseReader = new RingReader(this.rings.responses);
    this.eventReader = new RingReader(this.rings.events);
    this.wakeup = new PeerWakeup(socket);
    poller.watch(socket, (ready) => this.ready(ready));
    poller.native.attach(socket, {
      loud: this.rings.requests.semaphore,
      watched: this.rings.events.semaphore,
      awaited: this.rings.responses.semaphore,
    });
  }

  protected trySend(message: Uint8Array): boolean {
    if (this.rings.requests.flowControl !== FlowControl.OPEN) return false;
    this.offered.poller.keepOrder(this.wakeup);
    this.parts[0] = message;
    if (!this.writer.write(this.parts)) return false;
    this.offered.poller.wakeups.sendByte(this.wakeup);
    collectBuffersAfter(message.length);
    return true;
  }

  writeEntry(parts: readonly Uint8Array[]): boolean {
    const { writer, wakeup } = this;
    const { poller } = this.offered;
    if (wakeup.socketBytes > 0) {
      // The daemon does not read a request before it is woken, so the request can still grow.
      if (writer.join(parts, LIST_BYTES)) return true;
      poller.wakeups.flush();
    }
    if (this.rings.requests.flowControl !== FlowControl.OPEN || !writer.write(parts, true)) return false;
    poller.wakeups.sendByte(wakeup);
    return true;
  }

  override pollEvents(): void {
    // The caller may be waiting for the answer to a request that the daemon has not been woken for.
    if (this.wakeup.listed) this.offered.poller.wakeups.flush();
    super.pollEvents();
  }

  /** Checks for the response on the next turn; if it is not there, a native thread waits for it. */
  protected awaitResponse(): void {
    this.responseCheck = setImmediate(() => {
      if (this.closed) return;
      if (this.responseReader.tryWait()) this.takeResponse();
      else this.offered.poller.native.awaitSemaphore(this.offered.socket);
    });
  }

  protected takeEvent(): boolean {
    const { eventReader: reader, connection } = this;
    if (!reader.tryWait() || !this.select(reader, 'event')) return false;
    collectBuffersAfter(reader.length);
    const kept = connection.read(this.view.set(reader.bytes, reader.data, reader.offset, reader.length, true));
    const copy = kept === undefined ? this.slab.copy(reader.bytes, reader.offset, reader.length) : undefined;
    // Reclaim first, because a listener may close the connection and unmap the ring.
    reader.reclaim();
    if (copy === undefined) connection.taken(kept);
    else connection.occurred(copy);
    return true;
  }

  protected get fault(): string | undefined {
    return this.rings.fault(this.writer.broken);
  }

  protected release(): void {
    clearImmediate(this.responseCheck);
    if (this.wakeup.listed) this.offered.poller.wakeups.flush();
    this.offered.poller.close(this.offered.socket);
    this.rings.close();
  }

  private ready(ready: number): void {
    if ((ready & IPC_READY.WAITED) !== 0) this.takeResponse();
    if (this.closed) return;
    if (isHungUp(ready)) {
      // Bypass the semaphore: the waiting thread may have decremented it without reporting yet.
      if (this.responseReader.hasUnread) this.takeResponse();
      this.hungUp();
      this.removeStaleFiles();
    } else if ((ready & IPC_READY.READABLE) !== 0) {
      this.takeEvents();
    }
  }

  private takeResponse(): void {
    const { responseReader: reader } = this;
    if (!this.select(reader, 'response')) return;
    collectBuffersAfter(reader.length);
    const response = this.slab.copy(reader.bytes, reader.offset, reader.length);
    reader.reclaim();
    this.connection.responded(response);
  }

  /** Selects the next message, or ends the connection if that is malformed. */
  private select(reader: RingReader, what: string): boolean {
    if (reader.peek(this.maxBytes) === BAD_CHUNK) this.broken(`it sent a malformed ${what}`);
    return !this.closed;
  }

  /** A server that was killed leaves the files of its connections behind; their clients remove them, as libqb's do. */
  private removeStaleFiles(): void {
    const { offer, serverPid } = this.offered;
    if (serverPid <= 0) return;
    const remove = (): void => {
      if (isRunning(serverPid)) return;
      // Another process may have removed them first.
      for (const base of [offer.request, offer.response, offer.event]) {
        for (const kind of ['header', 'data']) attempt(() => unlinkSync(`${base}-${kind}`));
      }
      attempt(() => rmdirSync(dirname(offer.request)));
    };
    setTimeout(remove, SERVER_GONE_MS);
  }
}
