/** The first `limit` items. The rest are not iterated. */
export function first<T>(all: Iterable<T>, limit: number): T[] {
  const some: T[] = [];
  if (limit <= 0) return some;
  for (const one of all) if (some.push(one) >= limit) break;
  return some;
}
