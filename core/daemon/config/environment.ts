import type { StandardDirs } from '../../base/standard-dirs.js';

export interface NumericAddress {
  readonly address: string;
  readonly family: 4 | 6;
}

/** An address of this host's interfaces. */
export interface LocalAddress extends NumericAddress {
  /** Missing if unknown. */
  readonly netmask?: string;
  /** Missing if the interface works. */
  readonly state?: 'no carrier' | 'down';
}

/** The host as the configuration code sees it. All host queries go through this interface, so that tests can replace it. */
export interface Environment {
  /** The kernel's host name. */
  readonly hostname: string;
  /** Relative paths are relative to this. */
  readonly workingDirectory: string;
  /** Names one of several nodes of this host; wins over `system.instance` in the file. */
  readonly instance?: string;
  /** Selects the entry of the nodelist without naming an instance. */
  readonly nodeName?: string;
  /**
   * The file may belong to another host. If no node matches this host, the first node is assumed, and names that do not resolve are
   * kept with a warning. Such a model can be displayed but not run.
   */
  readonly anyHost?: boolean;
  /** The daemon is starting, so the address of a listener may still appear. */
  readonly isStarting?: boolean;
  /** The base of the instances' state directories for a non-root user. */
  readonly stateHome?: string;
  /** The process's environment variables. */
  readonly variables?: Readonly<Record<string, string | undefined>>;
  /** Whether another node with a `nodeid` counts as down while this name of it does not resolve. Otherwise that is an error. */
  mayBeUnresolved?(name: string): boolean;
  /** @internal Whether this faulty line of an `access` or `uidgid` section only grants nothing. Otherwise it is an error. */
  tolerates?(key: string, value: string | undefined): boolean;
  /** @internal The one of these that has the node's state. Default: Chorale's. */
  locateState?(dirs: StandardDirs): string;
  /** @internal The path of an installed program. */
  findProgram?(name: string): string | undefined;
  /** @internal The text of Pacemaker's CIB, if the host has one. */
  pacemakerConfiguration?(): Promise<string | undefined>;
  hasDirectory(path: string): boolean;
  /** All that are configured, those of working interfaces first. */
  localAddresses(): readonly LocalAddress[];
  /** Addresses of a name, in the resolver's order of preference; empty if it has none. */
  resolve(name: string): Promise<readonly NumericAddress[]>;
  /** The name of an address, or undefined. */
  reverse(address: string): Promise<string | undefined>;
  /** @param fallback the result if the name service does not answer */
  userId(name: string, fallback?: number): Promise<number | undefined>;
  groupId(name: string, fallback?: number): Promise<number | undefined>;
  /** @internal Whether /etc/passwd or /etc/group has the name. */
  isLocalName?(kind: 'uid' | 'gid', name: string): Promise<boolean>;
}
