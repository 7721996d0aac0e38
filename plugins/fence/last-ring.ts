import type { PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { LastRing, LiveNode } from './messages.proto.js';
import type { DomainState } from './state.js';

type Stored = Pick<LastRing, 'seq' | 'live'>;

/**
 * This node's last quorate ring, on its disk. The domain is only in memory, so restarted nodes get it from any node that kept running,
 * even from one that was cut off long ago. This record shows that such a domain is outdated.
 */
export class LastRingStore {
  private readonly key: string;
  private ring: LastRing | undefined;
  private text = '';

  constructor(private readonly context: Pick<PluginContext, 'nodeId' | 'store' | 'log'>) {
    this.key = `node${context.nodeId}.ring`;
  }

  /**
   * This may be the only node that knows of an absent member. So an I/O error fails the start, and a missing or damaged record
   * stands for the latest ring, with all of `fenceable`.
   */
  load(fenceable: LiveNode[]): void {
    const bytes = this.context.store.load(this.key);
    const stored = bytes && attempt(() => parse(new TextDecoder().decode(bytes)));
    this.ring = { seq: Number.MAX_SAFE_INTEGER, live: fenceable, ...stored, isRestored: true, isCurrent: false };
    if (bytes === undefined || stored !== undefined) return;
    const effect =
      'Unless this node joins a quorate ring, startup fencing applies to all absent nodes. It then writes a new file';
    this.context.log.log('error', `fence.${this.key} in the state directory is damaged. ${effect}`);
  }

  /** `fenceable`: the nodes that startup fencing applies to. */
  announce(fenceable: readonly number[]): LastRing | undefined {
    const { ring } = this;
    return ring && { ...ring, live: ring.isRestored ? ring.live.filter(({ node }) => fenceable.includes(node)) : [] };
  }

  /** Call it after every change on a synchronized ring. */
  update(seq: number, members: readonly number[], state: DomainState, quorate: boolean): void {
    const { ring } = this;
    // A new domain can still lose a merge to an outdated one, so the restored record stays in force.
    if (quorate && (ring?.isRestored === false || !state.isNew)) return this.save({ seq, live: liveNodesOf(state) });
    if (ring === undefined) return;
    // The domain now has newer knowledge of the nodes that are present.
    this.ring = { ...ring, isCurrent: false, live: ring.live.filter(({ node }) => !members.includes(node)) };
  }

  private save(stored: Stored): void {
    this.ring = { ...stored, isRestored: false, isCurrent: true };
    const text = `${JSON.stringify(stored)}\n`;
    if (text !== this.text) this.context.store.save(this.key, new TextEncoder().encode(text));
    this.text = text;
  }
}

/** The absent nodes that may have work from a quorate ring that the running members have all missed. */
export function missedNodes(rings: readonly LastRing[], members: readonly number[], isNewDomain: boolean): LiveNode[] {
  const running = rings.filter(({ isRestored }) => !isRestored);
  // A new domain has its own startup fencing.
  if (running.length === 0 && isNewDomain) return [];
  const missed = rings.filter((ring) => ring.isRestored && running.every((known) => supersedes(ring, known)));
  const latest = Math.max(...missed.map(({ seq }) => seq));
  return missed.flatMap(({ seq, live }) => (seq === latest ? live.filter(({ node }) => !members.includes(node)) : []));
}

/** The losing side of a partition keeps a quorum disk's votes for a moment, so its ring supersedes none that is still quorate. */
function supersedes(ring: LastRing, known: LastRing): boolean {
  return ring.seq > known.seq && !known.isCurrent;
}

function liveNodesOf({ records }: DomainState): LiveNode[] {
  return [...records]
    .filter(([, { state }]) => state === 'member' || state === 'victim')
    .map(([node, { watchdogMs = 0 }]) => ({ node, watchdogMs }));
}

/** Returns undefined, or throws, for any other text than a record. */
function parse(text: string): Stored | undefined {
  const { seq, live } = JSON.parse(text) as Stored;
  const isLiveNode = ({ node, watchdogMs }: LiveNode): boolean =>
    node === node >>> 0 && Number.isFinite(watchdogMs) && watchdogMs >= 0;
  const isValid = Number.isSafeInteger(seq) && seq >= 0 && live.every(isLiveNode);
  return isValid ? { seq, live } : undefined;
}
