import type { Clock } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import type { MessageView } from '../../base/message-view.js';
import { nodeList, withName } from '../../base/node-list.js';
import type { Configuration } from '../../base/ring.js';
import { TOO_OLD, UPGRADE_REMEDY, isOldAnnouncement, isOldServiceList } from '../../migrations/nodes/recognition.js';
import type { NodeStopper } from '../contract/roles.js';
import type { ServiceList } from '../sync/messages.js';
import { ExitCode } from '../contract/errors.js';

/** A node that has quorum without a majority, as with `two_node`, may only have started before it heard the node that serves. */
const SETTLED_MS = 10_000;

/** A node's claim to stay, which it announces with its service list. */
export const Standing = {
  NEW: 0,
  /** It has served with quorum since its start. */
  HAS_SERVED: 1,
  /** It has also kept its quorum until this ring. */
  SERVES: 2,
} as const;

export interface ReleaseCheckDependencies {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  /** The size of the nodelist, or 0 without one. */
  listedNodes(): number;
  /** Whether this node has quorum, and may have used it. */
  mayServe(): boolean;
  stopper(): NodeStopper | undefined;
  /** Tells the other nodes that this one goes, and calls no service. */
  leaveRing(): void;
}

/**
 * Keeps out the nodes whose release is too old to compute the same states as this one.
 *
 * The invariant: **a ring with such a node completes no phase of synchronization on any member.** This node withholds its first
 * barrier, and every release waits for that. So neither side gets quorum, state or work from the other, and neither enters the
 * other's fence domain. To each side, the other is as absent as it was before they met. Services get nothing that such a node
 * sends for this ring, because its tuning announcement or its service list comes first. Only a message that is left over from an
 * interrupted synchronization of its last ring can precede them, and services expect those from any node that joins.
 *
 * One side must stop, so that the other can go on. `staysWith` decides from the service lists alone, so all nodes that make this check
 * agree. Nodes of 0.7.0 and of Corosync make none, and go on with whichever side stays.
 */
export class ReleaseCheck {
  private readonly tooOld = new Set<number>();
  private survivors: readonly number[] = [];
  private firstSynchronizedAt: number | undefined;
  /** The size of the ring, from the end of its synchronization until the next change. */
  private servingMembers: number | undefined;
  private hasServed = false;

  constructor(private readonly dependencies: ReleaseCheckDependencies) {}

  get standing(): number {
    if (!this.hasServed) return Standing.NEW;
    return this.dependencies.mayServe() ? Standing.SERVES : Standing.HAS_SERVED;
  }

  synchronized(members: readonly number[]): void {
    this.firstSynchronizedAt ??= this.dependencies.clock.now();
    this.servingMembers = members.length;
    this.noteService();
  }

  /** Call it before the services learn of a change, which may end their quorum. */
  ringEnding(): void {
    this.noteService();
    this.servingMembers = undefined;
  }

  configurationChanged({ kind, members }: Configuration): void {
    this.ringEnding();
    if (kind === 'transitional') this.survivors = members;
    // A node that has been away may have been upgraded.
    else for (const node of this.tooOld) if (!this.survivors.includes(node)) this.tooOld.delete(node);
  }

  /** Whether the services may get a message that arrives during synchronization. */
  accepts(message: MessageView, sender: number): boolean {
    if (sender !== this.dependencies.nodeId && isOldAnnouncement(message)) this.tooOld.add(sender);
    return !this.tooOld.has(sender);
  }

  listReceived(sender: number, { ids, featureLevel }: ServiceList): void {
    if (isOldServiceList(ids, featureLevel)) this.tooOld.add(sender);
  }

  /** Whether the services may synchronize with these members. If not, it stops one side. */
  admits(lists: ReadonlyMap<number, ServiceList>): boolean {
    const refused = [...lists.keys()].filter((node) => this.tooOld.has(node)).sort((a, b) => a - b);
    if (refused.length === 0) return true;
    const { nodeId, log } = this.dependencies;
    const stopper = this.dependencies.stopper();
    const stays = staysWith([...lists.values()], this.dependencies.listedNodes());
    for (const node of refused) {
      const reason = `node ${withName(node, log)} ${TOO_OLD}, which cannot share a ring with node ${withName(nodeId, log)}: ${UPGRADE_REMEDY}`;
      log.log('error', `Refused to synchronize: ${reason}`);
      if (stays) stopper?.evict(node, reason);
    }
    if (!stays && stopper !== undefined) {
      // The others would otherwise wait for a timeout, unless they can see that this daemon has ended.
      this.dependencies.leaveRing();
      const reason = `node ${withName(nodeId, log)} gives way to ${nodeList(refused, log)}, whose release is before 0.7.0`;
      stopper.exit(ExitCode.SERVICE_ENGINE, `${reason}: upgrade all nodes to 0.7.0 first, or stop them all`);
    }
    return false;
  }

  private noteService(): void {
    const { servingMembers, dependencies } = this;
    if (this.hasServed || servingMembers === undefined || !dependencies.mayServe()) return;
    this.hasServed =
      (servingMembers > 1 && 2 * servingMembers > dependencies.listedNodes()) ||
      dependencies.clock.now() - this.firstSynchronizedAt! >= SETTLED_MS;
  }
}

/** Whether the nodes that announce a standing stay. */
function staysWith(lists: readonly ServiceList[], listedNodes: number): boolean {
  const standings = lists.flatMap(({ standing }) => standing ?? []);
  const isMajority = (nodes: number): boolean => 2 * nodes > Math.max(listedNodes, lists.length);
  if (standings.includes(Standing.SERVES)) return true;
  // The others may be serving together.
  if (isMajority(lists.length - standings.length)) return false;
  return standings.includes(Standing.HAS_SERVED) || isMajority(standings.length);
}
