/** The first `limit` items. The rest are not iterated. */
export function first<T>(all: Iterable<T>, most: number): T[] {
  const some: T[] = [];
  if (most <= 0) return some;
  for (const one of all) if (some.push(one) >= most) break;
  return some;
}
