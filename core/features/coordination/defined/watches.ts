import type { Clock } from '../../../base/clock.js';
import type { Connection, OpenCall } from '../../../replication/sessions/part.js';
import type { PastResult } from '../protocol/defined.proto.js';
import type { Dependencies } from './jobs.proto.js';

/** The interval of a watch whose read uses the time, or runs on another node. */
const POLL_MS = 250;
const ELSEWHERE: Dependencies = { keys: [], prefixes: [], usesTime: true };

type Wake = (reply: PastResult) => void;
type Index = Map<string, Set<Wake>>;

/** Tells a watch when a key that its read has used is written. */
export class Watches {
  private readonly watches = new Set<Wake>();
  private readonly byKey: Index = new Map();
  private readonly byPrefix: Index = new Map();
  /** The watches whose keys are unknown, because their reads run on another node. */
  private readonly remote = new Map<Wake, Connection>();

  constructor(private readonly clock: Clock) {}

  /** The entry at `index` has written this key. */
  written(key: string, index: number): void {
    if (this.watches.size === 0) return;
    const wakeOne = (wake: Wake): void => wake({ unchangedThrough: index - 1 });
    this.byKey.get(key)?.forEach(wakeOne);
    for (const [prefix, watches] of this.byPrefix) if (key.startsWith(prefix)) watches.forEach(wakeOne);
  }

  wakeAll(): void {
    this.watches.forEach((wake) => wake({}));
  }

  wakeRemote(of: Connection): void {
    for (const [wake, connection] of this.remote) if (connection === of) wake({});
  }

  /** @param dependencies undefined if the read runs on another node */
  add(call: OpenCall<PastResult>, dependencies: Dependencies | undefined): void {
    const { keys, prefixes, usesTime } = dependencies ?? ELSEWHERE;
    const wake: Wake = (reply) => {
      call.onCancel!();
      call.reply(reply);
    };
    const timer = this.clock.timer(() => wake({}));
    if (usesTime) timer.start(POLL_MS);
    const removals = [indexed(this.byKey, wake, keys), indexed(this.byPrefix, wake, prefixes)];
    this.watches.add(wake);
    if (dependencies === undefined) this.remote.set(wake, call.connection);
    call.onCancel = () => {
      timer.stop();
      this.watches.delete(wake);
      this.remote.delete(wake);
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
