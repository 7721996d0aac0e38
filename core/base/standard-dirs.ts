/** The directories of a node whose configuration names no state directory. */
export interface StandardDirs {
  /** Has all of the node's state. */
  readonly chorale: string;
  /** Gets the files that Corosync and its tools read. Purging Corosync's package deletes it. */
  readonly corosync: string;
}

/** Whether both Chorale and Corosync use this file of a state directory. Each holds one number. */
export function isSharedWithCorosync(name: string): boolean {
  return name === 'ev_tracking' || /^ringid_\d+$/.test(name);
}
