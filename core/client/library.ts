/**
 * Building blocks for client libraries: `import ... from 'chorale/sdk/library'`. This part of `chorale/sdk` loads no daemon code, so
 * programs that use such a library start quickly.
 *
 * @packageDocumentation
 */

// Operations, shared by library and engine
export { Nothing, command, direct, jsonCodec, local, notice, ordered } from './protocol/operations.js';
export type { Codec, DirectMessage, Notice, Operation, OrderedOptions } from './protocol/operations.js';

// The code that `chorale proto` generates from a service
export { rpc, streamRpc } from './protocol/rpc.js';
export type { Exactly, Rpc, StreamRpc } from './protocol/rpc.js';
export { RpcClient } from './rpc/client.js';
export type { RpcClientOptions, RpcOptions } from './rpc/client.js';
export { ClusterError } from './protocol/cluster-error.js';

export { SERVICE_IDS, USER_SERVICE_IDS } from '../base/service-table.js';

// SA Forum AIS
export { SaError, SaErrorCode, invalid } from './protocol/ais/error.js';
export type { SaErrorName, SaErrorNumber } from './protocol/ais/error.js';
export { SA_MAX_NAME_LENGTH, keyBytes, nameBytes, nameKey, nameText } from './protocol/ais/name.js';
export type { SaName } from './protocol/ais/name.js';
export * from './protocol/ais/time.js';
export { A_01_01, B_01_01, SaVersionError, formatVersion, negotiateVersion } from './protocol/ais/version.js';
export type { SaVersion } from './protocol/ais/version.js';
export { HandleDatabase, HandleType, badHandle } from '../client/ais/handles.js';
export { CallbackQueue, DispatchFlags } from '../client/ais/dispatch.js';
export type { QueueOptions, SelectionObject } from '../client/ais/dispatch.js';
export { checkFlags } from '../client/ais/flags.js';
export { TrackFlags, checkBuffer, fillBuffer, readTrackFlags } from '../client/ais/track.js';
export type { TrackBuffer, TrackMode, TrackRequest } from '../client/ais/track.js';
export { AisHandle, AisLibrary } from '../client/ais/library.js';
export type {
  CallOptions,
  InitializeOptions,
  LibraryBindings,
  LibraryDescription,
  Outcome,
  Session,
} from '../client/ais/library.js';
export { daemonBindings } from '../client/ais/daemon-bindings.js';
export { withHandle } from '../client/ais/with-handle.js';
export type { LibraryOptions } from '../client/ais/daemon-bindings.js';

// Bytes
export { byteView, concat, toBytes, toWritableBytes } from '../base/bytes.js';
export type { Bytes } from '../base/bytes.js';

// Names and text from programs, for dumps and logs
export { printable, printableName } from '../base/printable.js';

// Programs
export { flushAndExit } from '../platform/process-end.js';

// Connections and errors
export { CsError, CsErrorCode, attempt, messageOf } from '../base/errors.js';
export type { ServiceConnection } from './protocol/service-connection.js';
export {
  REQUEST_HEADER_BYTES,
  RESPONSE_HEADER_BYTES,
  messageId,
  requestMessage,
  responseBody,
  responseMessage,
} from './protocol/client-message.js';
export { connect } from '../client/connect.js';
export type { ConnectOptions } from '../client/connect.js';
export { socketPath } from './protocol/socket-path.js';
export { ControlClient } from '../client/control-client.js';
export { MalformedMessage, MessageView } from '../base/message-view.js';
