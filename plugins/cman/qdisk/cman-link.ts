import { NodeState } from '../client.js';
import type { CmanClient } from '../client.js';
import type { ClusterManager, DiskOperation } from './engine/contracts.js';

/** The cman port on which nodes report hung disk I/O to each other. */
const HUNG_PORT = 178;

/** Notifications from cman. */
export interface CmanListener {
  /** Another node's disk I/O hangs. */
  hung(node: number): void;
  /** The node is to leave the cluster. */
  shutdown(): void;
  configurationChanged(): void;
}

/** The quorum disk's connection to cman. */
export class CmanLink implements ClusterManager {
  constructor(private readonly client: CmanClient) {}

  async ownId(): Promise<number> {
    return (await this.client.node(0)).id;
  }

  async listen(own: number, listener: CmanListener): Promise<void> {
    await this.client.listen((event) => {
      if (event.kind === 'data' && event.nodeId !== own) listener.hung(event.nodeId);
      if (event.kind === 'shutdown') listener.shutdown();
      if (event.kind === 'configuration') listener.configurationChanged();
    });
    await this.client.bind(HUNG_PORT);
  }

  registerQuorumDevice(name: string, votes: number): Promise<void> {
    return this.client.registerQuorumDevice(name, votes);
  }

  updateQuorumDevice(name: string, votes: number): Promise<void> {
    return this.client.updateQuorumDevice(name, votes);
  }

  pollQuorumDevice(available: boolean): Promise<void> {
    return this.client.pollQuorumDevice(available);
  }

  unregisterQuorumDevice(): Promise<void> {
    return this.client.unregisterQuorumDevice();
  }

  killNode(nodeId: number): Promise<void> {
    return this.client.killNode(nodeId);
  }

  leave(): Promise<void> {
    return this.client.leave({ isForced: true });
  }

  async members(): Promise<readonly number[]> {
    const nodes = await this.client.nodes();
    return nodes.filter(({ id, state }) => id > 0 && state === NodeState.MEMBER).map(({ id }) => id);
  }

  reportHung(operation: DiskOperation): void {
    const data = new Uint8Array(4);
    new DataView(data.buffer).setInt32(0, operation);
    this.client.sendData(data);
  }

  agreeToShutdown(): void {
    this.client.replyToShutdown(true);
  }
}
