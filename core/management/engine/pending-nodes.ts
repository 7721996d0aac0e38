import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { Request } from './contract.js';
import { JOIN_TIMEOUT_MS } from './coordinator.js';
import type { Coordinator } from './coordinator.js';
import { NodeState } from './messages.proto.js';
import type { ListedNode } from './messages.proto.js';
import type { Situation } from './rules.js';

const RETRY_MS = 2000;

/**
 * Completes or undoes joins, and completes removals. Their state is in the nodelist, so the lowest member can do that whichever node
 * or command began them.
 */
export class PendingNodes {
  /** By joining node: when this node first saw it listed. */
  private readonly since = new Map<number, number>();
  private notBefore = 0;
  private lastProblem = '';

  constructor(
    private readonly coordinator: Coordinator,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  /** Returns whether a node is joining or leaving. */
  advance({ view, nodeId, quorate }: Situation): boolean {
    const now = this.clock.now();
    const pending = view.latest.nodes.filter(({ state }) => state !== NodeState.ACTIVE);
    for (const id of this.since.keys()) if (!pending.some((node) => node.nodeId === id)) this.since.delete(id);
    for (const node of pending) if (!this.since.has(node.nodeId)) this.since.set(node.nodeId, now);
    const lowest = view.staying.find((member) => view.listed(member)!.state === NodeState.ACTIVE);
    if (lowest === nodeId && quorate && now >= this.notBefore) {
      const [request] = pending.flatMap((node) => this.requestFor(node, view.members.includes(node.nodeId)) ?? []);
      if (request !== undefined) this.run(request, view.names([request.nodeId]));
    }
    return pending.length > 0;
  }

  private requestFor({ nodeId, state }: ListedNode, isMember: boolean): (Request & { nodeId: number }) | undefined {
    if (state === NodeState.LEAVING) return isMember ? undefined : { kind: 'abandon', nodeId };
    if (this.clock.now() - this.since.get(nodeId)! >= JOIN_TIMEOUT_MS) return { kind: 'abandon', nodeId };
    return isMember ? { kind: 'promote', nodeId } : undefined;
  }

  private run(request: Request, name: string): void {
    this.notBefore = Infinity;
    this.coordinator.add(request, (outcome) => {
      const problem = outcome.kind === 'applied' ? '' : outcome.reason;
      this.notBefore = problem === '' ? 0 : this.clock.now() + RETRY_MS;
      const what = request.kind === 'promote' ? 'cannot be given its vote' : 'cannot be removed';
      if (problem !== '' && problem !== this.lastProblem) this.log.log('warning', `${name} ${what} yet: ${problem}`);
      this.lastProblem = problem;
    });
  }
}
