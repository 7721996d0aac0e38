import type { Timer } from '../../base/clock.js';
import { ClusterError, FRAGMENT_BYTES, SessionChange } from '../../protocol/sessions.js';
import { ChangeBatch } from '../../protocol/sessions.proto.js';
import type { Call } from '../../protocol/sessions.proto.js';
import { DISKS_NEARLY_FULL } from '../../replication/sessions/admission.js';
import { DONE, unknownOperation } from '../../replication/sessions/client-end.js';
import { applyCall, lastNumber } from '../../replication/sessions/table.js';
import { Entry } from '../engine/map/entry.js';
import { DefinedOperations, NO_BYTES, invocationOf, own } from '../protocol/defined.js';
import { Effects, Invocation } from '../protocol/defined.proto.js';
import type { CallResult, Submission } from '../protocol/defined.proto.js';
import type { ServiceCaller } from '../protocol/definition.js';
import type { DefinedEngine } from './engine.js';
import { Layer } from './state.js';
import type { DefinedState } from './state.js';
import { errorText } from './transaction.js';
import type { Input, Transaction } from './transaction.js';
import { checkAgreed } from './versions.js';

/** The work of one turn of the event loop; see `Transaction.cost`. */
const TURN_COST = 1024 * 1024;
/** Slow handlers end a turn after this time, so that a batch of them does not hold the token. */
const TURN_MS = 20;
const SKIP: Call = { operation: SessionChange.SKIP, body: NO_BYTES, number: 0 };

interface Progress {
  next: number;
  fragments: Uint8Array[];
}

/** The state as it will be when the pieces that this node has proposed are applied. */
interface Draft extends Pick<DefinedState['header'], 'head' | 'time' | 'version' | 'failure'> {
  readonly keys: Layer;
  /** By the owner of a session. */
  readonly sessions: Map<string, Progress>;
  /** By the id of a piece: the function that drops what the state has from then on. */
  readonly proposed: Map<number, (() => void) | undefined>;
}

/** Runs handlers ahead of the log, and proposes their effects. README.md explains why any node may do that at any time. */
export class Executor {
  private readonly inbox: Submission[] = [];
  private draft: Draft | undefined;
  /** The writes of the next effects. */
  private writes = new Map<string, Entry>();
  private cost = 0;
  private began = 0;
  private readonly timer: Timer;

  constructor(private readonly host: DefinedEngine) {
    this.timer = host.context.clock.timer(() => this.work());
  }

  take(submission: Submission): void {
    this.inbox.push(submission);
    if (!this.timer.running) this.work();
  }

  /** Looks for work in a later turn. */
  wake(): void {
    if ((this.inbox.length > 0 || this.host.hasDueWork) && !this.timer.running) this.timer.start(0);
  }

  /** A piece of any node has been applied, or was void. */
  settled(id: number, isApplied: boolean): void {
    const proposed = this.draft?.proposed;
    const isOwn = proposed?.has(id) === true;
    if (isOwn && isApplied && proposed.size > 1) {
      proposed.get(id)?.();
      proposed.delete(id);
    } else if (isOwn || isApplied) this.draft = undefined;
  }

  /** Only a snapshot ends the draft. Proposals outlast a change of the ring, and a long migration may well cause one. */
  reset(): void {
    this.draft = undefined;
  }

  dropSubmissions(): void {
    this.inbox.length = 0;
  }

  private work(): void {
    const { host, inbox } = this;
    if (!host.mayExecute) return;
    const { keys, header, agreedVersion, due } = host.current;
    const draft = (this.draft ??= { ...header, keys: new Layer(keys), sessions: new Map(), proposed: new Map() });
    draft.time = host.timeAfter(draft.time);
    this.cost = 0;
    this.began = host.context.clock.now();
    const isAgreed = host.code.version === agreedVersion;
    if (isAgreed && draft.version < agreedVersion && draft.failure === '' && (host.isInCharge || inbox.length > 0))
      this.migrate(draft);
    const canRun = isAgreed && draft.version === agreedVersion;
    if (canRun && due.size > 0 && host.isInCharge) this.runTimers(draft);
    while (inbox.length > 0 && this.cost < TURN_COST) {
      const submission = inbox.shift()!;
      if (canRun && this.execute(submission, draft)) continue;
      // A void piece makes the client's node submit again.
      host.propose({ ...submission, base: 0, id: 0, first: true, last: true, bytes: NO_BYTES });
    }
    if (draft.proposed.size === 0) this.draft = undefined;
    if (this.cost >= TURN_COST) this.timer.start(0);
  }

  private migrate(draft: Draft): void {
    const result = this.run(draft, 'migrate', invocationOf('migrate', [draft.version]));
    if (result instanceof ClusterError) draft.failure = errorText(result);
    else draft.version = this.host.code.version;
    this.propose(draft, { failure: draft.failure });
  }

  private runTimers(draft: Draft): void {
    for (const key of this.host.current.due) {
      // Clients get the other half of the turn.
      if (this.cost >= TURN_COST / 2) break;
      // The timer has run, or was moved or stopped.
      if (draft.keys.entries.has(key)) continue;
      const invocation = Invocation.view(draft.keys.get(key)!.value);
      this.write(draft, new Entry(key, NO_BYTES, 0));
      const result = this.run(draft, 'timers', invocation);
      if (!(result instanceof ClusterError)) continue;
      this.host.context.log.log(
        'warning',
        `The timer ${this.host.code.name}.${invocation.name} has failed, and is not repeated: ${errorText(result)}`,
      );
    }
    if (this.writes.size > 0) this.propose(draft, {});
  }

  /** Returns false if the changes do not continue a session. */
  private execute(submission: Submission, draft: Draft): boolean {
    const { owner, tag } = submission;
    const batch = ChangeBatch.view(submission.batch);
    const session = this.host.sessionOf(owner);
    if (session?.attachment !== batch.attachment) return false;
    const before = draft.sessions.get(owner) ?? { next: lastNumber(session) + 1, fragments: session.fragments };
    if (batch.first > before.next) return false;
    const progress = { next: before.next, fragments: [...before.fragments] };
    const caller = Object.freeze({
      nodeId: session.satellite || session.node,
      pid: session.pid,
      name: session.program,
      session: session.id,
    });
    const handle = (operation: number, request: Uint8Array): Uint8Array => {
      if (operation !== DefinedOperations.change.id) throw unknownOperation(operation);
      const { code, current } = this.host;
      const invocation = Invocation.view(request);
      checkAgreed(code.name, invocation.name, current.header.voters, draft.version);
      const result = this.run(draft, own(code.reads, invocation.name) ? 'reads' : 'changes', invocation, caller);
      if (result instanceof ClusterError) throw result;
      return result;
    };
    const calls: Call[] = [];
    const results: CallResult[] = [];
    for (const call of batch.calls) {
      if (this.cost >= TURN_COST) break;
      const isNew = batch.first + calls.length === progress.next;
      const isEnd = call.operation === SessionChange.END;
      calls.push(isNew && (isEnd || call.operation === SessionChange.FRAGMENT) ? call : SKIP);
      if (!isNew) continue;
      results.push(isEnd ? DONE : applyCall(call, progress, handle, undefined));
      progress.next++;
    }
    draft.sessions.set(owner, progress);
    const rest = { ...batch, first: batch.first + calls.length, calls: batch.calls.slice(calls.length) };
    if (rest.calls.length > 0) this.inbox.unshift({ ...submission, batch: ChangeBatch.encode(rest) });
    this.propose(
      draft,
      { batch: ChangeBatch.encode({ ...batch, calls }), results },
      owner,
      rest.calls.length > 0 ? 0 : tag,
    );
    return true;
  }

  private run(
    draft: Draft,
    kind: Input['kind'],
    invocation: Invocation,
    caller?: ServiceCaller,
  ): Transaction['result'] {
    const { keys, time: now } = draft;
    const { result, writes, cost } = this.host.transact({ kind, invocation, keys, now, caller, drawn: [] });
    this.cost = Math.max(this.cost + cost, ((this.host.context.clock.now() - this.began) / TURN_MS) * TURN_COST);
    // No client could repeat a timer.
    if (kind !== 'timers' && writes.storedBytes > keys.storedBytes && writes.storedBytes > this.host.quota)
      return DISKS_NEARLY_FULL;
    for (const entry of writes.entries.values()) this.write(draft, entry);
    return result;
  }

  private write(draft: Draft, entry: Entry): void {
    draft.keys.put(entry);
    this.writes.set(entry.key, entry);
  }

  private propose(draft: Draft, more: Partial<Effects>, owner = '', tag = 0): void {
    const { keys, sessions, time, version } = draft;
    const { entropy } = this.host.context;
    const writes = [...this.writes.values()];
    this.writes = new Map();
    const progress = sessions.get(owner);
    const release = (): void => {
      for (const entry of writes) if (keys.entries.get(entry.key) === entry) keys.forget(entry.key);
      if (sessions.get(owner) === progress) sessions.delete(owner);
    };
    const encoded = Effects.encode({ writes, time, version, results: [], ...more });
    for (let at = 0; at < encoded.length; at += FRAGMENT_BYTES) {
      const base = draft.head;
      const id = (draft.head = 2 + entropy.below(2 ** 26) * 2 ** 26 + entropy.below(2 ** 26));
      const last = at + FRAGMENT_BYTES >= encoded.length;
      draft.proposed.set(id, last ? release : undefined);
      const bytes = encoded.subarray(at, at + FRAGMENT_BYTES);
      this.host.propose({ base, id, first: at === 0, last, owner, tag: last ? tag : 0, bytes });
    }
  }
}
