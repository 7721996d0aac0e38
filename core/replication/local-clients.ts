import { concat, lengthOf } from '../base/bytes.js';
import { CsError, messageOf } from '../base/errors.js';
import type { Client } from '../host/contract/client-handling.js';
import { SaError, SaErrorCode, type SaErrorName } from '../client/protocol/ais/error.js';
import {
  EventWriter,
  MAX_REPLY_BYTES,
  REPLY_PART,
  partsOf,
  type Codec,
  type Notice,
} from '../client/protocol/operations.js';
import type { Refusal, ReplyTo } from './engine-types.js';
import { ownerId, type OwnerId } from './owner.js';

/** The call number of an operation that no client waits for. No client's call counter gets this high, and no reply is sent. */
export const NO_CALL = 2 ** 32 - 1;

/** Several fit into a connection at once. */
const PART_BYTES = 256 * 1024;

const encoder = new TextEncoder();

/** The clients of an engine on this node. Output for a client of another node is dropped. */
export class LocalClients {
  readonly byOwner = new Map<OwnerId, Client>();
  readonly owners = new Map<Client, OwnerId>();
  /** The clients that other nodes know of. */
  readonly known = new Set<OwnerId>();
  /** Resumes each client whose request waits for quorum. */
  readonly withoutQuorum = new Map<Client, () => void>();
  /**
   * Only the client's node encodes a reply or a notice, so a codec's exception would interrupt an ordered handler at a different point
   * on each node. If this is set, it gets the exception instead, and only that client fails.
   */
  onCodecError: ((error: unknown) => void) | undefined;
  private readonly events = new EventWriter();
  /** Between `hold` and `release`. */
  isHolding = false;
  /** Between `suspend` and `resume`. */
  private isSuspended = false;
  /** The output during either. */
  private held: Map<Client, { readonly events: Uint8Array[]; hasReply: boolean }> | undefined;

  constructor(
    private readonly nodeId: number,
    private readonly run: number,
  ) {}

  get hasHeldEvents(): boolean {
    return this.held !== undefined && this.held.size > 0;
  }

  /** The clients for which a reply is held back. */
  get unanswered(): OwnerId[] {
    return [...(this.held ?? [])].flatMap(([client, { hasReply }]) => (hasReply ? [this.owners.get(client)!] : []));
  }

  /** Keeps all replies and notices back. */
  hold(): void {
    this.isHolding = true;
    this.held ??= new Map();
  }

  release(): void {
    this.isHolding = false;
    this.flush();
  }

  /** As `hold`, which is for quorum, and independent of it. */
  suspend(): void {
    this.isSuspended = true;
    this.held ??= new Map();
  }

  resume(): void {
    this.isSuspended = false;
    this.flush();
  }

  private flush(): void {
    if (this.isHolding || this.isSuspended) return;
    const { held } = this;
    this.held = undefined;
    for (const [client, { events }] of held ?? []) for (const event of events) client.event([event]);
  }

  /** Disconnects those of these clients that are local. Their calls fail with ERR_LIBRARY. */
  end(owners: Iterable<OwnerId>, cause: string): void {
    for (const owner of [...owners]) this.byOwner.get(owner)?.end?.(new CsError('ERR_LIBRARY', cause));
  }

  add(client: Client): void {
    const owner = ownerId(this.nodeId, this.run, client.id);
    this.byOwner.set(owner, client);
    this.owners.set(client, owner);
  }

  remove(client: Client): OwnerId | undefined {
    const owner = this.owners.get(client);
    this.owners.delete(client);
    this.held?.delete(client);
    this.withoutQuorum.delete(client);
    if (owner !== undefined) this.byOwner.delete(owner);
    return owner;
  }

  reply<R>(to: ReplyTo, codec: Codec<R>, reply: R): void {
    const client = to.call === NO_CALL ? undefined : this.byOwner.get(to.owner);
    if (client === undefined) return;
    let body: readonly Uint8Array[];
    try {
      body = partsOf(codec, reply);
    } catch (error) {
      if (error instanceof SaError) throw error;
      return this.refuse(to, 'ERR_FAILED_OPERATION', this.codecFailed('the call has run, but its reply', error));
    }
    const length = lengthOf(body);
    if (length <= MAX_REPLY_BYTES) return this.send(client, this.events.completion(to.call, body), true);
    for (const part of body)
      for (let at = 0; at < part.length; at += PART_BYTES)
        this.send(client, this.events.notice(REPLY_PART, part.subarray(at, at + PART_BYTES)), true);
    const cause = `the call has succeeded, but its reply of ${length} bytes is too long for this library; upgrade it`;
    this.refuse(to, 'ERR_NO_RESOURCES', cause);
  }

  fail({ owner, call }: ReplyTo, { code, cause }: Refusal): void {
    const client = call === NO_CALL ? undefined : this.byOwner.get(owner);
    if (client !== undefined) this.send(client, this.events.completion(call, [encoder.encode(cause)], code), true);
  }

  refuse(to: ReplyTo, error: SaErrorName, cause: string): void {
    this.fail(to, { code: SaErrorCode[error], cause });
  }

  notify<B>(owner: OwnerId, what: Notice<B>, body: B): void {
    const client = this.byOwner.get(owner);
    if (client === undefined) return;
    let event: readonly Uint8Array[];
    try {
      event = this.events.notice(what, body);
    } catch (error) {
      return this.end([owner], this.codecFailed(`notice ${what.id}`, error));
    }
    this.send(client, event, false);
  }

  notifyAtOnce<B>(owner: OwnerId, what: Notice<B>, body: B): void {
    const client = this.byOwner.get(owner);
    const send = (): void => client?.event(this.events.notice(what, body));
    if (client?.tunnel === undefined) send();
    else client.tunnel.place('ahead', send);
  }

  /** Returns the cause for the client. */
  private codecFailed(what: string, error: unknown): string {
    if (this.onCodecError === undefined) throw error;
    this.onCodecError(error);
    return `${what} cannot be encoded: ${messageOf(error).slice(0, 300)}`;
  }

  private send(client: Client, event: readonly Uint8Array[], isReply: boolean): void {
    if (this.held === undefined) return client.event(event);
    const held = this.held.get(client) ?? { events: [], hasReply: false };
    this.held.set(client, held);
    held.events.push(concat(event));
    held.hasReply ||= isReply;
  }
}
