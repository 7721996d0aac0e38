import type { Clock } from '../../base/clock.js';
import type { OpenCall } from '../../replication/sessions/part.js';
import type { Dependencies } from './jobs.proto.js';

/** The interval of a watch whose read uses the time, or runs on another node. */
const POLL_MS = 250;

type Wake = () => void;
type Index = Map<string, Set<Wake>>;

/** Tells a watch when a key that its read has used is written. */
export class Watches {
  private readonly watches = new Set<Wake>();
  private readonly byKey: Index = new Map();
  private readonly byPrefix: Index = new Map();

  constructor(private readonly clock: Clock) {}

  written(key: string): void {
    if (this.watches.size === 0) return;
    this.byKey.get(key)?.forEach((wake) => wake());
    for (const [prefix, watches] of this.byPrefix) if (key.startsWith(prefix)) watches.forEach((wake) => wake());
  }

  wakeAll(): void {
    this.watches.forEach((wake) => wake());
  }

  add(call: OpenCall<object>, { keys, prefixes, usesTime }: Dependencies): void {
    const wake = (): void => {
      call.onCancel!();
      call.reply({});
    };
    const timer = this.clock.timer(wake);
    if (usesTime) timer.start(POLL_MS);
    const removals = [indexed(this.byKey, wake, keys), indexed(this.byPrefix, wake, prefixes)];
    this.watches.add(wake);
    call.onCancel = () => {
      timer.stop();
      this.watches.delete(wake);
      for (const remove of removals) remove();
    };
  }
}

/** Returns the function that undoes it. */
function indexed(index: Index, wake: Wake, keys: readonly string[]): () => void {
  for (const key of keys) index.set(key, (index.get(key) ?? new Set<Wake>()).add(wake));
  return () => {
    for (const key of keys) if (index.get(key)?.delete(wake) && index.get(key)!.size === 0) index.delete(key);
  };
}
