import { Nothing, jsonCodec, local, type Codec, type Notice, type Operation } from './operations.js';

/**
 * An operation that `chorale proto` has generated from an rpc. The engine's methods take its messages only with exactly their types.
 */
export interface Rpc<Q, R> extends Operation<Q, R>, Exactly<'reply', R>, Exactly<'request', Q> {
  readonly name: string;
  /** A client may send the request again if its outcome is unknown. */
  readonly isIdempotent: boolean;
}

/** An rpc that returns a stream. Its handler accepts the request with `{}`, and the engine sends the events with `notify`. */
export interface StreamRpc<Q, E> extends Rpc<Q, Nothing>, Notice<E>, Exactly<'event', E> {}

/**
 * Exists only in types. The compiler widens the type of a codec to fit a message that lacks a field, because `encode` is a method. It
 * cannot widen the parameter of a property.
 */
export type Exactly<Role extends string, T> = { readonly [Key in `${Role}Type`]?: (message: T) => T };

/** For generated code. The type keeps the operation's kind, by which each `serve` method refuses the others. */
export function rpc<O extends Operation<unknown, unknown>>(
  name: string,
  operation: O,
  isIdempotent = false,
): Rpc<ReturnType<O['request']['decode']>, ReturnType<O['reply']['decode']>> &
  Omit<O, 'request' | 'reply' | 'validate'> {
  return { ...operation, name, isIdempotent } as never;
}

/** For generated code. The events have the id of the operation. */
export function streamRpc<O extends Operation<unknown, Nothing>, E>(
  name: string,
  operation: O,
  body: Codec<E>,
): StreamRpc<ReturnType<O['request']['decode']>, E> & Omit<O, 'request' | 'reply' | 'validate'> {
  return { ...rpc(name, operation), body } as never;
}

/** The messages and the service of a .proto file, in the JSON form of protobufjs. */
export type Schema = object;

/** Returns the schema of a generated service, for `chorale service call`. The numbers of rpcs are lower. */
export const DESCRIBE = local(1023, Nothing, jsonCodec<Schema>());

/**
 * In a service with sessions, lower ids of operations and notices belong to the session protocol. `chorale proto` needs this number
 * before the build has generated that protocol's codecs.
 */
export const FIRST_PART_ID = 8;
