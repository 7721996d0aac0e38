import { ClusterError } from '../../protocol/sessions.js';
import type { Nothing } from '../../protocol/sessions.js';
import { LATER } from '../../replication/replicated-engine.js';
import type { Connection, OpenCall, PartHost } from '../../replication/sessions/part.js';
import { DefinedOperations, NOT_HERE, hashOf, own } from '../protocol/defined.js';
import type { Invocation } from '../protocol/defined.proto.js';
import type { DefinedEngine } from './engine.js';
import type { Transaction } from './transaction.js';

/** The interval of a watch whose read uses the time, or runs on another node. */
const POLL_MS = 250;

type Wake = () => void;
type Index = Map<string, Set<Wake>>;

/** Answers the reads of this node's clients, and tells a watch when a key that its read has used is written. */
export class Reads {
  private readonly watches = new Set<Wake>();
  private readonly byKey: Index = new Map();
  private readonly byPrefix: Index = new Map();

  constructor(
    part: PartHost<unknown>,
    private readonly host: DefinedEngine,
  ) {
    part.serveRead(DefinedOperations.read, (invocation, { connection }) => {
      const result = this.run(invocation, connection)?.result ?? new ClusterError(NOT_HERE, '');
      if (result instanceof ClusterError) throw result;
      return result;
    });
    part.serveQuery(DefinedOperations.wait, (invocation, call) => {
      const read = this.run(invocation, call.connection);
      if (read && (read.result instanceof ClusterError || hashOf(read.result) !== invocation.known)) return {};
      this.wait(call, read);
      return LATER;
    });
  }

  written(key: string): void {
    if (this.watches.size === 0) return;
    this.byKey.get(key)?.forEach((wake) => wake());
    for (const [prefix, watches] of this.byPrefix) if (key.startsWith(prefix)) watches.forEach((wake) => wake());
  }

  wakeAll(): void {
    this.watches.forEach((wake) => wake());
  }

  private run(invocation: Invocation, { satellite, pid }: Connection): Transaction | undefined {
    const { host } = this;
    const { keys, header } = host.current;
    if (host.code.version !== header.version || own(host.code.reads, invocation.name) === undefined) return undefined;
    const caller = { nodeId: satellite || host.context.nodeId, pid };
    return host.transact({ kind: 'reads', invocation, keys, now: host.timeAfter(header.time), caller, drawn: [] });
  }

  private wait(call: OpenCall<Nothing>, read: Transaction | undefined): void {
    const wake = (): void => {
      call.onCancel!();
      call.reply({});
    };
    const timer = this.host.context.clock.timer(wake);
    if (read?.usesTime ?? true) timer.start(POLL_MS);
    const removals = [indexed(this.byKey, wake, read?.readKeys), indexed(this.byPrefix, wake, read?.readPrefixes)];
    this.watches.add(wake);
    call.onCancel = () => {
      timer.stop();
      this.watches.delete(wake);
      for (const remove of removals) remove();
    };
  }
}

/** Returns the function that undoes it. */
function indexed(index: Index, wake: Wake, keys: readonly string[] = []): () => void {
  for (const key of keys) index.set(key, (index.get(key) ?? new Set<Wake>()).add(wake));
  return () => {
    for (const key of keys) if (index.get(key)?.delete(wake) && index.get(key)!.size === 0) index.delete(key);
  };
}
