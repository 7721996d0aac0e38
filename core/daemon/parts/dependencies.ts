import type { Disk } from '../../base/disk.js';
import type { Encryption } from '../config/encryption.js';
import type { loadConfig } from '../config/load.js';
import type { ClusterConfig } from '../config/model.js';
import type { Invocation } from '../config/validation/validator-process.js';
import type { Logging } from '../log/logging.js';
import type { RecentLines } from '../log/recent-lines.js';
import type { CodeCollector } from '../recorder/plugin-code.js';
import type { CfgActions } from '../../services/cfg/index.js';
import type { StateLock } from '../state/lock.js';
import type { Triggers } from '../cmap/trigger-keys.js';
import type { TransportExtras, openNodeTransport } from '../node-transport.js';
import type { Role } from './role.js';
import { defineKey, type NodeAccess } from './part.js';

export interface DaemonOptions {
  readonly config: ClusterConfig;
  readonly logging: Logging;
  /** The log's last lines, for `chorale blackbox`. */
  readonly recent?: RecentLines;
  /** @internal Has the code of the imported plugins, if the daemon is recorded. */
  readonly code?: CodeCollector;
  /** Missing: the default path for the configuration's instance. */
  readonly socketPath?: string;
  /** Reads the configuration again for a reload; missing: the file of `config`. */
  readonly readConfig?: () => Promise<ClusterConfig>;
  /** Reads the text of that configuration; missing: the file of `config`. */
  readonly readText?: () => Promise<string>;
  /** Loads another configuration in the same way. */
  readonly loadSource?: typeof loadConfig;
  /** Reads the encryption settings again; missing: from the file of `config`. */
  readonly readEncryption?: () => Promise<Encryption>;
  /** @internal Set by choraled, whose node starts without a faulty plugin. A program that embeds a node gets the error instead. */
  readonly invocation?: Invocation;
  /** Missing: the role that the configuration describes. */
  readonly role?: Role;
  readonly transport?: TransportExtras;
  /** Missing: the state directory. */
  readonly disk?: Disk;
  /** The lock on the state directory. It belongs to the process or thread, because writes may outlast the node. */
  readonly stateLock?: StateLock;
}

/** Daemon actions that services can trigger. */
export interface DaemonActions extends CfgActions, Triggers {
  /** Switches to this configuration, which differs from the one in use only in Totem's parameters. */
  retune(config: ClusterConfig): void;
}

/** The dependencies of parts that are not parts themselves. A replay binds none of them. */
export const dependencies = {
  options: defineKey<DaemonOptions & { readonly socketPath: string }>('options'),
  openTransport: defineKey<typeof openNodeTransport>('openTransport'),
  /** Ends the daemon: gracefully with exit code 0, otherwise at once. */
  shutdown: defineKey<(exitCode: number, reason: string) => void>('shutdown'),
};

/** The keys of the parts that the network calls, and that are themselves built on the network. */
export const ipcKey = defineKey<{ readonly serveEarly: () => void }>('ipc');
export const recorderKey = defineKey<NodeAccess>('recorder');
