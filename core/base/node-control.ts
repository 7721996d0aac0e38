import type { ConfigurationView } from './configuration.js';

/** A configuration that has been read but not yet applied. */
export interface NextConfiguration extends Pick<ConfigurationView, 'get' | 'keys'> {
  /** The reason why it cannot be applied. */
  readonly refusal?: string;
  /** @internal It would stop work or discard data, so this node must not propose it. It may follow another node that does. */
  readonly losses?: string | undefined;
  /** @internal The file that this node runs, in base64, if it may be sent to other nodes. */
  readonly fileInUse?: string | undefined;
  /** Applies it. On failure `done` gets the reason, and nothing has changed. */
  use(done: (problem?: string) => void): void;
}

/** Replaces the node's own reload. On failure `done` gets the reason. */
export type ReloadOrder = (done: (problem?: string) => void) => void;

/** @internal An order may also take a pushed cluster.conf, in base64. */
export type PushOrder = (done: (problem?: string) => void, file?: string) => void;

/** Examines a configuration before it is applied. `done` must be called once, with the reason if it is refused. */
export type ConfigurationCheck = (next: NextConfiguration, done: (refusal?: string) => void) => void;

/** The `cfg` capability: control of the node for other services. */
export interface NodeControl {
  /** Leaves the ring gracefully and stops the daemon. */
  leave(reason: string): void;
  /** Stops the daemon at once, without a leave message. */
  end(reason: string): void;
  /**
   * Reads the configuration without applying it. On failure `done` gets an error message.
   * @param file a cluster.conf in base64, which is read instead, and replaces the node's file when it is applied
   */
  readConfiguration(done: (next: NextConfiguration | string) => void, file?: string): void;
  /** Delegates all later reloads of this node to `order`. Undefined restores the node's own reload. */
  takeReloads(order: ReloadOrder | undefined): void;
  /** Lets `check` refuse what `readConfiguration` reads, until the function returned is called. */
  checkConfigurations?(check: ConfigurationCheck): () => void;
}
