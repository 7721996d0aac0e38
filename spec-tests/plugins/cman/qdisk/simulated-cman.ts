import type { ClusterManager } from '../../../../plugins/cman/qdisk/engine/contracts.js';
import type { Clock, Timer } from '../../../../core/base/clock.js';
import { NodeState } from '../../../../plugins/cman/libcman/protocol.js';

export interface CmanDependencies {
  readonly node: number;
  members(): readonly number[];
  kill(node: number): void;
  reportHung(): void;
}

/** cman of one node, as far as a quorum disk is concerned. */
export class SimulatedCman implements ClusterManager {
  readonly killed: number[] = [];
  device: { name: string; votes: number } | undefined;
  /** With it a "no" is lost: a mistake that tests must find. */
  isDeafToNo = false;
  private readonly lost: Timer;

  constructor(
    clock: Clock,
    private readonly pollMs: number,
    private readonly about: CmanDependencies,
  ) {
    this.lost = clock.timer(() => undefined);
  }

  /** Votes of the disk that count here now. */
  get diskVotes(): number {
    return this.lost.running ? (this.device?.votes ?? 0) : 0;
  }

  registerQuorumDevice(name: string, votes: number): Promise<void> {
    if (this.device !== undefined && this.device.name !== name) return Promise.reject(new Error('EBUSY'));
    this.device = { name, votes };
    return Promise.resolve();
  }

  updateQuorumDevice(name: string, votes: number): Promise<void> {
    this.device = { name, votes };
    return Promise.resolve();
  }

  pollQuorumDevice(available: boolean): Promise<void> {
    if (available) this.lost.start(this.pollMs);
    else if (!this.isDeafToNo) this.lost.stop();
    return Promise.resolve();
  }

  unregisterQuorumDevice(): Promise<void> {
    if (this.lost.running) return Promise.reject(new Error('EBUSY'));
    this.device = undefined;
    return Promise.resolve();
  }

  killNode(nodeId: number): Promise<void> {
    this.killed.push(nodeId);
    this.about.kill(nodeId);
    return Promise.resolve();
  }

  leave(): Promise<void> {
    this.about.kill(this.about.node);
    return Promise.resolve();
  }

  sendData(): void {
    this.about.reportHung();
  }

  nodes(): ReturnType<ClusterManager['nodes']> {
    return Promise.resolve(this.about.members().map((id) => ({ id, state: NodeState.MEMBER })));
  }
}
