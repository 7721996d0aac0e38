import { MessageChannel, receiveMessageOnPort, type MessagePort, type Worker } from 'node:worker_threads';
import { CsError } from '../../base/errors.js';
import { Fifo } from '../../base/fifo.js';
import { ClientConnection, type Wire } from '../protocol/client-connection.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../protocol/client-message.js';
import type { PortAnswer, PortRequest, ToNode } from '../protocol/embedded.js';
import type { ServiceConnection } from '../protocol/service-connection.js';

/** After this many bytes the program waits until the node has handled them. */
const WINDOW_BYTES = 256 * 1024;
/** The most messages that one poll reads, so that a busy node cannot hold the program in it. */
const POLL_MESSAGES = 1000;

export const nodeHasStopped = (): CsError => new CsError('ERR_LIBRARY', 'the embedded node has stopped');

/** Connects to a service of the node on this thread. Rejects with a CsError as a connection to a daemon does. */
export function connectToThread(thread: Worker, service: string, open?: Set<MessagePort>): Promise<ServiceConnection> {
  const { port1, port2: port } = new MessageChannel();
  open?.add(port1.once('close', () => open.delete(port1)));
  const unread = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  thread.postMessage({ kind: 'connect', service, port, unread } satisfies ToNode, [port]);
  return new Promise((resolve, reject) => new PortWire(port1, unread, service, resolve, reject));
}

class PortWire implements Wire {
  readonly maxBytes = MAX_CLIENT_MESSAGE_BYTES;
  private readonly connection: ClientConnection;
  private sentBytes = 0;
  private isPaused = false;
  /** The node counts these as unread, and so sees the progress of a slow reader. */
  private readonly events = new Fifo<Uint8Array>();

  constructor(
    private readonly port: MessagePort,
    private readonly unread: Int32Array,
    service: string,
    private readonly opened: (connection: ServiceConnection) => void,
    private readonly refused: (error: CsError) => void,
  ) {
    this.connection = new ClientConnection(service);
    this.connection.attach(this);
    port.on('message', (answers: readonly PortAnswer[]) => {
      for (const answer of answers) this.receive(answer);
      // A program that was busy must not act on a reply that the node has revoked since.
      this.pollEvents();
    });
    port.once('close', () => this.end(nodeHasStopped()));
  }

  write(message: Uint8Array, answered: boolean): boolean {
    this.sentBytes += message.length;
    const wantsDrained = this.sentBytes >= WINDOW_BYTES;
    if (wantsDrained) this.sentBytes = 0;
    // Posting a view would copy its whole buffer.
    const bytes = new Uint8Array(message);
    this.port.postMessage({ bytes, answered, wantsDrained } satisfies PortRequest, [bytes.buffer]);
    return !wantsDrained;
  }

  pauseEvents(): void {
    this.isPaused = true;
  }

  resumeEvents(): void {
    this.isPaused = false;
    this.giveEvents();
  }

  pollEvents(): void {
    for (let read = 0; read < POLL_MESSAGES; read++) {
      const answers = receiveMessageOnPort(this.port)?.message as readonly PortAnswer[] | undefined;
      if (answers === undefined) return;
      for (const answer of answers) this.receive(answer);
    }
  }

  close(): void {
    this.port.close();
  }

  private receive(answer: PortAnswer): void {
    switch (answer.kind) {
      case 'opened':
        return this.opened(this.connection);
      case 'drained':
        return this.connection.drained();
      case 'response':
        return this.connection.responded(answer.bytes);
      case 'event':
        this.events.push(answer.bytes);
        return this.giveEvents();
      case 'ended':
        return this.end(new CsError(answer.code, answer.advice));
    }
  }

  private giveEvents(): void {
    while (!this.isPaused && this.events.length > 0) {
      const event = this.events.shift()!;
      Atomics.sub(this.unread, 0, event.length);
      this.connection.occurred(event);
    }
  }

  private end(reason: CsError): void {
    while (this.events.length > 0) this.connection.occurred(this.events.shift()!);
    this.refused(reason);
    this.connection.ended(reason);
  }
}
