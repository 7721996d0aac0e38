import type { LATER, OrderedContext, ReplyTo } from 'chorale/sdk/engine';
import type { Nothing, Operation, SaErrorName } from 'chorale/sdk/library';
import type { Cause, Domain } from './domain/domain.js';

export type DomainHandler<Q, R> = (request: Q, domain: Domain, cause: Cause, context: OrderedContext) => R;

/** The engine, as the handlers of its operations see it. */
export interface OperationServer {
  /** Serves an ordered operation that changes the domain. */
  ordered<Q>(operation: Operation<Q, Nothing>, handle: DomainHandler<Q, Nothing | typeof LATER>): void;
  local<Q, R>(operation: Operation<Q, R>, handle: (request: Q, to: ReplyTo) => R | typeof LATER): void;
  reply<R>(to: ReplyTo, operation: Pick<Operation<unknown, R>, 'reply'>, reply: R): void;
  refuse(to: ReplyTo, error: SaErrorName, cause: string): void;
  command<Q>(operation: Operation<Q, unknown>, request: Q): void;
}
