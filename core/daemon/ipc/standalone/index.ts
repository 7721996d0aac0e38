/**
 * The daemon's shared-memory IPC for other programs: `listenIpc` serves requests and sends events, and `connectIpc` is its client.
 * Neither needs a cluster.
 *
 * @packageDocumentation
 */
export { connectIpc } from './client.js';
export type { IpcClient, IpcClientOptions } from './client.js';
export type { IpcBytes, IpcCredentials, IpcPeer } from './types.js';
export { listenIpc } from './server.js';
export type { IpcServer, IpcServerOptions } from './server.js';
