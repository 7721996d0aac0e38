import { invariant } from '../../base/invariant.js';
import type { SharedCells } from '../../base/leases.js';
import { MAX_MEMBERS } from '../wire/header.js';

/** A time that no clock reaches. */
export const NEVER = 2 ** 50;
/** A holder relies on this share of a lease. The rest covers clock drift and the time to notify its clients. */
export const VALID_SHARE = 0.8;
/** A lease is at most this many times `host_timeout`, however slow the link is. */
export const MAX_STRETCH = 2;

/** The cells that belong to no peer. Times are whole milliseconds of the ring's clock. */
export const Cell = {
  /** The time until which this node holds leases from a quorum; NEVER if it needs none. After expiry only the ring resets it. */
  DEADLINE: 0,
  /** The last deadline that passed. */
  EXPIRED_AT: 1,
  /** The duration that the agent requests; 0: it requests nothing. */
  LEASE_MS: 2,
  /** The longest duration that the agent grants. */
  MAX_GRANT_MS: 3,
  /** Votes that this node needs from other nodes. */
  NEEDED_VOTES: 4,
  /** Rows in use. */
  ROWS: 5,
  /** No earlier process of this node ran after this time. */
  STARTED_AT: 6,
} as const;
const FIRST_ROW = 8;

/** The cells of a peer, as offsets from its row. */
export const Peer = {
  NODE_ID: 0,
  /** 1: the agent exchanges leases with this peer. */
  ACTIVE: 1,
  VOTES: 2,
  /** This node forms no ring without the peer until this time. */
  GRANTED_UNTIL: 3,
  /** The peer forms no ring without this node until this time. */
  HELD_UNTIL: 4,
  ROUND_TRIP_US: 5,
  /** When the peer's last grant arrived. */
  ANSWERED_AT: 6,
} as const;
const ROW_CELLS = 8;
/** The members of the old ring and of the new one. */
const MAX_ROWS = 2 * MAX_MEMBERS;

export const LEASE_TABLE_CELLS = FIRST_ROW + MAX_ROWS * ROW_CELLS;

/** The state that the ring, the lease agent and the process helper share. Each of them has its own view of the same cells. */
export class LeaseTable {
  private readonly rowByNode = new Map<number, number>();

  constructor(readonly cells: SharedCells) {}

  get rows(): number[] {
    return Array.from({ length: this.cells.load(Cell.ROWS) }, (_, i) => FIRST_ROW + i * ROW_CELLS);
  }

  rowOf(node: number): number | undefined {
    const isOfNode = (row: number): boolean => this.cells.load(row + Peer.NODE_ID) === node;
    const known = this.rowByNode.get(node);
    if (known !== undefined && isOfNode(known)) return known;
    const row = this.rows.find(isOfNode);
    if (row !== undefined) this.rowByNode.set(node, row);
    return row;
  }

  /** The row of a peer that the token passes. */
  memberRow(node: number): number {
    const row = this.rowOf(node);
    invariant(row !== undefined, 'every member has a row in the lease table', node);
    return row;
  }

  /** A cell of a peer; 0 if the peer has no row. */
  read(node: number, field: number): number {
    const row = this.rowOf(node);
    return row === undefined ? 0 : this.cells.load(row + field);
  }

  /** Gives a peer a row. Only the ring may call this. A full table reuses the inactive row whose grant is the oldest. */
  add(node: number): number {
    const { cells, rows } = this;
    const grantOf = (row: number): number =>
      cells.load(row + Peer.ACTIVE) === 1 ? NEVER : cells.load(row + Peer.GRANTED_UNTIL);
    const isFull = rows.length === MAX_ROWS;
    const row = isFull ? rows.sort((a, b) => grantOf(a) - grantOf(b))[0]! : FIRST_ROW + rows.length * ROW_CELLS;
    for (const field of Object.values(Peer)) cells.store(row + field, field === Peer.NODE_ID ? node : 0);
    if (!isFull) cells.store(Cell.ROWS, rows.length + 1);
    return row;
  }

  /** Raises a cell to `time`, unless it is later already. */
  extend(cell: number, time: number): void {
    for (let old = this.cells.load(cell); old < time; old = this.cells.load(cell)) {
      if (this.cells.replace(cell, old, time)) return;
    }
  }

  /** The time until which the held leases add up to a quorum; NEVER if the node needs none, or if all of them are no quorum. */
  quorumUntil(): number {
    const { cells } = this;
    let needed = cells.load(Cell.NEEDED_VOTES);
    if (needed === 0) return NEVER;
    const leases = this.rows.map((row) => ({
      until: cells.load(row + Peer.HELD_UNTIL),
      votes: cells.load(row + Peer.VOTES),
    }));
    for (const { until, votes } of leases.sort((a, b) => b.until - a.until)) {
      needed -= votes;
      if (needed <= 0) return until;
    }
    return NEVER;
  }

  /** Moves the deadline after a lease was extended. A deadline that has passed stays: quorum returns only with a new ring. */
  renew(now: number): void {
    for (;;) {
      const deadline = this.cells.load(Cell.DEADLINE);
      if (deadline <= now || deadline === NEVER) return;
      const until = this.quorumUntil();
      if (until <= deadline || until === NEVER || this.cells.replace(Cell.DEADLINE, deadline, until)) return;
    }
  }

  /**
   * Asserts that the node and its process helper do not rely on a lease longer than any peer has granted it. The deadline is read first,
   * because the agent extends a lease before it moves the deadline. A full table may have reused the row that backed it.
   */
  checkDeadline(): void {
    const deadline = this.cells.load(Cell.DEADLINE);
    const { rows } = this;
    if (deadline === NEVER || rows.length === MAX_ROWS) return;
    const heldUntil = Math.max(0, ...rows.map((row) => this.cells.load(row + Peer.HELD_UNTIL)));
    invariant(deadline <= heldUntil, 'the deadline is backed by a lease', deadline, heldUntil);
  }

  /** The last deadline that has passed, whether or not the ring has noticed it; 0 if none has. */
  lastExpiry(now: number): number {
    const deadline = this.cells.load(Cell.DEADLINE);
    return deadline <= now ? deadline : this.cells.load(Cell.EXPIRED_AT);
  }
}
