import type { Credentials } from '../../host/contract/client-transport.js';
import type { NativeIpcPoller } from '../../platform/native-ipc.js';
import { CONNECTION_REQUEST_BYTES, readConnectionRequest } from '../../client/protocol/libqb/handshake.js';

/** Beyond this many pending handshakes, the oldest is closed. */
const MAX_PENDING = 256;
/** Time limit for a client's connection request. */
const TIMEOUT_MS = 5_000;

const EAGAIN = -11;

interface Pending {
  readonly service: string;
  readonly timer: NodeJS.Timeout;
  readonly request: Uint8Array;
  got: number;
  credentials: Credentials | undefined;
}

export interface ConnectionRequest {
  readonly service: string;
  readonly maxMessage: number;
  readonly credentials: Credentials;
}

/** Tracks new connections until their connection request has arrived. Bounded in number and time. */
export class Handshakes {
  /** In order of arrival. */
  private readonly pending = new Map<number, Pending>();

  constructor(
    private readonly poller: NativeIpcPoller,
    private readonly log: (text: string) => void,
    /** Takes over the socket of a complete handshake. */
    private readonly requested: (socket: number, request: ConnectionRequest) => void,
  ) {}

  begin(socket: number, service: string): void {
    if (this.pending.size >= MAX_PENDING) {
      this.giveUp(this.pending.keys().next().value!, `${MAX_PENDING} other handshakes are pending`);
    }
    const request = new Uint8Array(CONNECTION_REQUEST_BYTES);
    const timer = setTimeout(() => this.giveUp(socket, `${TIMEOUT_MS / 1000} s timeout`), TIMEOUT_MS);
    this.pending.set(socket, { service, timer, request, got: 0, credentials: undefined });
    this.read(socket);
  }

  /** Reads the available bytes of a pending handshake. Closes the socket if the client has disconnected, or sent something other than a request. */
  read(socket: number): void {
    const pending = this.pending.get(socket);
    if (pending === undefined) return;
    while (pending.got < CONNECTION_REQUEST_BYTES) {
      const got = this.poller.receive(socket, pending.request.subarray(pending.got));
      if (got === EAGAIN) return;
      if (got <= 0) break;
      // The sender of the first bytes counts as the client.
      const [known, pid, uid, gid] = this.poller.credentials;
      if (known === 1) pending.credentials ??= { pid: pid!, uid: uid! >>> 0, gid: gid! >>> 0 };
      pending.got += got;
    }
    const maxMessage = readConnectionRequest(pending.request.subarray(0, pending.got));
    const { service, credentials } = pending;
    this.forget(socket);
    if (maxMessage === undefined || credentials === undefined) this.poller.closeSocket(socket);
    else this.requested(socket, { service, maxMessage, credentials });
  }

  /** Closes the pending handshakes of a service that is being unloaded. */
  withdraw(service: string): void {
    for (const [socket, one] of this.pending) if (one.service === service) this.giveUp(socket);
  }

  private forget(socket: number): void {
    clearTimeout(this.pending.get(socket)!.timer);
    this.pending.delete(socket);
  }

  private giveUp(socket: number, why?: string): void {
    const { service } = this.pending.get(socket)!;
    if (why !== undefined) {
      this.poller.peerCredentials(socket);
      this.log(
        `process ${this.poller.credentials[1]!} connected to ${service} and sent no request: disconnected, ${why}`,
      );
    }
    this.forget(socket);
    this.poller.closeSocket(socket);
  }
}
