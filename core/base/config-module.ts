/** The default export of a module for `choraled -c module:PATH`. It returns the text of a corosync.conf or a cluster.conf. */
export type ReadConfig = () => string | Uint8Array | Promise<string | Uint8Array>;

/** The optional export `watch` of such a module. A daemon calls it once. Call `changed` whenever the text may have changed. */
export type WatchConfig = (changed: () => void) => unknown;
