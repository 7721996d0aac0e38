import type { TuningLimits } from '../../../core/base/ring.js';
import type { RingParameters } from '../../../core/totem/srp/parameters.js';
import type { NetworkFault } from './faulty-conditions.js';
import type { FailoverKind } from './failover.js';
import type { NetworkTraits } from './faulty-network.js';
import type { DiskTrouble } from '../../../core/sdk/testing/sim-disk.js';
import type { PlannedLinks } from './virtual-links.js';

/** A fault of a node, temporary or instantaneous. */
export type NodeFault =
  /** The node crashes, and restarts at the end of the episode, if any, optionally without its stored ring id. */
  | { readonly kind: 'crash'; readonly node: number; readonly loseStore: boolean }
  /** The node leaves gracefully, and restarts at the end. */
  | { readonly kind: 'leave'; readonly node: number }
  /** The node is paused until the end. With `framesFirst` it then reads its sockets before its timers fire. */
  | {
      readonly kind: 'pause';
      readonly node: number;
      readonly framesFirst: boolean;
      /** The whole process is stopped, its lease thread too; missing: only its event loop is busy. */
      readonly host?: true;
    }
  /** The node gets a report that another node's process has exited, whether or not it has. */
  | { readonly kind: 'lie'; readonly node: number; readonly about: number }
  /** Its clock is set forward. */
  | { readonly kind: 'jump'; readonly node: number; readonly byMs: number }
  /** The node's disk fails, whether or not the node runs. */
  | { readonly kind: 'disk'; readonly node: number; readonly trouble: DiskTrouble };

export type Fault = NetworkFault | NodeFault;

/** A fault and when: from `at` until `until`, in virtual milliseconds. */
export interface Episode {
  /** Only this link of the nodes, where they have several; missing: all of them. */
  readonly link?: number;
  readonly at: number;
  /** Infinity is written as null in a file: the fault does not end before the quiet time. */
  readonly until: number;
  readonly fault: Fault;
}

export interface Messages {
  readonly node: number;
  readonly leastBytes: number;
  readonly mostBytes: number;
  /** Share of safe messages. */
  readonly safe: number;
}

/** The messages that applications send. */
export type Traffic =
  /** One after the other, `everyMs` apart on average. */
  | (Messages & { readonly kind: 'steady'; readonly at: number; readonly until: number; readonly everyMs: number })
  /** Many at once. */
  | (Messages & { readonly kind: 'burst'; readonly at: number; readonly count: number })
  /** Many at once at every membership change, at one of its moments; `now`: also while services are synchronized. */
  | (Messages & {
      readonly kind: 'atChange';
      readonly moment: 'transitional' | 'regular' | 'synchronized';
      readonly count: number;
      readonly now: boolean;
    });

/** The load from a service's clients in a node's process: one action after the other, `everyMs` apart on average. */
export interface ServiceTraffic {
  /** The service's name. */
  readonly service: string;
  readonly node: number;
  readonly at: number;
  readonly until: number;
  readonly everyMs: number;
  /** The number of concurrent clients. */
  readonly clients: number;
  readonly leastBytes: number;
  readonly mostBytes: number;
  /** Share of safe messages. */
  readonly safe: number;
}

export interface PlannedNode {
  readonly nodeId: number;
  readonly littleEndian: boolean;
  readonly clockRate: number;
  /** The time of its first start. */
  readonly startAt: number;
  /** The ring sequence initially in its store, from an earlier cluster; missing: it has none. */
  readonly storedRingSeq?: number;
  /** Its limits for window tuning; missing: it takes no part in tuning, like Corosync. */
  readonly tuning?: TuningLimits;
  /** Its failure detection; missing: timeouts only, as Corosync. */
  readonly hosts?: PlannedHosts;
}

export interface PlannedHosts {
  /** RingParameters.hostTimeoutMs; missing: not set, so that only ended processes are noticed early. */
  readonly timeoutMs?: number;
  /** A firewall on its own host drops lease packets. */
  readonly mute?: true;
}

/**
 * A whole run, as plain data: it can be kept in a file, edited by hand, and shrunk. With `seed` it determines everything that happens.
 * Nodes are identified by their positions in `nodes`.
 */
export interface Plan {
  readonly seed: number;
  readonly nodes: readonly PlannedNode[];
  readonly network: NetworkTraits;
  readonly parameters: RingParameters;
  readonly netmtu: number;
  /** The initial sequence numbers of messages and tokens on each ring. */
  readonly firstSeq: number;
  readonly firstTokenSeq: number;
  /** Small frames in each node's memory. */
  readonly slots: number;
  /** Several links, with their own packets; missing: the network carries frames as they are. */
  readonly links?: PlannedLinks;
  readonly episodes: readonly Episode[];
  readonly traffic: readonly Traffic[];
  readonly services: readonly ServiceTraffic[];
  /** The plan has only faults of this kind, for which stronger properties hold; missing: faults of any kind. */
  readonly failover?: FailoverKind;
  /** All faults end here, and nodes that are down start, except those of crashes without an end. */
  readonly quietAt: number;
  /** Groups of nodes that do not reach each other from then on, each node in one of them; missing: all reach all. */
  readonly apart?: readonly (readonly number[])[];
  /** From then on the second node receives nothing from the first; missing: connectivity is symmetric. */
  readonly unheard?: readonly [from: number, to: number];
  /** One ring has to be formed, and everything delivered, this much later. */
  readonly boundMs: number;
  /** The run ends. */
  readonly endAt: number;
  /**
   * Bits may flip anywhere: only exceptions, storms and frame memory are checked. Nothing else can be guaranteed without
   * authentication: a forged JOIN can name nodes that do not exist, and a message can have contents that no node sent.
   */
  readonly byzantine: boolean;
}

/** The links that stay cut after all faults have ended: every link between two groups of `apart`, and `unheard`. */
export function lastingCut({ apart = [], unheard }: Plan): NetworkFault & { readonly kind: 'cut' } {
  const links = apart.flatMap((group) =>
    apart
      .filter((other) => other !== group)
      .flatMap((other) => group.flatMap((from) => other.map((to) => [from, to] as const))),
  );
  return { kind: 'cut', links: unheard === undefined ? links : [...links, unheard] };
}

/**
 * The groups of nodes that must each be one ring in the end. With a one-way cut, the sender is excluded if the token would have to
 * cross the cut; otherwise the other members retransmit for it.
 */
export function lastingGroups({
  nodes,
  apart = [nodes.map((_, i) => i)],
  unheard,
}: Plan): readonly (readonly number[])[] {
  if (unheard === undefined) return apart;
  const [from, to] = unheard;
  const order = nodes.map((_, i) => i).sort((a, b) => nodes[a]!.nodeId - nodes[b]!.nodeId);
  if (order[(order.indexOf(from) + 1) % order.length] !== to) return apart;
  return [order.filter((i) => i !== from), [from]];
}

/** A copy of the plan, or of a part of it, without one field. */
export function without<T extends object, K extends keyof T>(value: T, key: K): Omit<T, K> {
  return Object.fromEntries(Object.entries(value).filter(([name]) => name !== key)) as Omit<T, K>;
}
