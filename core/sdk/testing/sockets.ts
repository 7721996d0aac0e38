import type { ListeningSocket, SocketEvent, Sockets } from '../../base/sockets.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';

/** A program's connection to a socket of a simulated node. */
export class SimulatedConnection {
  /** The chunks received and not yet consumed, one per write. */
  readonly received: Uint8Array[] = [];
  /** Neither side has closed it. */
  open = true;

  constructor(
    readonly id: number,
    private readonly emit: (event: SocketEvent) => void,
  ) {}

  /** Sends bytes to the engine, as the socket's client. */
  write(bytes: Uint8Array): void {
    if (this.open) this.emit({ kind: 'received', connection: this.id, bytes: new Uint8Array(bytes) });
  }

  /** Closes the connection from the client's side. */
  close(): void {
    if (!this.open) return;
    this.open = false;
    this.emit({ kind: 'ended', connection: this.id });
  }
}

/** The capability `sockets` of a simulated node: `capabilities: () => ({ sockets: sockets.capability })`. A test connects to them. */
export class SimulatedSockets {
  private readonly listening = new Map<string, (event: SocketEvent) => void>();
  private readonly connections = new Map<number, SimulatedConnection>();

  readonly capability = (user: CapabilityUser): Sockets => ({
    listen: ({ path }, listener): ListeningSocket => {
      const mine = new Set<number>();
      const emit = (event: SocketEvent): void => {
        if (event.kind === 'connected') mine.add(event.connection);
        user.run(`socket ${path}`, () => listener(event));
      };
      const isFree = !this.listening.has(path);
      if (isFree) this.listening.set(path, emit);
      // As on a real machine, the engine is notified after its call has returned.
      queueMicrotask(() => emit(isFree ? { kind: 'listening' } : { kind: 'failed', why: `${path} is taken` }));
      const close = (): void => {
        if (this.listening.get(path) === emit) this.listening.delete(path);
        for (const id of mine) this.ended(id);
      };
      user.onEnd(close);
      return {
        write: (connection, bytes) => void this.connections.get(connection)?.received.push(new Uint8Array(bytes)),
        end: (connection) => this.ended(connection),
        close,
      };
    },
  });

  /** @internal */
  isListening(path: string): boolean {
    return this.listening.has(path);
  }

  /** Connects as the user `uid`. Throws if no engine listens at the path. */
  connect(path: string, uid = 0): SimulatedConnection {
    const emit = this.listening.get(path);
    if (emit === undefined) throw new Error(`nobody listens at ${path}`);
    const connection = new SimulatedConnection(this.connections.size + 1, emit);
    this.connections.set(connection.id, connection);
    emit({ kind: 'connected', connection: connection.id, ...{ uid } });
    return connection;
  }

  /** The node has closed it. */
  private ended(id: number): void {
    const connection = this.connections.get(id);
    if (connection !== undefined) connection.open = false;
  }
}
