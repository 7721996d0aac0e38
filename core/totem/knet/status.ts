import type { HostLink } from './host-link.js';
import type { LinkHealth } from './link-health.js';
import type { Links } from './links.js';
import type { KnetOptions } from './options.js';
import { payloadBytes } from './sizes.js';
import type { Traffic } from './traffic.js';

/** One of this node's links and the hosts at its other ends. Plain data, so that it can be stored and sent. */
export interface LinkStatus {
  readonly link: number;
  readonly address: string;
  readonly hosts: readonly HostLinkStatus[];
}

export interface HostLinkStatus {
  readonly nodeId: number;
  readonly address: string;
  readonly isUp: boolean;
  /** Messages to the node currently use this link. */
  readonly isUsed: boolean;
  /** Bytes of a message that a packet carries. */
  readonly mtu: number;
  /** The heartbeat latency in microseconds; 0 before the first PONG. */
  readonly latencyUs: number;
  /** The link is down, but the node's heartbeats arrive. */
  readonly isHeard?: true;
}

/** A link to a host has gone up or down. */
export interface LinkChange {
  readonly nodeId: number;
  readonly link: number;
  readonly isUp: boolean;
}

/** The path between this node and another, over all links. */
export interface PathStatus {
  readonly nodeId: number;
  /** The directions in which packets do not pass directly. Only the relay tells them apart. */
  readonly broken: 'to' | 'from' | 'both' | undefined;
  /** The share of recent heartbeats that the best link has lost. */
  readonly loss: number;
  /** The node that relays this node's packets. */
  readonly via: number | undefined;
}

export interface RelayStatus {
  readonly isInForce: boolean;
  /** The reason why it is not. */
  readonly obstacle: string | undefined;
}

/** A host that uses a relay says so in each probe, several times within this time. */
const REVERSE_RELAYED_MS = 2000;
const OWN_MTU = 65_535;
const NO_LATENCY = 0xffffffff;

type Count = Readonly<Pick<Traffic, 'packets' | 'bytes'>>;
type Kinds = { readonly [Kind in 'data' | 'ping' | 'pong' | 'pmtu']: Count };

/** The statistics of a link to one host. Latencies are in microseconds. */
export interface LinkStatistics {
  readonly isUp: boolean;
  readonly mtu: number;
  /** The largest IP packet that path MTU discovery has seen pass. */
  readonly pathMtu?: number;
  readonly latency: Readonly<LinkHealth['latency']>;
  readonly upCount: number;
  readonly downCount: number;
  readonly sent: Kinds;
  readonly received: Kinds;
}

export function statusOf(links: Links, now: number): LinkStatus[] {
  return links.own.map(({ number, options: own, hosts }) => ({
    link: number,
    address: own.localAddress,
    hosts: hosts.map((one) => ({
      nodeId: one.host.nodeId,
      address: one.address,
      isUp: one.isUp,
      isUsed: one.host.route.includes(one),
      mtu: mtuOf(one, links.options),
      latencyUs: microseconds(one.health.latency.average),
      ...(one.health.isHeard(now) && { isHeard: true as const }),
    })),
  }));
}

export function pathsOf({ hosts }: Links, now: number): PathStatus[] {
  return [...hosts.values()].map(({ nodeId, links, path }) => {
    const via = path.via?.host.nodeId;
    const losses = links.filter(({ isUp }) => isUp).map(({ health }) => health.loss);
    const isSilent = via === undefined && losses.length === 0;
    const to = isSilent || via !== undefined;
    const from = isSilent || now - path.reverseRelayedAt < REVERSE_RELAYED_MS;
    const broken = to ? (from ? 'both' : 'to') : from ? 'from' : undefined;
    return { nodeId, broken, loss: losses.length === 0 ? 0 : Math.min(...losses), via };
  });
}

/** Undefined where there is no such link or host. */
export function statisticsOf(links: Links, nodeId: number, link: number): LinkStatistics | undefined {
  const one = links.hosts.get(nodeId)?.linkOf(link);
  if (one === undefined) return undefined;
  const { least, most, average, samples } = one.health.latency;
  const { sent, received } = one.traffic;
  return {
    isUp: one.isUp,
    mtu: mtuOf(one, links.options),
    pathMtu: one.path.size,
    latency: {
      least: samples === 0 ? NO_LATENCY : microseconds(least),
      most: microseconds(most),
      average: microseconds(average),
      samples,
    },
    upCount: one.upCount,
    downCount: one.downCount,
    sent: { ...sent, data: one.sentData },
    received,
  };
}

/** The statistics of the loopback link, which sends no packets. */
export function ownStatistics(looped: Count): LinkStatistics {
  const none = { packets: 0, bytes: 0 };
  const idle = { data: none, ping: none, pong: none, pmtu: none };
  return {
    isUp: true,
    mtu: OWN_MTU,
    latency: { least: NO_LATENCY, most: 0, average: 0, samples: 0 },
    upCount: 0,
    downCount: 0,
    sent: { ...idle, data: looped },
    received: idle,
  };
}

export function mtuOf({ path, family }: HostLink, { mtu, overhead }: KnetOptions): number {
  return payloadBytes(mtu === 0 ? path.size : mtu, family, overhead);
}

const microseconds = (milliseconds: number): number => Math.round(1000 * milliseconds);
