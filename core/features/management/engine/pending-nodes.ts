import type { Clock } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import type { ChangeRequest } from './contract.js';
import { JOIN_TIMEOUT_MS, type Coordinator } from './coordinator.js';
import { NodeState, type ListedNode } from './messages.proto.js';
import type { Readiness } from './readiness.js';
import type { RingView } from './ring-view.js';
import type { Situation } from './rules.js';

const RETRY_MS = 2000;

/**
 * Completes or undoes joins, and completes removals. Their state is in the nodelist, so the lowest member can do that whichever node
 * or command began them.
 */
export class PendingNodes {
  /** By joining node: its catch-up, since this node first saw it listed. */
  private readonly watches = new Map<number, Readiness>();
  private notBefore = 0;
  private lastProblem = '';

  constructor(
    private readonly coordinator: Coordinator,
    private readonly clock: Clock,
    private readonly log: Logger,
    private readonly newWatch: () => Readiness,
  ) {}

  /** Returns whether a node is joining or leaving. */
  advance({ view, nodeId, quorate }: Situation): boolean {
    const now = this.clock.now();
    const pending = view.latest.nodes.filter(({ state }) => state !== NodeState.ACTIVE);
    for (const id of this.watches.keys()) if (!pending.some((node) => node.nodeId === id)) this.watches.delete(id);
    for (const node of pending) if (!this.watches.has(node.nodeId)) this.watches.set(node.nodeId, this.newWatch());
    const lowest = view.staying.find((member) => view.listed(member)!.state === NodeState.ACTIVE);
    // Only the lowest member asks, so one that takes over has seen no progress yet.
    if (lowest !== nodeId) this.watches.clear();
    if (lowest === nodeId && quorate && now >= this.notBefore) {
      const [request] = pending.flatMap((node) => this.requestFor(node, view) ?? []);
      if (request !== undefined) this.run(request, view.names([request.nodeId]));
    }
    return pending.length > 0;
  }

  private requestFor({ nodeId, state }: ListedNode, view: RingView): (ChangeRequest & { nodeId: number }) | undefined {
    const isMember = view.members.includes(nodeId);
    if (state === NodeState.LEAVING) return isMember ? undefined : { kind: 'abandon', nodeId };
    const watch = this.watches.get(nodeId)!;
    if (this.clock.now() - watch.progressAt >= JOIN_TIMEOUT_MS) return { kind: 'abandon', nodeId };
    const isReady = isMember && watch.poll(view) === undefined;
    return isReady ? { kind: 'promote', nodeId } : undefined;
  }

  private run(request: ChangeRequest, name: string): void {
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
