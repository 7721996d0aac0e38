import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { FrameType } from '../../../core/totem/wire/header.js';
import { PacketType, partition } from './faulty-conditions.js';
import { drawConnectivity, drawPaths, drawRelayDeaths } from './connectivity.js';
import { without, type Episode, type Fault, type Plan } from './plan.js';
import type { Random } from '../../../core/sdk/testing/random.js';

/**
 * Runs restricted to certain faults, for which stronger properties hold:
 * `busy`: with leases, faults that they must tolerate, and the ring never changes;
 * `cuts`: with leases, any loss, delay, pause and restart, and a node loses quorum before the others form a ring without it;
 * `deaths`: with leases, the others form a new ring soon;
 * `defaults`: without leases, no outage changes the membership sooner than Corosync's timeouts allow.
 */
export const FAILOVER_KINDS = ['busy', 'cuts', 'deaths', 'defaults'] as const;
/**
 * The same with leases and the relay:
 * `paths`: directed paths break that one hop can bypass, and the ring neither changes nor waits;
 * `relays`: meanwhile a node dies, and the others stay together;
 * `connectivity`: any paths break, and a quorum makes progress if a majority is fully connected.
 */
export const RELAY_KINDS = ['paths', 'relays', 'connectivity'] as const;
type RelayKind = (typeof RELAY_KINDS)[number];
export type FailoverKind = (typeof FAILOVER_KINDS)[number] | RelayKind;

/** By then the nodes have long been one ring. */
export const FORMED_MS = 8000;
/** The fastest clock over the slowest. */
export const CLOCK_SPREAD = 1.1;
const HOST_TIMEOUT_MS = 400;
const PACKET_TYPES = [...Object.values(FrameType), ...Object.values(PacketType)];
const LEASE_TYPES = [PacketType.LEASE_REQUEST, PacketType.LEASE_GRANT];

/** The same cluster with faults of that kind. */
export function forFailover(plan: Plan, kind: FailoverKind, random: Random): Plan {
  if (kind === 'paths' || kind === 'relays' || kind === 'connectivity') return forRelay(plan, kind, random);
  const count = Math.max(kind === 'defaults' ? 2 : 3, plan.nodes.length);
  const tokenMs = 3000 + 650 * (count - 2);
  const parameters = { ...DEFAULT_RING_PARAMETERS, tokenMs, consensusMs: 1.2 * tokenMs };
  const nodes = Array.from({ length: count }, (_, i) => ({
    nodeId: i + 1,
    littleEndian: true,
    clockRate: random.uniform(1 / Math.sqrt(CLOCK_SPREAD), Math.sqrt(CLOCK_SPREAD)),
    startAt: 0,
    tuning: { windowLeast: 50, windowMost: 160, maxMessagesMost: 160 },
    hosts: kind === 'defaults' ? {} : { timeoutMs: HOST_TIMEOUT_MS },
  }));
  const few = { clients: 1, leastBytes: 12, mostBytes: 12, safe: 0 };
  const isIdle = random.chance(0.3);
  const draw = { busy: drawBusy, cuts: drawCuts, deaths: drawDeaths, defaults: drawOutages }[kind];
  return {
    ...without(without(without(plan, 'apart'), 'unheard'), 'links'),
    network: { ...plan.network, latencyMs: random.uniform(0.05, 0.5), jitterMs: 0.05, wakeMs: 0, distancesMs: [] },
    failover: kind,
    parameters,
    nodes,
    episodes: draw(random, count, plan.quietAt, tokenMs),
    traffic: isIdle
      ? []
      : nodes.map((_, node) => ({ ...few, kind: 'steady', node, at: 0, until: plan.quietAt, everyMs: 20 })),
    services: nodes.map((_, node) => ({ ...few, service: 'quorum', node, at: 0, until: plan.quietAt, everyMs: 500 })),
  };
}

function forRelay(drawn: Plan, kind: RelayKind, random: Random): Plan {
  const count = random.pick({ paths: [3, 4, 5, 6], relays: [4, 5, 6], connectivity: [3, 4, 5, 5, 5, 5, 6, 7] }[kind]);
  const quietAt = kind === 'connectivity' ? 70_000 : 36_000;
  const plan = forFailover({ ...drawn, quietAt, nodes: Array(count).fill(drawn.nodes[0]) }, 'deaths', random);
  const draw = { paths: drawPaths, relays: drawRelayDeaths, connectivity: drawConnectivity }[kind];
  const boundMs = kind === 'connectivity' ? 4 * (plan.parameters.tokenMs + plan.parameters.consensusMs) : 2000;
  const messages = { leastBytes: 12, mostBytes: random.pick([12, 4000]), safe: 0.5, everyMs: random.pick([200, 2000]) };
  const mode = random.pick(['passive', 'active', 'rr'] as const);
  return {
    ...plan,
    boundMs,
    endAt: quietAt + boundMs + 2000,
    failover: kind,
    byzantine: false,
    links: { count: random.pick([1, 1, 2]), mode, mtu: 1500, lastSeq: 0, relay: [...plan.nodes.keys()] },
    episodes: draw(random, count, FORMED_MS, quietAt),
    traffic: plan.nodes.map((_, node) => ({ ...messages, kind: 'steady', node, at: 0, until: quietAt })),
  };
}

function someOf(random: Random, nodes: number): number[] {
  return random.shuffled([...Array(nodes).keys()]).slice(0, random.between(1, nodes - 1));
}

/** One fault after the other: a busy daemon, a short pause or outage, filtered lease packets, a slow link, a false report. */
function drawBusy(random: Random, nodes: number, quietAt: number, tokenMs: number): Episode[] {
  const episodes: Episode[] = [];
  for (let at = FORMED_MS; at < quietAt; at += random.uniform(1500, 3000)) {
    const node = random.below(nodes);
    const shortMs = (0.45 * HOST_TIMEOUT_MS) / CLOCK_SPREAD;
    const framesFirst = random.chance(0.5);
    const [lasts, fault] = random.pick<readonly [number, Fault]>([
      [0.6 * tokenMs, { kind: 'pause', node, framesFirst }],
      [shortMs, { kind: 'pause', node, framesFirst, host: true }],
      [shortMs, { kind: 'loss', probability: 1, from: [node] }],
      [shortMs, { kind: 'loss', probability: 1, to: [node] }],
      [shortMs, { kind: 'loss', probability: 1 }],
      [3000, { kind: 'loss', probability: 1, types: LEASE_TYPES }],
      [0.4 * tokenMs, { kind: 'loss', probability: 1, types: [FrameType.ORF_TOKEN], to: [node] }],
      [3000, { kind: 'delay', leastMs: 0.35 * HOST_TIMEOUT_MS, to: [node] }],
      [10, { kind: 'lie', node, about: random.below(nodes) }],
    ]);
    const until = Math.min(quietAt, at + random.uniform(10, lasts));
    episodes.push({ at, until, fault });
    at = until;
  }
  return episodes;
}

/** Faults that overlap, so that many strike while a ring is being formed. Any kinds of packets are lost or late, in any direction. */
function drawCuts(random: Random, nodes: number, quietAt: number): Episode[] {
  const episodes: Episode[] = [];
  for (let at = FORMED_MS; at < quietAt - 6000; at += random.logUniform(20, 8000)) {
    const node = random.below(nodes);
    const way = random.pick([
      { from: someOf(random, nodes) },
      { to: someOf(random, nodes) },
      { from: [node], to: someOf(random, nodes) },
    ]);
    const types = PACKET_TYPES.filter(() => random.chance(0.5));
    const [lasts, fault] = random.pick<readonly [number, Fault]>([
      [5000, partition(someOf(random, nodes), nodes)],
      [5000, partition([node], nodes)],
      [5000, { kind: 'loss', probability: 1, ...way }],
      [5000, { kind: 'loss', probability: random.pick([1, 1, 0.5]), types, ...way }],
      [5000, { kind: 'delay', leastMs: random.logUniform(10, 500), ...(random.chance(0.5) && { types }), ...way }],
      [1500, { kind: 'pause', node, framesFirst: random.chance(0.5), ...(random.chance(0.7) && { host: true }) }],
      [300, { kind: 'crash', node, loseStore: false }],
    ]);
    episodes.push({ at, until: at + random.uniform(1, lasts), fault });
  }
  return episodes;
}

/** One outage at a time, of any length. */
function drawOutages(random: Random, nodes: number, quietAt: number, tokenMs: number): Episode[] {
  const episodes: Episode[] = [];
  for (let at = FORMED_MS; at < quietAt; at += 3 * tokenMs) {
    const fault = random.pick<Fault>([
      partition(someOf(random, nodes), nodes),
      { kind: 'loss', probability: 1 },
      { kind: 'pause', node: random.below(nodes), framesFirst: random.chance(0.5), host: true },
    ]);
    const until = Math.min(quietAt, at + random.logUniform(100, 3 * tokenMs));
    episodes.push({ at, until, fault });
    at = until;
  }
  return episodes;
}

/** Daemons are killed, or their hosts vanish: one, or as many at once as quorum allows. */
function drawDeaths(random: Random, nodes: number, quietAt: number): Episode[] {
  const episodes: Episode[] = [];
  for (let at = FORMED_MS; at < quietAt - 6000; at += random.uniform(9000, 14_000)) {
    const dead = random.shuffled([...Array(nodes).keys()]).slice(0, random.between(1, Math.ceil(nodes / 2) - 1));
    for (const node of dead) {
      if (random.chance(0.5)) episodes.push({ at: at - 0.001, until: at + 3000, fault: partition([node], nodes) });
      episodes.push({ at, until: at + 4000, fault: { kind: 'crash', node, loseStore: false } });
    }
  }
  return episodes;
}
