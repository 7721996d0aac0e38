import { CsError } from '../../base/errors.js';
import type { ChoraleNode } from '../../daemon/node/node.js';
import type { ClientConnection } from '../../client/protocol/client-connection.js';
import type { Random } from './random.js';

/**
 * The connections of clients to simulated nodes. Those that end together do so in random order. Clients wait equally long before they
 * reconnect, so they would otherwise always return in the order of their creation, which real programs do not.
 */
export class SimConnections {
  /** By node: for each connection to its present incarnation, a function that ends it. */
  private readonly ends = new Map<number, ((reason: Error) => void)[]>();
  private readonly due: (() => void)[] = [];

  constructor(private readonly random: Random) {}

  /** Follows all connections to this incarnation, also those that a test opens without a program. */
  watch(node: ChoraleNode): void {
    const ends: ((reason: Error) => void)[] = [];
    this.ends.set(node.nodeId, ends);
    const connect = node.connect.bind(node);
    node.connect = (...call) => {
      const connection = connect(...call) as ClientConnection;
      const end = connection.ended.bind(connection);
      ends.push(end);
      connection.ended = (reason) => (node.state === 'left' ? this.endSoon(() => end(reason)) : end(reason));
      return connection;
    };
  }

  /** The kernel closes the sockets of a daemon that has ended. */
  nodeEnded(nodeId: number): void {
    this.endDue();
    for (const end of this.random.shuffled(this.ends.get(nodeId) ?? []))
      end(new CsError('ERR_LIBRARY', `node ${nodeId} is down`));
    this.ends.delete(nodeId);
  }

  /** A leaving node ends its connections itself, from microtasks that it queues all at once. */
  private endSoon(end: () => void): void {
    if (this.due.push(end) === 1) queueMicrotask(() => this.endDue());
  }

  private endDue(): void {
    for (const end of this.random.shuffled(this.due.splice(0))) end();
  }
}
