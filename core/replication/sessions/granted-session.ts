import { concat } from '../../base/bytes.js';
import { MAX_CHANGE_BYTES, SessionChange, WINDOW_CALLS } from '../../client/protocol/sessions.js';
import type { Call, ChangeBatch } from '../../client/protocol/sessions.proto.js';
import { accessDenied, type CallRights } from './call-rights.js';
import { failureOf, unknownOperation, type ClientEnd } from './client-end.js';
import type { Result } from './messages.proto.js';
import { lastNumber, type SessionEntry } from './table.js';

/** Takes the place of a denied change in the log. No release serves this operation, so all record the same error as its result. */
const DENIED: Call = { operation: 6, body: new Uint8Array(0), number: 0 };
const SKIP: Call = { ...DENIED, operation: SessionChange.SKIP };
const RECORDED = failureOf(unknownOperation(DENIED.operation)).body.join();
const UNEXPLAINED = accessDenied('the access sections of this client do not allow the change');
/** The client library keeps less than this in flight. */
const MAX_KEPT_BYTES = 4 * MAX_CHANGE_BYTES;

/** The fragments of one change, with consecutive numbers. The change itself has the number after them. */
interface Fragments {
  readonly first: number;
  readonly parts: Uint8Array[];
  bytes: number;
}

const endOf = ({ first, parts }: Fragments): number => first + parts.length;

/** The result of a change as its client gets it. */
export function explainedDenial(result: Result, number: number, session: GrantedSession | undefined): Result {
  if (result.error !== 'NOT_SUPPORTED' || result.body.join() !== RECORDED) return result;
  return session?.takeDenial(number) ?? UNEXPLAINED;
}

/**
 * Checks the changes of one connection with a grant before they are ordered. The log joins a change with the fragments that its
 * session holds, and keeps whichever version of a repeated call arrives first. So the checked request is the applied one only
 * because this class starts from the session's fragments, and lets no repetition alter a fragment.
 */
export class GrantedSession {
  private lastAttachment = -1;
  /** The attachment that the following fields describe. */
  private attachment = -1;
  /** The number of the first call that has not been checked. */
  private next = 0;
  /** Of the changes that have not been applied, in order. */
  private fragments: Fragments[] = [];
  private readonly denials = new Map<number, Result>();

  constructor(
    private readonly end: ClientEnd,
    private readonly rights: CallRights | undefined,
  ) {}

  /** The id under which the cluster knows a session. It has the uid, so that no other application can take the session over. */
  idOf(session: string): string {
    return `${this.end.uid}/${session}`;
  }

  /** Each attachment is ordered once, because a second time it could find other fragments in the session. */
  admitsAttachment(attachment: number): boolean {
    if (attachment <= this.lastAttachment) return false;
    this.lastAttachment = attachment;
    return true;
  }

  /**
   * The calls of a batch as they may be logged. Undefined if the client has to send the batch again.
   * @param session is attached with the batch's attachment
   */
  check({ attachment, first, calls }: ChangeBatch, session: SessionEntry): readonly Call[] | undefined {
    const last = lastNumber(session);
    if (attachment !== this.attachment) this.begin(session);
    this.fragments = this.fragments.filter((one) => endOf(one) > last);
    const keptBytes = this.fragments.reduce((sum, { bytes }) => sum + bytes, 0);
    const isBeyondWindow = first + calls.length > last + 1 + WINDOW_CALLS || keptBytes > MAX_KEPT_BYTES;
    if (first > this.next || isBeyondWindow) return undefined;
    let checked: Call[] | undefined;
    for (const [at, call] of calls.entries()) {
      const number = first + at;
      // The log answers an applied call with its result.
      const result = number <= last ? call : this.checkCall(call, number);
      if (result !== call) (checked ??= [...calls])[at] = result;
      this.next = Math.max(this.next, number + 1);
    }
    return checked ?? calls;
  }

  takeDenial(number: number): Result | undefined {
    const denial = this.denials.get(number);
    this.denials.delete(number);
    return denial;
  }

  private begin(session: SessionEntry): void {
    const parts = [...session.fragments];
    const bytes = parts.reduce((sum, { length }) => sum + length, 0);
    this.attachment = session.attachment;
    this.next = lastNumber(session) + 1;
    this.fragments = parts.length === 0 ? [] : [{ first: this.next - parts.length, parts, bytes }];
    this.denials.clear();
  }

  private checkCall(call: Call, number: number): Call {
    const { operation, body } = call;
    const head = this.fragments.findLast(({ first }) => first <= number);
    const kept = head?.parts[number - head.first];
    if (kept !== undefined) return { ...call, operation: SessionChange.FRAGMENT, body: kept };
    const before = head !== undefined && endOf(head) === number ? head : undefined;
    if (operation === SessionChange.SKIP || operation === SessionChange.END) return call;
    if (operation === SessionChange.FRAGMENT) return number < this.next ? SKIP : this.addFragment(call, number, before);
    const refusal = this.rights?.refusal(this.end, operation, before ? concat([...before.parts, body]) : body);
    if (refusal === undefined) return call;
    if (this.denials.size < WINDOW_CALLS) this.denials.set(number, refusal);
    return DENIED;
  }

  private addFragment(call: Call, number: number, before: Fragments | undefined): Call {
    const { body } = call;
    // The log would discard the fragments before this one, and apply the rest of the change alone.
    if ((before?.bytes ?? 0) + body.length > MAX_CHANGE_BYTES) return DENIED;
    if (before === undefined) this.fragments.push({ first: number, parts: [body], bytes: body.length });
    else {
      before.parts.push(body);
      before.bytes += body.length;
    }
    return call;
  }
}
