/** The ports on which the Red Hat cluster suite's daemons listen, as other engines see them. */
export interface ClusterPorts {
  /**
   * Listens on a port in place of such a daemon, and discards its messages. `mayLeave` can veto a request to leave the cluster.
   * Returns the function that releases the port; undefined if the port is in use.
   */
  holdPort(port: number, mayLeave: () => boolean): (() => void) | undefined;
  /** The other members that listen on a port. Undefined: some had to be asked, so call again later. */
  listenersOf(port: number): number[] | undefined;
}
