import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';

/** A capability's view of the engine that uses it. */
export interface CapabilityUser {
  /** The service name. */
  readonly service: string;
  readonly log: Logger;
  readonly store: Store;
  /**
   * Runs a callback of the engine, unless the engine has ended. An exception isolates the engine. `what` names the callback in the
   * log.
   */
  run(what: string, callback: () => void): void;
  /** Called when the engine has ended, for whatever reason. */
  onEnd(callback: () => void): void;
}

/**
 * The node's capabilities by name, as factories: each engine gets its own instance. A plugin that provides the same name takes
 * precedence.
 */
export type Capabilities = Readonly<Record<string, (user: CapabilityUser) => unknown>>;
