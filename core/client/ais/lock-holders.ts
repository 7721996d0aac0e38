/**
 * A handle of the Lock library whose program believes that it holds locks. A node refuses the writes of the connections that a process
 * had when it lost a lock. It cannot tell whether the program knew of the loss when it made a later connection, so the libraries check
 * that. native/ais/src/lck/confirm.c does the same.
 *
 * @internal
 */
export interface LockHolder {
  /** Whether the belief is true. The result is a promise while the lease is undecided. */
  confirm(): boolean | Promise<boolean>;
}

const byDaemon = new Map<string, Set<LockHolder>>();
const byBindings = new WeakMap<object, Set<LockHolder>>();

/** @internal The holders of this program on the node that these bindings lead to. */
export function lockHoldersOf(bindings: { readonly daemonName?: string }): Set<LockHolder> {
  const { daemonName: daemon } = bindings;
  const holders = (daemon === undefined ? byBindings.get(bindings) : byDaemon.get(daemon)) ?? new Set();
  if (daemon === undefined) byBindings.set(bindings, holders);
  else byDaemon.set(daemon, holders);
  return holders;
}
