import { ClusterError, SessionChange } from '../../../client/protocol/sessions.js';
import { ChangeBatch, type Call } from '../../../client/protocol/sessions.proto.js';
import { DONE } from '../../../replication/sessions/client-end.js';
import { applyCall, type SessionEntry } from '../../../replication/sessions/table.js';
import { HANDLER_FAILED, NO_BYTES } from '../protocol/defined.js';
import type { CallResult, Submission } from '../protocol/defined.proto.js';
import { GroupKind, type Group } from './jobs.proto.js';

const SKIP: Call = { operation: SessionChange.SKIP, body: NO_BYTES, number: 0 };

/** The place of a session in its numbered changes. */
export interface Progress {
  next: number;
  fragments: Uint8Array[];
}

/** A client's batch, divided into the tasks for the thread and the calls that need no handler. */
export class BatchPlan {
  readonly group: Group;
  /** After the planned calls. */
  progress: Progress;
  /** The batch without its requests. */
  private readonly calls: Call[] = [];
  /** Of the new calls. */
  private readonly results: CallResult[] = [];
  /** Before each task. */
  private readonly places: Progress[] = [];

  /** @param verdicts by `idOf`: why a call has to fail. The plan ends with such a call, so that nothing delays its failure */
  constructor(
    readonly submission: Submission,
    private readonly batch: ChangeBatch,
    private readonly session: SessionEntry,
    private readonly before: Progress,
    verdicts: ReadonlyMap<string, string>,
  ) {
    const { satellite, node, pid, program, id } = session;
    const { uid } = submission;
    const caller = { nodeId: satellite || node, pid, name: program, session: id, ...(uid !== undefined && { uid }) };
    this.group = { kind: GroupKind.CHANGES, serial: 0, caller, tasks: [] };
    const progress = (this.progress = { next: before.next, fragments: [...before.fragments] });
    const handle = (operation: number, request: Uint8Array, fragments: Uint8Array[]): Uint8Array => {
      const verdict = verdicts.size > 0 ? verdicts.get(`${id} ${progress.next}`) : undefined;
      if (verdict !== undefined) throw new ClusterError(HANDLER_FAILED, verdict);
      this.group.tasks.push({ operation, request });
      this.places.push({ next: progress.next, fragments: fragments.slice() });
      return NO_BYTES;
    };
    for (const call of batch.calls) {
      const isNew = batch.first + this.calls.length === progress.next;
      const isEnd = call.operation === SessionChange.END;
      this.calls.push(isNew && (isEnd || call.operation === SessionChange.FRAGMENT) ? call : SKIP);
      if (!isNew) continue;
      this.results.push(isEnd ? DONE : applyCall(call, progress, handle, progress.fragments));
      progress.next++;
      if (this.hasVerdict) break;
    }
  }

  get hasVerdict(): boolean {
    return this.results.at(-1)?.error === HANDLER_FAILED;
  }

  /** It is the same whenever the client sends the call. */
  idOf(task: number): string {
    return `${this.session.id} ${this.places[task]!.next}`;
  }

  /** Takes the results of the first tasks. `rest` has the calls that are left. */
  complete(done: readonly CallResult[]): { batch: Uint8Array; results: CallResult[]; rest: Submission | undefined } {
    const { batch, calls, results, places, before } = this;
    done.forEach((result, task) => (results[places[task]!.next - before.next] = result));
    if (done.length < places.length) {
      this.progress = places[done.length]!;
      calls.length = this.progress.next - batch.first;
      results.length = this.progress.next - before.next;
    }
    // The call that ends a change discards its fragments, so only those of an unfinished one have to be logged.
    for (let at = calls.lastIndexOf(SKIP); at >= 0; at--)
      if (calls[at]!.operation === SessionChange.FRAGMENT) calls[at] = SKIP;
    const left = { ...batch, first: batch.first + calls.length, calls: batch.calls.slice(calls.length) };
    const rest = left.calls.length > 0 ? { ...this.submission, batch: ChangeBatch.encode(left) } : undefined;
    return { batch: ChangeBatch.encode({ ...batch, calls }), results, rest };
  }
}
