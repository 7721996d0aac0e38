import { watchingUuids } from '../seeded-uuids.js';

/** Every field of a date differs after this time. */
const LATER_MS = 401 * 86_400_000 + 3_661_001;

/** Runs `work` with another date for each value of `times`, because two runs within a millisecond would hide a use of `Date`. */
export function later<T>(work: () => T, times = 1, onUse?: () => void): T {
  const real = Date;
  const now = (): number => {
    onUse?.();
    return real.now() + times * LATER_MS;
  };
  globalThis.Date = new Proxy(real, {
    apply: () => new real(now()).toString(),
    construct: (_, args, target) => Reflect.construct(real, args.length === 0 ? [now()] : args, target),
    get: (_, name) => (name === 'now' ? now : Reflect.get(real, name)),
  });
  try {
    return work();
  } finally {
    globalThis.Date = real;
  }
}

/** Runs `work` as `later` does, and adds `Date`, `Math.random` and `randomUUID` to `used` if it calls them. */
export function watchingAmbientValues<T>(work: () => T, times: number, used: Set<string>): T {
  const { random } = Math;
  Math.random = () => {
    used.add('Math.random');
    return random();
  };
  try {
    const watched = (): T => watchingUuids(work, () => used.add('randomUUID'));
    return later(watched, times, () => used.add('Date'));
  } finally {
    Math.random = random;
  }
}
