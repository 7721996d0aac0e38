/** Fits one request to the daemon, with room for the file name. */
export const MAX_FILE_BYTES = 1_040_000;

/** Ten times a large cluster's. Every node goes through all components after each event, on the ring's event loop. */
export const MAX_COMPONENTS = 5000;

/** Limits the configuration with all defaults and a copy of each component per node, because it is sent to every joining node. */
export const MAX_EXPANDED_BYTES = 16_000_000;

export function tooManyComponents(count: number): string {
  return `there are ${count} components on all nodes; the limit is ${MAX_COMPONENTS}`;
}

/** The approximate length of a value as JSON. A shared object is measured once. */
export function expandedSize(value: unknown, known = new Map<object, number>()): number {
  if (typeof value !== 'object' || value === null) return String(value).length + 2;
  let size = known.get(value);
  if (size !== undefined) return size;
  size = 2;
  if (Array.isArray(value)) for (const item of value) size += expandedSize(item, known);
  else for (const [key, item] of Object.entries(value)) size += key.length + 2 + expandedSize(item, known);
  known.set(value, size);
  return size;
}
