import { loadNative } from '../../platform/native.js';
import { IPC_READY, READY_FIELDS, type NativeIpcPoller } from '../../platform/native-ipc.js';
import { Wakeups, type PeerWakeup, type WakeupTime } from '../protocol/libqb/wakeups.js';

/** Receives a socket's IPC_READY bits. */
export type SocketListener = (ready: number) => void;

/**
 * Flushing on the next tick batches the multicasts of a program that awaits each one. The batch limit lets the daemon start on the
 * first messages during a long turn.
 */
const ONCE_PER_TURN: WakeupTime = { soon: (flush) => process.nextTick(flush), maxBatch: 64 };

/** The poller shared by all daemon connections of this process. It runs while a connection is open. */
export class ClientPoller {
  readonly native: NativeIpcPoller;
  /** Batches the wake-ups of all connections: one for each turn of the event loop. */
  readonly wakeups: Wakeups;
  private readonly listeners = new Map<number, SocketListener>();

  constructor(private readonly background: boolean) {
    this.native = new (loadNative().IpcPoller)((count) => this.wake(count));
    this.native.start(background);
    this.wakeups = new Wakeups(this.native, ONCE_PER_TURN);
  }

  /** Call before a request: the daemon must learn of the multicasts on other connections first, also on those of the other poller. */
  keepOrder(peer: PeerWakeup): void {
    if (this.background) shared.get(false)?.wakeups.flush();
    this.wakeups.keepOrder(peer);
  }

  watch(socket: number, listener: SocketListener): void {
    this.listeners.set(socket, listener);
  }

  /** Closes the socket, and the poller with its last socket. */
  close(socket: number): void {
    if (!this.listeners.delete(socket)) return;
    this.native.closeSocket(socket);
    this.closeIfIdle();
  }

  /** Closes the poller if no socket is watched. */
  closeIfIdle(): void {
    if (this.listeners.size > 0) return;
    shared.delete(this.background);
    this.native.close();
  }

  private wake(count: number): void {
    const { ready } = this.native;
    // A listener may open and close connections, so take a snapshot: new sockets wait for the next wake-up, closed ones are skipped.
    const snapshot: [socket: number, listener: SocketListener | undefined, bits: number][] = [];
    for (let at = 0; at < count * READY_FIELDS; at += READY_FIELDS)
      snapshot.push([ready[at]!, this.listeners.get(ready[at]!), ready[at + 1]!]);
    for (const [socket, listener, bits] of snapshot) {
      if (listener && this.listeners.get(socket) === listener) listener(bits);
    }
  }
}

const shared = new Map<boolean, ClientPoller>();

/** The shared poller, created on demand. It keeps the process alive, unless it is the one for the background. Throws if the native addon is not built. */
export function clientPoller(background = false): ClientPoller {
  if (!shared.has(background)) shared.set(background, new ClientPoller(background));
  return shared.get(background)!;
}

export const isHungUp = (ready: number): boolean => (ready & IPC_READY.HUNG_UP) !== 0;
