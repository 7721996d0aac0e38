import type { Severity } from '../base/logger.js';
import type { FieldsOf } from './directives/fields.js';
import type { INTERFACE_DIRECTIVES } from './directives/interface.js';
import type { LOG_FORMAT, LOG_TARGETS } from './directives/logging.js';
import type { SYSTEM_DIRECTIVES } from './directives/system.js';
import type { TOTEM_DIRECTIVES } from './directives/totem.js';
import type { VotequorumOptions } from '../services/votequorum/options.js';

/**
 * The one validated, typed model of a node's configuration. Whatever its source is (sources/choose.ts),
 * this comes out, complete: automatic values are computed, names resolved, defaults filled in. Nothing in it changes;
 * a reload makes a new one.
 */
export interface ClusterConfig {
  /** The source it was read from, usually a file. */
  readonly file: string;
  readonly totem: TotemConfig;
  /** Every node of the nodelist, in file order: position i is `nodes[i]`. At least the local one. */
  readonly nodes: readonly NodeConfig[];
  /** This node; one of `nodes`. */
  readonly localNode: NodeConfig;
  readonly quorum: QuorumConfig;
  readonly logging: LoggingConfig;
  readonly system: SystemConfig;
  /** Who may connect to the daemon besides root and the daemon's own user. */
  readonly uidgid: UidGidConfig;
  /** Third-party service engines to load, in file order. */
  readonly services: readonly ServiceConfig[];
  /** Where this ring node takes satellites; missing: it takes none. */
  readonly satellites?: SatellitesConfig;
  /** The node is a satellite: `nodes` has itself alone, and the ring is its parent's. */
  readonly satellite?: SatelliteConfig;
  /** What the cmap service starts with: every key of the file and the automatic ones, under Corosync's paths. */
  readonly entries: readonly CmapEntry[];
}

/** What carries frames: `knet` over several links, `udpu` to each node, `udp` by multicast or broadcast, `iba` over RDMA. */
export type TransportName = 'knet' | 'udpu' | 'udp' | 'iba';

/** Which address family name resolution takes: one only, or the first named when both are there. */
export type IpVersion = 'ipv4' | 'ipv6' | 'ipv4-6' | 'ipv6-4';

/** The `totem` section: who this cluster is, and how its ring is tuned. Times are whole milliseconds. */
export interface TotemConfig extends TotemTuning {
  readonly version: 2;
  readonly transport: TransportName;
  /** Compared at the first synchronization with others: the node with the lower number ends. 0 takes no part in it. */
  readonly configVersion: bigint;
  readonly ipVersion: IpVersion;
  /** The family of the ring's addresses, on its first link. */
  readonly addressFamily: 4 | 6;
  /** Nodes as the token time-out counts them; missing in recordings of older versions, which counted each once. */
  readonly countedNodes?: number;
  /** The first link; only knet has others. */
  readonly interface: InterfaceConfig;
  /** All links, by number; knet only. */
  readonly links?: readonly LinkConfig[];
  /** Where the key is; missing: packets are not sealed. */
  readonly keySource?: KeySource;
}

/** Whoever reads a key has to know what to say where it cannot be used. */
export type KeySource = { readonly file: string } | { readonly text: string };

/**
 * What tunes the ring protocol, after the automatic rules: the table's fields. All of it must be the same on every node: nodes
 * that wait for different times disagree about who is there. `tokenMs` has the coefficient in it.
 */
export type TotemTuning = Omit<FieldsOf<typeof TOTEM_DIRECTIVES>, 'tokenCoefficientMs' | 'transport'> & {
  /** False if `host_timeout: 0` is written: a killed daemon is then noticed by timeouts only. */
  readonly detectsExits: boolean;
};

/** A link. */
export interface LinkConfig extends InterfaceConfig {
  readonly link: number;
}

/** How this node is on a link. */
export interface InterfaceConfig extends FieldsOf<typeof INTERFACE_DIRECTIVES> {
  /** The local ring address, numeric: what sockets bind to. */
  readonly bindAddress: string;
  /** As in cmap: the local node's ring0_addr as written. */
  readonly bindNetAddr: string;
  /** udp: the group (or 255.255.255.255) frames are multicast to; else undefined. */
  readonly mcastAddress?: string;
}

/** One node of the nodelist. */
export interface NodeConfig {
  /** Counts from 0 in file order. */
  readonly position: number;
  /** Unique, not 0; from the file or derived from the IPv4 address. */
  readonly nodeId: number;
  /** As written for the first link: a name or an address. */
  readonly ring0Address: string;
  /** Numeric IPv4 or IPv6 address on the first link. */
  readonly address: string;
  /** The same by the numbers of the links; knet only. */
  readonly addresses?: readonly (string | undefined)[];
  /** Undefined if not given. */
  readonly name?: string;
  /** Votes in quorum, 1 if not given. */
  readonly votes: number;
}

/** The `quorum` section as votequorum starts with it. */
export interface QuorumConfig extends VotequorumOptions {
  /** `none`: always quorate. */
  readonly provider: 'none' | 'corosync_votequorum' | 'quorum_cman';
}

/** Where lines of one subsystem go, and from which severity on. */
export interface LogTargets extends Omit<FieldsOf<typeof LOG_TARGETS>, 'logfilePriority' | 'syslogPriority'> {
  /** Absolute path; undefined if none is set: then nothing goes to a file. */
  readonly logfile?: string;
  /** For the log file and standard error. */
  readonly logfilePriority: Severity;
  readonly syslogPriority: Severity;
}

/** The `logging` section. */
export interface LoggingConfig extends LogTargets, FieldsOf<typeof LOG_FORMAT> {
  /** `logger_subsys` sections by subsystem, complete: what a section does not set is the top level's. */
  readonly subsystems: ReadonlyMap<string, LogTargets>;
}

/** The `system` section: the process and its surroundings. All of it is fixed at start. */
export interface SystemConfig extends Omit<FieldsOf<typeof SYSTEM_DIRECTIVES>, 'recordingBytes'> {
  /** Names one of several nodes on this host; undefined for the usual one. */
  readonly instance?: string;
  /** `choraled`, or `choraled-INSTANCE`: the base of pid file and socket names. */
  readonly runName: string;
  /** Where ring id and other state is kept; must exist. With an instance and no state_dir, a directory of its own. */
  readonly stateDir: string;
  /** The recording of what the node is told; undefined without one. */
  readonly flightRecorder?: FlightRecorderConfig;
  /** Without schedRr: a nice value, or the best or worst there is; undefined leaves it. */
  readonly priority?: number | 'min' | 'max';
  /** Where metrics, health and the page are served; undefined: nowhere. */
  readonly http?: HttpConfig;
}

/** An address for people and programs that watch the node. Paths are absolute. */
export interface HttpConfig {
  readonly host: string;
  readonly port: number;
  readonly tokenFile?: string;
  /** Of the token that also allows operations. */
  readonly adminTokenFile?: string;
  readonly tls?: HttpTlsConfig;
}

export interface HttpTlsConfig {
  readonly certFile: string;
  readonly keyFile: string;
  /** Clients need a certificate that this authority has signed. */
  readonly caFile?: string;
}

/** Where the flight recorder writes, and how much. */
export interface FlightRecorderConfig {
  /** Absolute path. */
  readonly file: string;
  readonly limitBytes: number;
}

/** The `uidgid` sections, names resolved, without duplicates. */
export interface UidGidConfig {
  readonly uids: readonly number[];
  readonly gids: readonly number[];
  /** Names that this host does not know, in a file that is read for another one. */
  readonly unknown?: Readonly<Record<'uid' | 'gid', readonly string[]>>;
}

/** One `service` section: a service engine that is not part of Chorale. */
export interface ServiceConfig {
  /** As written. */
  readonly name: string;
  /** What to import: an absolute path for names that start with `./`, `../` or `/`, otherwise a package's name. */
  readonly specifier: string;
  readonly version: number;
  /** Keys of the plugin's own; missing: there are none. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** The `satellites` section of a ring node. Times are milliseconds. */
export interface SatellitesConfig {
  /** Of the key that satellites' keys are made from; absolute. */
  readonly keyFile: string;
  /** Node ids that they may have: first and last of each range. */
  readonly nodeIds: readonly (readonly [number, number])[];
  readonly refused: readonly (readonly [number, number])[];
  readonly limit: number;
  /** Of the ring's order, kept for satellites. */
  readonly tailMiB: number;
  readonly host: string;
  readonly port: number;
  readonly beatMs: number;
  readonly leaseMs: number;
  readonly goneMs: number;
}

/** The `satellite` section. */
export interface SatelliteConfig {
  readonly nodeId: number;
  readonly name: string;
  /** Absolute. */
  readonly keyFile: string;
  readonly parents: readonly { readonly host: string; readonly port: number }[];
  /** The first of them that takes it is its parent, whatever their load is. */
  readonly prefers: boolean;
}

/** Types of cmap values a configuration can hold. */
export type CmapType = 'u8' | 'u16' | 'u32' | 'u64' | 'i32' | 'str';

/** One key of the cmap service. */
export type CmapEntry =
  | { readonly path: string; readonly type: 'u8' | 'u16' | 'u32' | 'i32'; readonly value: number }
  | { readonly path: string; readonly type: 'u64'; readonly value: bigint }
  | {
      readonly path: string;
      readonly type: 'str';
      readonly value: string;
      /** The file's text was no UTF-8: each character stands for the byte of its number. */
      readonly isBytes?: true;
    };
