import type { LibraryBindings } from '../ais/library.js';

export interface SessionBindings extends LibraryBindings {
  /** Called with true while the client waits for something. Nothing else of the bindings should keep the process alive. */
  readonly keepAlive?: (wanted: boolean) => void;
  /** Runs the task when no promise callback is left. Without it, calls that are separated by an `await` are sent one by one. */
  readonly afterMicrotasks?: (task: () => void) => void;
  /** Blocks the thread, while the node goes on. */
  readonly block?: (ms: number) => void;
  /** For simulations: the listener is called when the program counts as killed. The client then closes without a word to the node. */
  readonly onKill?: (listener: () => void) => void;
  /** @internal The client is closed, but its session lingers. That must not keep the process alive. `end` ends the session. */
  readonly lingers?: (end: () => void) => void;
  /** Called when the client has been closed; `close` waits for it. */
  readonly closed?: () => void | Promise<void>;
}

export interface SessionOptions {
  /** The name under which commands such as `chorale lock` show the client. */
  readonly name?: string | undefined;
  /** The time for which a call waits for a node or a cluster that does not serve. Default: 15000. */
  readonly timeoutMs?: number | undefined;
  /** The time by which the session outlives its connection if the program has not exited. Default: 10000. */
  readonly sessionTimeoutMs?: number | undefined;
  /** Aborts connecting. */
  readonly signal?: AbortSignal | undefined;
}
