import type { Connection } from './connection.js';

/** Bounds the work before one request, if another thread of the process keeps sending. */
const MAX_ROUNDS = 4;

/**
 * The connections whose libraries report a multicast as sent when it is in shared memory. The program's next call may go to another
 * service, and the poller reports the two connections in either order.
 */
export class Multicasters {
  private readonly byPid = new Map<number, Set<Connection>>();

  constructor(private readonly serve: (connection: Connection) => void) {}

  add(connection: Connection): void {
    const { pid } = connection.credentials;
    this.byPid.set(pid, (this.byPid.get(pid) ?? new Set<Connection>()).add(connection));
  }

  delete(connection: Connection): void {
    const { pid } = connection.credentials;
    const connections = this.byPid.get(pid);
    if (connections?.delete(connection) === true && connections.size === 0) this.byPid.delete(pid);
  }

  /** Handles the unread multicasts of a process, as far as the ring takes them. */
  serveProcess(pid: number): void {
    const connections = this.byPid.get(pid);
    if (connections === undefined) return;
    for (const connection of connections)
      for (let round = 0; round < MAX_ROUNDS && connection.hasRequest; round++) this.serve(connection);
  }
}
