/** Apart from the messages, so that the public types of `startNode` do not depend on Node's. */
import type { Severity } from '../../base/logger.js';

/** Stands for the configuration file, in messages and in the overview. Plugins are looked up in its directory, the working directory. */
export const EMBEDDED_SOURCE = 'startNode()';

export interface EmbeddedPeer {
  readonly id: number;
  readonly name: string;
  /** One for each link. */
  readonly addresses: readonly string[];
}

/** The validated options of `startNode`: the thread's `workerData`. */
export interface EmbeddedSettings {
  readonly self: EmbeddedPeer;
  readonly nodes: readonly EmbeddedPeer[];
  /** The option `nodes` was given. */
  readonly hasAddress: boolean;
  readonly port: number;
  /** Missing: packets are not encrypted. */
  readonly key?: Uint8Array;
  /** An absolute path. */
  readonly stateDir: string;
  /** The directory is deleted when the node stops. */
  readonly isTemporary?: boolean;
  readonly totem: Readonly<Record<string, string>>;
  readonly services: readonly string[];
  readonly serviceSettings?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly requireQuorum?: boolean;
  readonly instance?: string;
  /** For `chorale dev`: the node serves other programs like a daemon with this control socket. */
  readonly socketPath?: string;
  /** For `chorale dev`: the services that it is about to deploy. */
  readonly awaitedServices?: readonly string[];
  /** For `chorale dev`: the JSON routes on loopback, with a token for all names of these services. */
  readonly http?: { readonly port: number; readonly tokenFile: string; readonly services: readonly string[] };
  readonly logLevel: Severity;
  /** A pipe to the program, for log lines that cannot wait for the node's thread. */
  readonly logFd?: number;
}
