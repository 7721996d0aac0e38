/** Runs a generator to its end, and returns its result. */
export function resultOf<T>(steps: Iterator<void, T>): T {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}
