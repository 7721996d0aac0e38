import { concat, fillWith, lengthOf } from '../../base/bytes.js';
import { MalformedMessage } from '../../base/message-view.js';
import type { Steps } from '../../base/turns.js';
import type { ReadRoom } from '../../host/causal/missing-entries.js';
import type { Placement } from '../../host/contract/client-transport.js';
import type { Client } from '../../host/contract/client-handling.js';
import { EventWriter, type Codec, type Notice } from '../../client/protocol/operations.js';
import {
  ClusterError,
  Events,
  FRAGMENT_BYTES,
  MAX_REQUEST_BYTES,
  Notices,
  OUTPUT_WINDOW_BYTES,
} from '../../client/protocol/sessions.js';
import {
  EntryKind,
  Output,
  type Call,
  type NodeState,
  type OutputEntry,
} from '../../client/protocol/sessions.proto.js';
import type { OwnerId } from '../owner.js';
import type { ClientEnds } from './client-ends.js';
import type { Result } from './messages.proto.js';
import type { Connection, OpenCall, Session, ReplyParts } from './part.js';

const encoder = new TextEncoder();
const events = new EventWriter();
/** For output that is sent at once. Transports copy an event, and a new buffer for each would cause most garbage collections. */
const scratch = new Uint8Array(FRAGMENT_BYTES);
/** The estimated size of an entry without its body. */
const ENTRY_BYTES = 8;

/** The largest call with its framing. */
const MAX_BATCH_BYTES = MAX_REQUEST_BYTES.broadcast + 64;

/** The result of a call with an empty reply. */
export const DONE: Result = { error: '', body: new Uint8Array(0) };

/** The result of a call whose handler has thrown. Anything but a refusal is a bug, and is thrown again. */
export function failureOf(thrown: unknown): Result {
  if (thrown instanceof ClusterError) return { error: thrown.code, body: encoder.encode(thrown.message) };
  if (!(thrown instanceof Error) || thrown.name !== 'MalformedMessage') throw thrown;
  const message = `the node cannot read the request (${thrown.message}): use matching versions of client and daemon`;
  return { error: 'INVALID_ARGUMENT', body: encoder.encode(message) };
}

export function unknownOperation(id: number): ClusterError {
  return new ClusterError('NOT_SUPPORTED', `the node does not know operation ${id}: upgrade the daemon`);
}

/** The node's end of a client's connection: its open calls, and its output with flow control. */
export class ClientEnd implements Connection {
  readonly pid: number;
  readonly uid: number;
  readonly satellite: number;
  /** Reads and queries that may run, but wait for their turn or for the client to read its output. Queries go first. */
  readonly waiting: Readonly<Record<'query' | 'read', Call[]>> = { query: [], read: [] };
  /** By number: the queries that wait for missing entries. */
  readonly deferred = new Map<number, { readonly call: Call; readonly room: ReadRoom }>();
  /** Waiting calls that the caller has given up. They still run, because a query may have an effect, but do not stay open. */
  readonly cancelled = new Set<Call>();
  /** The rest of a long read, for which the others wait. */
  unfinished: Steps | undefined;
  /** The bytes of its requests that wait in this node. */
  queuedBytes = 0;
  /** `DurableMode.multicasts` after its last broadcast. */
  lastBroadcast = 0;
  isOpen = true;
  /** It is in these queues of `ClientEnds`. */
  isUnflushed = false;
  isReady = false;
  /** The client has asked to attach a session. */
  hasAttached = false;
  /** The number of the last call that renews a lease. */
  renewalCall: number | undefined;
  private calls = new Map<number, PendingCall<unknown>>();
  private readonly requestFragments: Uint8Array[] = [];
  private entries: OutputEntry[] = [];
  private entryBytes = 0;
  private readonly fragments: { readonly what: Notice<Uint8Array>; readonly bytes: Uint8Array }[] = [];
  private fragmentBytes = 0;
  private unacknowledged = 0;
  /** The last event was a fragment, so the client takes the next one for its continuation. */
  private isInFragments = false;
  /** The result of `renewalCall`, until it can pass the output that waits in a tunnel. */
  private renewal: OutputEntry | undefined;
  /** The unsent output must not wait in a tunnel: it reports a loss, or is the node's greeting. */
  private isUrgent = true;

  constructor(
    readonly owner: OwnerId,
    readonly client: Client,
    private readonly host: Pick<ClientEnds, 'wrote' | 'sessionOf'>,
  ) {
    ({ pid: this.pid, uid: this.uid, satellite: this.satellite = 0 } = client);
  }

  get backlog(): number {
    return this.entryBytes + this.fragmentBytes;
  }

  get session(): Session | undefined {
    return this.host.sessionOf(this.owner);
  }

  /** Keeps the first bytes of the next request. Throws MalformedMessage if there are too many. */
  addFragment(bytes: Uint8Array): void {
    if (this.requestFragments.length * FRAGMENT_BYTES > MAX_BATCH_BYTES) {
      throw new MalformedMessage('a request in too many fragments');
    }
    this.requestFragments.push(bytes);
  }

  /** The request that ends with these bytes. */
  whole(last: Uint8Array): Uint8Array {
    const whole = this.requestFragments.length === 0 ? last : concat([...this.requestFragments.splice(0), last]);
    if (whole.length > MAX_BATCH_BYTES) throw new MalformedMessage('a request that is too large');
    return whole;
  }

  /** Replaces an open call of the same number. */
  open<R>(number: number, codec: Codec<R>): PendingCall<R> {
    this.cancel(number);
    const call = new PendingCall(this, number, codec);
    this.calls.set(number, call);
    return call;
  }

  cancel(number: number): void {
    const call = this.calls.get(number);
    if (call === undefined) return;
    this.calls.delete(number);
    call.onCancel?.();
  }

  isPending(call: PendingCall<unknown>): boolean {
    return this.calls.get(call.number) === call;
  }

  callResult(number: number, { error, body }: Result): void {
    // A new Map has its table in the new space: see `IndexedSet`.
    if (this.calls.delete(number) && this.calls.size === 0) this.calls = new Map();
    const entry = { kind: EntryKind.CALL_RESULT, id: number, error, body };
    // A renewal must not pass the report that has ended its lease.
    if (number !== this.renewalCall || this.client.tunnel === undefined || this.isUrgent) return this.write(entry);
    this.renewal = entry;
    this.host.wrote(this);
  }

  changeResult(number: number, { error, body }: Result): void {
    this.write({ kind: EntryKind.CHANGE_RESULT, id: number, error, body });
  }

  notify<B>(what: Notice<B>, body: B): void {
    this.isUrgent ||= what.id === Notices.state.id ? !(body as NodeState).available : what.id === Notices.detached.id;
    this.write({ kind: EntryKind.NOTICE, id: what.id, error: '', body: what.body.encode(body) });
  }

  acknowledged(bytes: number): void {
    this.unacknowledged = Math.max(0, this.unacknowledged - bytes);
    this.flush();
  }

  flush(): void {
    if (!this.isOpen) return;
    if (this.entries.length > 0) this.sendOrQueue(this.takeEntries());
    let sent = 0;
    while (sent < this.fragments.length && this.unacknowledged < OUTPUT_WINDOW_BYTES) {
      const { what, bytes } = this.fragments[sent++]!;
      this.fragmentBytes -= bytes.length;
      this.sendRenewal();
      this.send(what, bytes, this.isInFragments ? 'with the last' : undefined);
      this.isInFragments = what === Events.fragment;
    }
    this.fragments.splice(0, sent);
    this.sendRenewal();
    if (this.isUrgent) this.client.tunnel?.release();
    this.isUrgent &&= this.fragments.length > 0;
  }

  close(): void {
    this.isOpen = false;
    for (const number of [...this.calls.keys()]) this.cancel(number);
  }

  /** The tunnel keeps fragments together, so the client has no incomplete event while any output waits there. */
  private sendRenewal(): void {
    const { renewal } = this;
    if (renewal === undefined || (this.isInFragments && !this.client.tunnel!.isHolding)) return;
    this.renewal = undefined;
    this.send(Events.last, Output.encode({ entries: [renewal] }), 'ahead');
  }

  private send(what: Notice<Uint8Array>, bytes: Uint8Array, placement: Placement | undefined): void {
    const { client } = this;
    this.unacknowledged += bytes.length;
    if (placement === undefined || client.tunnel === undefined) client.event(events.notice(what, bytes));
    else client.tunnel.place(placement, () => client.event(events.notice(what, bytes)));
  }

  private write(entry: OutputEntry): void {
    if (!this.isOpen) return;
    this.entries.push(entry);
    this.entryBytes += entry.body.length + ENTRY_BYTES;
    if (this.entryBytes >= FRAGMENT_BYTES) this.queue(this.takeEntries());
    this.host.wrote(this);
  }

  /** Returns the encoded output, whose parts may be the bodies of the entries. */
  private takeEntries(): Uint8Array[] {
    const parts = Output.parts({ entries: this.entries });
    this.entries = [];
    this.entryBytes = 0;
    return parts;
  }

  private sendOrQueue(parts: readonly Uint8Array[]): void {
    const length = lengthOf(parts);
    const mustWait = this.fragments.length > 0 || this.unacknowledged >= OUTPUT_WINDOW_BYTES;
    if (mustWait || parts.length === 1 || length > FRAGMENT_BYTES) return this.queue(parts);
    this.sendRenewal();
    this.send(Events.last, fillWith(scratch.subarray(0, length), parts), undefined);
  }

  private queue(parts: readonly Uint8Array[]): void {
    const bytes = parts.length === 1 ? parts[0]! : concat(parts);
    this.fragmentBytes += bytes.length;
    for (let at = 0; at < bytes.length; at += FRAGMENT_BYTES) {
      const what = at + FRAGMENT_BYTES < bytes.length ? Events.fragment : Events.last;
      this.fragments.push({ what, bytes: bytes.subarray(at, at + FRAGMENT_BYTES) });
    }
  }
}

class PendingCall<R> implements OpenCall<R> {
  onCancel: (() => void) | undefined;

  constructor(
    readonly connection: ClientEnd,
    readonly number: number,
    private readonly codec: Codec<R>,
  ) {}

  reply(reply: R): void {
    const { connection } = this;
    if (connection.isPending(this)) connection.callResult(this.number, { error: '', body: this.codec.encode(reply) });
  }

  replyInSteps(parts: ReplyParts<R>): void {
    this.connection.unfinished = this.join(parts);
  }

  private *join(parts: ReplyParts<R>): Steps {
    const { connection } = this;
    const encoded: Uint8Array[] = [];
    for (const part of parts) {
      if (part !== undefined) encoded.push(this.codec.encode(part));
      yield;
      if (!connection.isPending(this)) return;
    }
    connection.callResult(this.number, { error: '', body: concat(encoded) });
  }

  fail(error: ClusterError): void {
    if (this.connection.isPending(this)) this.connection.callResult(this.number, failureOf(error));
  }
}
