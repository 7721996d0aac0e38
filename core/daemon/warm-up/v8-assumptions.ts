/**
 * V8 assumes that certain things never happen in a process, and discards all code that relied on an assumption when it first fails.
 * This function invalidates those assumptions before anything is compiled.
 */
export function invalidateV8Assumptions(): void {
  // Assumption: no ArrayBuffer is ever detached. The first client disconnect detaches one.
  const buffer = new ArrayBuffer(8);
  structuredClone(buffer, { transfer: [buffer] });
  // Assumption: arrays have no named properties. The write buffers of streams have some.
  const array = new Array<object>(1);
  array[0] = {};
  Object.assign(array, { named: true });
}
