import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { CsErrorCode, messageOf } from '../../../base/errors.js';
import type { ClientPort } from '../../../host/contract/client-transport.js';
import { REQUEST_HEADER_BYTES, responseMessage } from '../../../client/protocol/client-message.js';
import type { Connection } from '../connection.js';
import { SERVICE, bodyOf } from './messages.js';
import type { IpcCredentials, IpcPeer } from './types.js';

/** A client does not signal that it has read from shared memory, so a full buffer is polled. */
const POLL_MS = 2;
const TURN_MS = 2;
const MAX_ERROR_LENGTH = 4000;

interface PeerHost {
  answer(request: Buffer, peer: Peer): Uint8Array | string | Promise<Uint8Array | string>;
  closed(peer: Peer): void;
}

export class Peer implements IpcPeer, ClientPort {
  readonly service = { name: SERVICE };
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  private state: 'idle' | 'answering' | 'closed' = 'idle';
  private draining: Promise<boolean> | undefined;
  private yieldedAt = 0;

  constructor(
    credentials: IpcCredentials,
    private readonly channel: Connection,
    private readonly host: PeerHost,
  ) {
    ({ pid: this.pid, uid: this.uid, gid: this.gid } = credentials);
  }

  async send(event: Uint8Array | string): Promise<boolean> {
    this.channel.event([responseMessage(0, bodyOf(event, 'an event'))]);
    if (this.isBehind) return (this.draining ??= this.drain());
    const isSent = this.channel.isWritable;
    // A loop of sends to a client that keeps up would otherwise never let the event loop serve a request.
    if (performance.now() - this.yieldedAt > TURN_MS) {
      await nextTurn();
      this.yieldedAt = performance.now();
    }
    return isSent;
  }

  disconnect(): void {
    this.channel.end();
    this.close();
  }

  /** A response does not name its request, so the next request waits for it. */
  request(bytes: Uint8Array, _data: DataView, offset: number, length: number): boolean {
    if (this.state !== 'idle') return false;
    this.state = 'answering';
    // The client can change shared memory at any time. The handler runs later, because it may close the server that calls this.
    const request = Buffer.from(bytes.subarray(offset + REQUEST_HEADER_BYTES, offset + length));
    queueMicrotask(() => void this.answer(request));
    return true;
  }

  close(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.host.closed(this);
  }

  private get isBehind(): boolean {
    return this.channel.load.queued > 0;
  }

  private async drain(): Promise<boolean> {
    while (this.isBehind) await sleep(POLL_MS);
    this.draining = undefined;
    return this.channel.isWritable;
  }

  private async answer(request: Buffer): Promise<void> {
    let response: Uint8Array;
    try {
      response = responseMessage(0, bodyOf((await this.host.answer(request, this)) ?? '', 'a response'));
    } catch (error) {
      response = responseMessage(
        0,
        Buffer.from(messageOf(error).slice(0, MAX_ERROR_LENGTH)),
        CsErrorCode.ERR_FAILED_OPERATION,
      );
    }
    if (this.state === 'closed') return;
    this.state = 'idle';
    this.channel.respond([response]);
    this.channel.resume();
  }
}
