import type { StandardDirs } from '../../base/standard-dirs.js';
import type { AccessRule } from '../../base/grant.js';
import type { Severity } from '../../base/logger.js';
import type { ConfigurationEntry } from '../../services/cmap/configuration.js';
import type { FieldsOf } from './directive-fields.js';
import type { INTERFACE_DIRECTIVES } from '../../base/directives/interface.js';
import type { LOG_FORMAT, LOG_TARGETS } from '../../base/directives/logging.js';
import type { RINGS_DIRECTIVES } from '../../base/directives/rings.js';
import type { SATELLITES_DIRECTIVES } from '../../base/directives/satellites.js';
import type { SYSTEM_DIRECTIVES } from '../../base/directives/system.js';
import type { TOTEM_DIRECTIVES } from '../../base/directives/totem.js';
import type { VotequorumOptions } from '../../services/votequorum/options.js';

/**
 * The validated model of a node's configuration, from any source (sources/choose.ts), with automatic values computed, names resolved
 * and defaults applied. It is immutable; a reload builds a new one.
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
  /** The users and groups that are operators, besides root and the daemon's own user. */
  readonly uidgid: UidGidConfig;
  /** The grants of applications, in file order. Missing if there is none. */
  readonly access?: readonly AccessConfig[];
  /** @internal The grants that are not in effect: see `Environment.tolerates`. Missing if there is none. */
  readonly grantFaults?: readonly GrantFault[];
  /** @internal Missing if there is none. */
  readonly resolvedNames?: readonly ResolvedName[];
  /** Third-party service engines to load, in file order. */
  readonly services: readonly ServiceConfig[];
  /** Missing without the section. It has secrets. */
  readonly serviceSettings?: ServiceSettings;
  /** Present if this ring node accepts satellites. */
  readonly satellites?: SatellitesConfig;
  /** Present if this node is a satellite; `nodes` then contains only this node. */
  readonly satellite?: SatelliteConfig;
  /** Present if this ring is one of several. */
  readonly rings?: RingsConfig;
  /** The initial cmap keys: those of the file and the automatic ones, under Corosync's paths. */
  readonly entries: readonly CmapEntry[];
}

/** The transport: `knet` over several links, `udpu` by unicast, `udp` by multicast or broadcast, `iba` over RDMA. */
export type TransportName = 'knet' | 'udpu' | 'udp' | 'iba';

/** The address family for name resolution: only one, or both in order of preference. */
export type IpVersion = 'ipv4' | 'ipv6' | 'ipv4-6' | 'ipv6-4';

/** The `totem` section: the cluster's identity and the ring's tuning. Times are whole milliseconds. */
export interface TotemConfig extends TotemTuning {
  readonly version: 2;
  readonly transport: TransportName;
  /** Compared at the first synchronization: the node with the lower version exits. 0 disables the check. */
  readonly configVersion: bigint;
  readonly ipVersion: IpVersion;
  /** The family of the ring's addresses, on its first link. */
  readonly addressFamily: 4 | 6;
  /** The node count for the token timeout; missing in old recordings, which counted each node once. */
  readonly countedNodes?: number;
  /** The first link; only knet has others. */
  readonly interface: InterfaceConfig;
  /** All links, by number; knet only. */
  readonly links?: readonly LinkConfig[];
  /** Missing if packets are neither encrypted nor authenticated. */
  readonly keySource?: KeySource;
}

/** A key file, or the key itself: as text in the configuration, or as the bytes that a key file would have. */
export type KeySource = { readonly file: string } | { readonly text: string } | { readonly bytes: Uint8Array };

/**
 * The ring's tuning, with automatic values computed. It must be the same on every node, because nodes with different timeouts disagree
 * about the membership. `tokenMs` includes the coefficient.
 */
export type TotemTuning = Omit<FieldsOf<typeof TOTEM_DIRECTIVES>, 'tokenCoefficientMs' | 'transport'> & {
  /** False if `host_timeout: 0` is written: a killed daemon is then noticed by timeouts only. */
  readonly detectsExits: boolean;
  /** False if `seqno_unchanged_const` is written. */
  readonly tokenOnDemand?: boolean;
};

export interface LinkConfig extends InterfaceConfig {
  readonly link: number;
}

/** This node's settings on a link. */
export interface InterfaceConfig extends FieldsOf<typeof INTERFACE_DIRECTIVES> {
  /** The numeric address that sockets bind to. */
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
  /** Numeric IPv4 or IPv6 address on the first link. Empty while the host name of another node does not resolve. */
  readonly address: string;
  /** Numeric addresses by link number; knet only. */
  readonly addresses?: readonly (string | undefined)[];
  readonly name?: string;
  /** Votes in quorum, 1 if not given. */
  readonly votes: number;
}

/** The `quorum` section as votequorum starts with it. */
export interface QuorumConfig extends VotequorumOptions {
  /** `none`: always quorate. */
  readonly provider: 'none' | 'corosync_votequorum' | 'quorum_cman';
}

/** The log targets and minimum severities of one subsystem. */
export interface LogTargets extends Omit<FieldsOf<typeof LOG_TARGETS>, 'logfilePriority' | 'syslogPriority'> {
  /** Absolute path; without it nothing is logged to a file. */
  readonly logfile?: string;
  /** For the log file and standard error. */
  readonly logfilePriority: Severity;
  readonly syslogPriority: Severity;
}

/** The `logging` section. */
export interface LoggingConfig extends LogTargets, FieldsOf<typeof LOG_FORMAT> {
  /** `logger_subsys` sections by subsystem, with unset values inherited from the top level. */
  readonly subsystems: ReadonlyMap<string, LogTargets>;
}

/** The `system` section. Changes take effect after a restart. */
export interface SystemConfig extends Omit<FieldsOf<typeof SYSTEM_DIRECTIVES>, 'recordingBytes'> {
  /** Names one of several nodes on this host; undefined for the default instance. */
  readonly instance?: string;
  /** `choraled`, or `choraled-INSTANCE`: the base of pid file and socket names. */
  readonly runName: string;
  /** The directory that has the node's state. By default each instance has its own. */
  readonly stateDir: string;
  /** Undefined if `stateDir` is written, or is in a user's home. Otherwise it is one of these. */
  readonly standardDirs?: StandardDirs;
  readonly flightRecorder?: FlightRecorderConfig;
  /** Without schedRr: a nice value, or the lowest or highest priority; undefined leaves it unchanged. */
  readonly priority?: number | 'min' | 'max';
  readonly http?: HttpConfig;
  /** Undefined for a share of the memory. */
  readonly ipcAllQueuesBytes?: number;
}

/** The HTTP endpoint for metrics, health checks and the status page. Paths are absolute. */
export interface HttpConfig {
  readonly host: string;
  readonly port: number;
  readonly tokenFile?: string;
  /** The file with the token that also allows operations. */
  readonly adminTokenFile?: string;
  readonly tls?: HttpTlsConfig;
  /** These two apply to the tokens of `access` sections. Missing for the default. */
  readonly requestRate?: number;
  readonly idempotencyTimeoutMs?: number;
}

export interface HttpTlsConfig {
  readonly certFile: string;
  readonly keyFile: string;
  /** Clients need a certificate that this authority has signed. */
  readonly caFile?: string;
}

export interface FlightRecorderConfig {
  /** Absolute path. */
  readonly file: string;
  readonly limitBytes: number;
}

/** The `uidgid` sections, names resolved, without duplicates. */
export interface UidGidConfig {
  readonly uids: readonly number[];
  readonly gids: readonly number[];
  /** Names that this host does not know, in a file that is read for another one or by a daemon. */
  readonly unknown?: Readonly<Record<'uid' | 'gid', readonly string[]>>;
}

/** @internal A user or group that an `access` or `uidgid` section has by its name. */
export interface ResolvedName {
  readonly kind: 'uid' | 'gid';
  readonly name: string;
  readonly id: number;
  /** It came from /etc/passwd or /etc/group. */
  readonly isLocal: boolean;
}

/** @internal A problem of an `access` or `uidgid` section. */
export interface GrantFault {
  readonly key: string;
  readonly value: string | undefined;
  /** The place, the cause and the remedy. */
  readonly text: string;
}

/** One `access` section, names resolved: who gets the rule. */
export interface AccessConfig extends AccessRule {
  readonly uids: readonly number[];
  readonly gids: readonly number[];
  /** @internal Names that this host does not know. */
  readonly unknown?: Readonly<Record<'uid' | 'gid', readonly string[]>>;
  /** @internal With `unknown`: the user as whom the token calls, as it is written. */
  readonly firstUser?: string;
  /** Absolute path. */
  readonly tokenFile?: string;
  /** @internal The token also covers the services that are deployed later. Only the development node sets this. */
  readonly coversDeployments?: true;
}

/** One `service` section: a plugin to load. */
export interface ServiceConfig {
  /** As written. */
  readonly name: string;
  /** The import specifier: an absolute path for names that start with `./`, `../` or `/`, otherwise a package name. */
  readonly specifier: string;
  readonly version: number;
  /** @internal The file loads it by default, without a section. */
  readonly isImplied?: true;
  /** The plugin's own keys, if any. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** The `satellites` section of a ring node. Times are milliseconds. */
export interface SatellitesConfig extends FieldsOf<typeof SATELLITES_DIRECTIVES> {
  /** Absolute path of the master key, from which satellite keys are derived. */
  readonly keyFile: string;
  /** A master key that is also accepted. */
  readonly secondKeyFile?: string;
  /** Allowed node ids, as inclusive ranges. */
  readonly nodeIds: readonly (readonly [number, number])[];
  readonly refused: readonly (readonly [number, number])[];
  readonly host: string;
  readonly leaseMs: number;
  readonly goneMs: number;
}

/** The `rings` section. */
export interface RingsConfig extends FieldsOf<typeof RINGS_DIRECTIVES> {
  /** The name of this ring. */
  readonly name: string;
  /** Absolute paths: the key for sending, then another that is accepted. */
  readonly keyFiles: readonly string[];
  /** Names of wide groups, and prefixes that end in `*`; sorted. */
  readonly wide: readonly string[];
  /** The local address on the backbone, possibly the wildcard address. Missing if this node has none and cannot be a gateway. */
  readonly address?: string;
  /** Host names and addresses. */
  readonly seeds: readonly string[];
  /** All rings of the cluster; empty if the file does not list them. */
  readonly rings: readonly { readonly name: string; readonly votes: number }[];
}

/** The `satellite` section. */
export interface SatelliteConfig {
  readonly nodeId: number;
  readonly name: string;
  /** Absolute path. */
  readonly keyFile: string;
  readonly parents: readonly { readonly host: string; readonly port: number }[];
  /** Attach to the first available parent, regardless of load. */
  readonly prefers: boolean;
}

/** One key of the cmap service. */
export type CmapEntry = ConfigurationEntry;

/** By the name of a defined service. */
export type ServiceSettings = Readonly<Record<string, Readonly<Record<string, string>>>>;
