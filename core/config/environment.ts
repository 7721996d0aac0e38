/** A numeric address. */
export interface NumericAddress {
  readonly address: string;
  readonly family: 4 | 6;
}

/** An address of this host's interfaces. */
export interface LocalAddress extends NumericAddress {
  /** Missing where nobody knows it. */
  readonly netmask?: string;
}

/** What configuration needs of the host it is for. Tests give their own; nothing in this room asks the host otherwise. */
export interface Environment {
  /** The kernel's host name. */
  readonly hostname: string;
  /** Relative paths are relative to this. */
  readonly workingDirectory: string;
  /** Names one of several nodes of this host; wins over `system.instance` in the file. */
  readonly instance?: string;
  /**
   * The file may be that of another host: if no node is this one, it is read as its first node would, and names that are unknown
   * here stay as written, with a warning. Such a model can be shown, but not run.
   */
  readonly anyHost?: boolean;
  /** Where a user other than root keeps the state of instances; missing: root's own directory. */
  readonly stateHome?: string;
  /** The variables of the process's environment; missing: there are none. */
  readonly variables?: Readonly<Record<string, string | undefined>>;
  /** Whether a directory is there. */
  hasDirectory(path: string): boolean;
  localAddresses(): readonly LocalAddress[];
  /** Addresses of a name, in the resolver's order of preference; empty if it has none. */
  resolve(name: string): Promise<readonly NumericAddress[]>;
  /** The name of an address, or undefined. */
  reverse(address: string): Promise<string | undefined>;
  /** Number of a user by name, or undefined. */
  userId(name: string): Promise<number | undefined>;
  /** Number of a group by name, or undefined. */
  groupId(name: string): Promise<number | undefined>;
}
