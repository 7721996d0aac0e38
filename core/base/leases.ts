/** Whole numbers from 0 to 2^50 that several threads share. Every access is atomic and sequentially consistent. */
export interface SharedCells {
  load(index: number): number;
  store(index: number, value: number): void;
  /** Compare-and-swap: false if the cell does not hold `expected`. */
  replace(index: number, expected: number, value: number): boolean;
}

/**
 * The lease agent as the ring sees it. The agent requests and grants leases outside the ring's event loop, so that a busy daemon
 * keeps its leases. The two share a LeaseTable (core/totem/failure) and nothing else.
 */
export interface LeaseBinding {
  readonly cells: SharedCells;
  /** Starts the agent if it does not run, and makes it read the table. */
  wake(): void;
  close(): void;
}

/** A quorum provider's votes for a membership. Any two sets of nodes that have `needed` votes must have a node in common. */
export interface Ballot {
  /** By member. Empty: this service does not count, and another service's ballot takes precedence. */
  readonly votes: ReadonlyMap<number, number>;
  readonly needed: number;
  /** The reason why two disjoint sides of a partition can both be quorate, which rules out leases; missing if they cannot. */
  readonly obstacle?: string;
}
