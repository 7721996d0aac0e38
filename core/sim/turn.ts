/** Runs all continuations of settled promises, however long the chain. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
