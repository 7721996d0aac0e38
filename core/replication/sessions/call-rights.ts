import { NO_USER, allows, denial, operatorDenial, type Grant, type NameRight } from '../../base/grant.js';
import { isPowerOfTwo } from '../../base/log-limits.js';
import type { Logger } from '../../base/logger.js';
import { describeClient, logAdministrative } from '../../host/clients/request-rights.js';
import { viewed } from '../../client/protocol/operations.js';
import type { SessionOperation } from '../../client/protocol/sessions.js';
import type { Call } from '../../client/protocol/sessions.proto.js';
import { failureOf, type ClientEnd } from './client-end.js';
import type { Result } from './messages.proto.js';

/** A right to a name, or to all names with a prefix. */
export type Need = readonly [right: NameRight, name: string];

/** An operation that a grant can cover. */
export interface Grantable {
  readonly id: number;
  /** Only the node itself sends it, for a client that has shown a token. */
  readonly isForTokens?: true;
  needs(request: Uint8Array): readonly Need[];
}

const encoder = new TextEncoder();

/** Declares the names that an operation touches. Without `needs`, the grant of the service suffices. */
export function grantable<Q>(
  operation: SessionOperation<Q, unknown>,
  needs?: (request: Q) => readonly Need[],
): Grantable {
  return { id: operation.id, needs: (body) => needs?.(viewed(operation.request, body)) ?? [] };
}

export function accessDenied(reason: string): Result {
  return { error: 'ACCESS_DENIED', body: encoder.encode(reason) };
}

/** The rights that the calls of a service need. An operation that is not listed is for operators. */
export class CallRights {
  private readonly byId: ReadonlyMap<number, Grantable>;
  private readonly denials = new WeakMap<ClientEnd, number>();

  /** @param administrative the changes that are logged with their caller */
  constructor(
    private readonly service: string,
    private readonly log: Logger,
    operations: readonly Grantable[],
    private readonly administrative: readonly (readonly [id: number, name: string])[] = [],
  ) {
    this.byId = new Map(operations.map((one) => [one.id, one]));
  }

  /** The result of a call that this client may not make. */
  refusal(end: ClientEnd, operation: number, request: Uint8Array): Result | undefined {
    const { grant, gid } = end.client;
    if (grant === undefined) return undefined;
    let reason: string | undefined;
    try {
      reason = this.reasonFor(grant, gid, operation, request);
    } catch (thrown) {
      return failureOf(thrown);
    }
    if (reason === undefined) return undefined;
    const count = (this.denials.get(end) ?? 0) + 1;
    this.denials.set(end, count);
    if (isPowerOfTwo(count))
      this.log.log('warning', `A call of ${describeClient(end)} is denied (${count} so far): ${reason}`);
    return accessDenied(reason);
  }

  logAdministrative(end: ClientEnd, changes: readonly Call[]): void {
    // One line stands for a whole batch, because a command may repair many timers.
    for (const [id, name] of this.administrative)
      if (changes.some(({ operation }) => operation === id)) logAdministrative(this.log, end, this.service, name);
  }

  private reasonFor(grant: Grant, gid: number, operation: number, request: Uint8Array): string | undefined {
    const row = this.byId.get(operation);
    if (row === undefined || (row.isForTokens && gid !== NO_USER)) return operatorDenial(this.service, operation);
    const lacking = row.needs(request).find(([right, name]) => !allows(grant, right, name));
    return lacking && denial(grant, ...lacking);
  }
}
