/**
 * Sessions for a durable plugin and its client: `import ... from 'chorale/sdk/sessions'`. The client reconnects and repeats its calls,
 * and each change takes effect once.
 *
 * @packageDocumentation
 */

// Operations, shared by client and engine
export { ClusterError, Nothing, Raw, broadcast, change, notice, query, read } from '../client/protocol/sessions.js';
export type { Codec, Notice, SessionOperation } from '../client/protocol/sessions.js';

// The engine
export { LATER } from '../replication/replicated-engine.js';
export { SessionEngine } from '../replication/sessions/session-engine.js';
export type {
  ChangeContext,
  CommandContext,
  Connection,
  DetachCause,
  LocalPart,
  OpenCall,
  Part,
  PartFactory,
  PartHost,
  Session,
} from '../replication/sessions/part.js';

// The client
export type { SessionBindings, SessionOptions } from '../client/session/bindings.js';
export type { CallOptions } from '../client/session/call.js';
export { sessionBindings } from '../client/session/daemon-bindings.js';
export { SessionClient } from '../client/session/session-client.js';
export type { SessionEvent } from '../client/session/session-client.js';

// The code that `chorale proto` generates from a service
export { SessionRpcClient } from '../client/session/rpc-client.js';
export type { SessionRpc, SessionRpcOptions } from '../client/session/rpc-client.js';
