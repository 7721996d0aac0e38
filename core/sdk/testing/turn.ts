/** Runs all continuations of settled promises, however long the chain. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** The same at less than half the cost, when called from such a continuation. But no real I/O or timer runs meanwhile. */
export function settlePromises(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
