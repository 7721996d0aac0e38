import { concat } from '../../base/bytes.js';
import { FRAGMENT_BYTES, MAX_CHANGE_BYTES, SessionChange } from '../../client/protocol/sessions.js';
import { ChangeBatch, type Call } from '../../client/protocol/sessions.proto.js';
import type { Replica } from '../durable/replica.js';
import { NEAR_QUOTA_BYTES } from '../storage/disk-space.js';
import { failureOf, unknownOperation, type ClientEnd } from './client-end.js';
import { DISKS_NEARLY_FULL } from './disks-full.js';
import { FOOTPRINT } from './footprint.js';
import type { LoggedCalls } from './logged-calls.js';
import type { Result } from './messages.proto.js';
import type { Parts } from './parts.js';
import type { Sessions } from './table.js';

/**
 * Takes the place of a refused change in the log. No release serves this operation, so all record the same error as its result, and a
 * change that a client repeats on another node keeps its first outcome.
 */
const REFUSED: Call = { operation: 7, body: new Uint8Array(0), number: 0 };
const RECORDED = failureOf(unknownOperation(REFUSED.operation));
const NO_SPACE = failureOf(DISKS_NEARLY_FULL);
/**
 * These take the place of a refused change's fragments, which would fill the log and the snapshots. No request begins with this tag,
 * so the change fails even if the client sends its end to another node.
 */
const INVALID_FRAGMENT: Call = { operation: SessionChange.FRAGMENT, body: Uint8Array.of(0x7f), number: 0 };
const EMPTY_FRAGMENT: Call = { ...REFUSED, operation: SessionChange.FRAGMENT };
/** The share of the quota that one node may have in flight. The other nodes do not know of it yet. */
const IN_FLIGHT_SHARE = 1 / 32;

/** The numbered calls of one connection. */
interface Stream {
  /** The number of the next call, unless the client repeats some. */
  next: number;
  /** Calls up to this number may be in the log already. */
  sent: number;
  /** The beginning of the next change. */
  head: Uint8Array[] | 'refused' | 'unknown';
}

/** Refuses the changes of this node's clients that would make the state too large for the disks, while all others still fit. */
export class Admission<S> {
  private lastQuota = Infinity;
  /** The rest of the quota during `admit`. */
  private room = Infinity;
  private readonly streams = new WeakMap<ClientEnd, Stream>();

  constructor(
    private readonly replica: Replica<S>,
    private readonly parts: Parts,
    private readonly sessions: () => Sessions,
    private readonly calls: LoggedCalls,
  ) {
    if (parts.all.some((part) => part[FOOTPRINT] !== undefined)) replica.storage.space.stateBytes = () => parts.size();
  }

  get mustWait(): boolean {
    const { takesChanges, proposals } = this.replica.requests;
    return !takesChanges || proposals.bytes > IN_FLIGHT_SHARE * this.quota;
  }

  /** @param sent the highest number that the client has sent to any node */
  onAttach(end: ClientEnd, sent: number): void {
    this.streams.set(end, { next: sent + 1, sent, head: sent === 0 ? [] : 'unknown' });
  }

  /** The encoded ChangeBatch without the changes that do not fit. */
  admit(encoded: Uint8Array, batch: ChangeBatch, end: ClientEnd): Uint8Array {
    const { first, calls } = batch;
    const stream = this.streams.get(end);
    // The changes of a connection without a session have no effect.
    if (stream === undefined) return encoded;
    if (first !== stream.next) stream.head = 'unknown';
    stream.next = first;
    this.room = this.quota - this.parts.size() - this.replica.requests.proposals.bytes;
    this.room = this.room > NEAR_QUOTA_BYTES ? Infinity : this.room - this.sessions().fragmentBytes;
    let admitted: Call[] | undefined;
    for (let at = 0; at < calls.length; at++, stream.next++) {
      const call = calls[at]!;
      const result =
        call.operation === SessionChange.FRAGMENT
          ? this.fragment(call, stream)
          : this.change(this.calls.supported(call), stream);
      if (result !== call) (admitted ??= [...calls])[at] = result;
    }
    stream.sent = Math.max(stream.sent, stream.next - 1);
    return admitted === undefined ? encoded : ChangeBatch.encode({ ...batch, calls: admitted });
  }

  private fragment(call: Call, stream: Stream): Call {
    const { head } = stream;
    if (head === 'refused') return EMPTY_FRAGMENT;
    this.room -= call.body.length;
    if (head === 'unknown') return call;
    // The log ignores a repeated call, so the real first fragment might precede the empty ones.
    if (this.room < 0 && head.length === 0 && stream.next > stream.sent) {
      stream.head = 'refused';
      return INVALID_FRAGMENT;
    }
    if (head.length * FRAGMENT_BYTES < MAX_CHANGE_BYTES) head.push(call.body);
    return call;
  }

  private change(call: Call, stream: Stream): Call {
    const { head } = stream;
    const { operation, body } = call;
    if (typeof head === 'string' || head.length > 0) stream.head = [];
    if (head === 'refused') return REFUSED;
    if (this.room === Infinity) return call;
    const request = head === 'unknown' || head.length === 0 ? body : concat([...head, body]);
    // The fragments were counted, and now leave the session.
    this.room += request.length - body.length;
    const growth = this.parts.growth(operation, request);
    if (growth > Math.max(this.room, 0)) return REFUSED;
    this.room -= Math.max(growth, 0);
    return call;
  }

  private get quota(): number {
    return (this.lastQuota = this.replica.quota ?? this.lastQuota);
  }
}

/** The result of a change as its client gets it. */
export function explained(result: Result): Result {
  return result.error === RECORDED.error && result.body.join() === RECORDED.body.join() ? NO_SPACE : result;
}
