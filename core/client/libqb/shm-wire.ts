import { rmdirSync, unlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '../../base/errors.js';
import { isRunning } from '../../platform/is-running.js';
import type { ClientConnection } from '../../protocol/client-connection.js';
import { MessageView } from '../../base/message-view.js';
import { Slab } from '../../base/slab.js';
import { loadNative } from '../../platform/native.js';
import { IPC_READY } from '../../platform/native-ipc.js';
import { PeerWakeup } from '../../protocol/libqb/wakeups.js';
import type { ClientPoller } from './poller.js';
import { isHungUp } from './poller.js';
import { LibqbWire, PollResult } from './wire.js';
import type { ConnectionResponse } from '../../protocol/libqb/handshake.js';
import { FlowControl } from '../../protocol/libqb/layout.js';
import { BAD_CHUNK, RingReader, RingWriter } from '../../protocol/libqb/ring.js';
import { RingFiles, mapRings } from '../../protocol/libqb/ring-files.js';

/** The result of the handshake. */
export interface Offered {
  readonly socket: number;
  readonly offer: ConnectionResponse;
  /** 0 if the kernel passed no credentials. */
  readonly serverPid: number;
}

/** Consecutive entries are joined into one request of up to this size; then the daemon is woken. */
const LIST_BYTES = 8 * 1024;

/** Delay after a hang-up before checking whether the server is still alive. */
const SERVER_GONE_MS = 40;

/** The client's side of three rings in shared memory. */
export class ShmWire extends LibqbWire {
  private readonly requests: RingFiles;
  private readonly responses: RingFiles;
  private readonly events: RingFiles;
  private readonly writer: RingWriter;
  private readonly responseReader: RingReader;
  private readonly eventReader: RingReader;
  private readonly wakeup: PeerWakeup;
  private readonly slab = new Slab();
  /** The message being sent. */
  private readonly parts: Uint8Array[] = [];
  /** A view of the current event in the ring. */
  private readonly view = new MessageView();
  private responseCheck: NodeJS.Immediate | undefined;

  /** Throws the system's Error if the rings cannot be opened. */
  constructor(
    connection: ClientConnection,
    private readonly poller: ClientPoller,
    private readonly offered: Offered,
  ) {
    const { offer, socket } = offered;
    super(connection, offer.maxMessage);
    [this.requests, this.responses, this.events] = mapRings((kind) =>
      RingFiles.open(loadNative(), offer[kind], offer.maxMessage, kind === 'request'),
    );
    this.writer = new RingWriter(this.requests);
    this.responseReader = new RingReader(this.responses);
    this.eventReader = new RingReader(this.events);
    this.wakeup = new PeerWakeup(socket);
    poller.watch(socket, (ready) => this.ready(ready));
    poller.native.attach(socket, {
      loud: this.requests.semaphore,
      watched: this.events.semaphore,
      awaited: this.responses.semaphore,
    });
  }

  protected trySend(message: Uint8Array): boolean {
    if (this.requests.flowControl !== FlowControl.OPEN) return false;
    this.parts[0] = message;
    if (!this.writer.write(this.parts)) return false;
    this.poller.wakeups.sendByte(this.wakeup);
    return true;
  }

  writeEntry(parts: readonly Uint8Array[]): boolean {
    const { writer, wakeup, poller } = this;
    if (wakeup.socketBytes > 0) {
      // The daemon does not read a request before it is woken, so the request can still grow.
      if (writer.join(parts, LIST_BYTES)) return true;
      poller.wakeups.flush();
    }
    if (this.requests.flowControl !== FlowControl.OPEN || !writer.write(parts, true)) return false;
    poller.wakeups.sendByte(wakeup);
    return true;
  }

  override pollEvents(): void {
    // The caller may be waiting for the answer to a request that the daemon has not been woken for.
    if (this.wakeup.listed) this.poller.wakeups.flush();
    super.pollEvents();
  }

  /** Checks for the response on the next turn; if it is not there, a native thread waits for it. */
  protected awaitResponse(): void {
    this.responseCheck = setImmediate(() => {
      if (this.closed) return;
      if (this.responseReader.tryWait()) {
        this.takeResponse();
        return;
      }
      this.poller.native.awaitSemaphore(this.offered.socket);
    });
  }

  protected takeEvent(): PollResult {
    const { eventReader: reader, connection } = this;
    if (!reader.tryWait()) return PollResult.NOTHING;
    if (reader.peek(this.maxBytes) === BAD_CHUNK) return PollResult.BROKEN;
    const kept = connection.read(this.view.set(reader.bytes, reader.data, reader.offset, reader.length, true));
    const copy = kept === undefined ? this.slab.copy(reader.bytes, reader.offset, reader.length) : undefined;
    // Reclaim first, because a listener may close the connection and unmap the ring.
    reader.reclaim();
    if (copy === undefined) connection.taken(kept);
    else connection.occurred(copy);
    return PollResult.TAKEN;
  }

  protected get fault(): string | undefined {
    if (this.writer.broken) return 'its read pointer is outside the ring';
    const cut = this.requests.faulted || this.responses.faulted || this.events.faulted;
    return cut ? 'it truncated a shared memory file' : undefined;
  }

  protected release(): void {
    clearImmediate(this.responseCheck);
    if (this.wakeup.listed) this.poller.wakeups.flush();
    this.poller.close(this.offered.socket);
    for (const files of [this.requests, this.responses, this.events]) files.close();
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
    if (reader.peek(this.maxBytes) === BAD_CHUNK) {
      this.broken('it sent a malformed response');
      return;
    }
    const response = this.slab.copy(reader.bytes, reader.offset, reader.length);
    reader.reclaim();
    this.connection.responded(response);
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
