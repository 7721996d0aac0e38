import type { Socket } from 'node:net';

/** Bounds the number of connections. A new one displaces the oldest that does not wait for an answer. */
export class Connections {
  /** Oldest first, each with its peer. */
  readonly open = new Map<Socket, string>();
  /** By peer, because a request has the TLS socket and not the accepted one: the number of answers that it waits for. */
  private readonly waiting = new Map<string, number>();
  /** By the socket of the requests: what to call when it closes. One listener serves any number of pipelined requests. */
  private readonly closeListeners = new WeakMap<Socket, Set<() => void>>();

  constructor(private readonly limit: number) {}

  add(socket: Socket): void {
    const { open } = this;
    if (open.size >= this.limit) {
      const displaced = this.oldestIdle() ?? open.keys().next().value!;
      displaced.destroy();
      open.delete(displaced);
    }
    open.set(socket, peerOf(socket));
    socket.once('close', () => open.delete(socket));
  }

  /** Keeps the connection from being displaced until the answer is ready. */
  async awaiting<T>(socket: Socket, answer: Promise<T>): Promise<T> {
    const { waiting } = this;
    const peer = peerOf(socket);
    waiting.set(peer, (waiting.get(peer) ?? 0) + 1);
    try {
      return await answer;
    } finally {
      const left = waiting.get(peer)! - 1;
      if (left > 0) waiting.set(peer, left);
      else waiting.delete(peer);
    }
  }

  /** Calls `listener` when the socket closes. Returns a function that cancels that. */
  onClose(socket: Socket, listener: () => void): () => void {
    const listeners = this.closeListeners.get(socket) ?? new Set();
    if (!this.closeListeners.has(socket)) socket.once('close', () => listeners.forEach((one) => one()));
    this.closeListeners.set(socket, listeners.add(listener));
    return () => void listeners.delete(listener);
  }

  closeAll(): void {
    for (const socket of this.open.keys()) socket.destroy();
  }

  private oldestIdle(): Socket | undefined {
    for (const [socket, peer] of this.open) if (!this.waiting.has(peer)) return socket;
    return undefined;
  }
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
