import { invariant } from '../../base/invariant.js';
import type { RingState } from '../srp/ring-state.js';
import { Cell, MAX_STRETCH, Peer, type LeaseTable } from './lease-table.js';

/** The store's entry with the timeout of the node's last ring, as decimal text; "0" if that ring had no leases. */
function leaseKey(nodeId: number): string {
  return `lease_${nodeId}`;
}

/** The leases that this node has granted: for each peer, the time until which this node forms no ring without it. */
export class Grants {
  /** The members that the token passes, and the expiry of the lease that its last visit granted them. */
  private tokenMembers: readonly number[] = [];
  private tokenUntil = 0;
  /** Nodes whose daemon is known to have exited: no client relies on their leases any more. */
  private readonly released = new Set<number>();
  /** The latest time at which a grant by this node's previous process can expire. */
  private forgottenUntil = 0;
  private storedMs = 0;

  constructor(
    private readonly ring: RingState,
    private readonly table: LeaseTable,
  ) {}

  /** `offeredMs` is this node's own timeout. */
  start(offeredMs: number): void {
    this.storedMs = this.load();
    const longestMs = MAX_STRETCH * Math.max(offeredMs, this.storedMs);
    this.forgottenUntil = this.table.cells.load(Cell.STARTED_AT) + longestMs;
  }

  /** A ring with these peers enters RECOVERY. With `leaseMs` 0 it has no leases. */
  ringForming(peers: readonly number[], leaseMs: number): void {
    const { table } = this;
    for (const node of this.nodes) {
      invariant(peers.includes(node) || table.read(node, Peer.ACTIVE) === 0, 'only members are granted leases', node);
    }
    for (const node of this.tokenMembers) table.extend(table.memberRow(node) + Peer.GRANTED_UNTIL, this.tokenUntil);
    this.tokenMembers = leaseMs > 0 ? peers : [];
    this.tokenUntil = 0;
    for (const node of peers) this.released.delete(node);
    for (const node of this.tokenMembers) table.cells.store((table.rowOf(node) ?? table.add(node)) + Peer.ACTIVE, 1);
    if (leaseMs > 0) table.cells.store(Cell.MAX_GRANT_MS, MAX_STRETCH * leaseMs);
    // Grants of the old ring may outlast a shorter timeout: the store keeps the longer one until they have expired.
    if (leaseMs > this.storedMs || this.latestOf(this.nodes) <= this.ring.clock.now()) this.save(leaseMs);
  }

  tokenPassed(until: number): void {
    this.tokenUntil = Math.ceil(until);
  }

  /** This node has begun to exclude a member, and grants it nothing more. */
  refuse(node: number): void {
    const row = this.table.rowOf(node);
    if (row !== undefined) this.table.cells.store(row + Peer.ACTIVE, 0);
  }

  refuseAllBut(members: readonly number[]): void {
    for (const node of this.nodes) if (!members.includes(node)) this.refuse(node);
  }

  release(node: number): void {
    this.released.add(node);
  }

  /** When the last grant to a node expires; 0 if there was none. */
  expiryOf(node: number): number {
    return Math.max(this.table.read(node, Peer.GRANTED_UNTIL), this.tokenMembers.includes(node) ? this.tokenUntil : 0);
  }

  /** The earliest time at which a ring of these members violates no grant. All other nodes must have been refused. */
  freeAt(members: readonly number[]): number {
    // A node that has exited since this process started holds no grant of the previous one.
    const isComplete = [...this.ring.nodes].every((node) => members.includes(node) || this.released.has(node));
    const absent = this.nodes.filter((node) => !members.includes(node) && !this.released.has(node));
    return Math.max(isComplete ? 0 : this.forgottenUntil, this.latestOf(absent));
  }

  private get nodes(): number[] {
    return this.table.rows.map((row) => this.table.cells.load(row + Peer.NODE_ID));
  }

  private latestOf(nodes: readonly number[]): number {
    return Math.max(0, ...nodes.map((node) => this.expiryOf(node)));
  }

  /** An I/O error fails the start, because the previous process may have granted longer leases than this one offers. */
  private load(): number {
    const text = String.fromCharCode(...(this.ring.store.load(leaseKey(this.ring.nodeId))?.subarray(0, 12) ?? []));
    return /^\d{1,10}\n$/.test(text) ? Number(text) : 0;
  }

  private save(leaseMs: number): void {
    if (leaseMs === this.storedMs) return;
    this.storedMs = leaseMs;
    const bytes = Uint8Array.from(`${leaseMs}\n`, (char) => char.charCodeAt(0));
    try {
      this.ring.store.save(leaseKey(this.ring.nodeId), bytes);
    } catch {
      // RingSequences logs disk errors.
    }
  }
}
