import type { IncomingMessage } from 'node:http';
import type { MessagePort } from 'node:worker_threads';
import type { HttpConfig } from '../../config/model.js';
import type { Reply } from './thread/replies.js';

/** A feature's own routes on the HTTP server, as the daemon's main thread sees them. */
export interface HttpMount {
  /** The feature answers all paths that begin with this. */
  readonly prefix: string;
  /** The HTTP thread imports it. Its default export is an `OpenMount`. */
  readonly module: URL;
  /** Called for each new HTTP thread, with the port that leads to the routes there. */
  connect(port: MessagePort): void;
}

export type OpenMount = (port: MessagePort, config: HttpConfig) => Promise<MountedRoutes>;

/** The same routes in the HTTP thread. They authorize and limit their requests themselves. */
export interface MountedRoutes {
  /**
   * Never rejects, and limits its own time.
   * @param sent resolves when the reply has left the server's memory
   */
  reply(request: IncomingMessage, sent: Promise<void>): Promise<Reply>;
}

/** The `workerData` of the HTTP thread. */
export interface HttpThreadData {
  readonly config: HttpConfig;
  readonly mounts: readonly { readonly prefix: string; readonly module: string; readonly port: MessagePort }[];
}
