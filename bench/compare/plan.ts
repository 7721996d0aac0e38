import { CALLS, type Call } from '../ais/least-costs.js';
import type { CCall } from '../calls/c-callers.js';
import type { Load } from '../calls/row.js';
import type { Senders } from '../cpg/member-group.js';
import { LAYOUTS } from '../distance/layouts.js';
import { paceText, pacesOf, type Pace } from '../rates/paces.js';
import type { Transport } from '../ring/cluster-config.js';
import type { System } from '../ring/daemon-process.js';

/**
 * The sections that can be selected by name. The first four use three nodes on udpu, and the others repeat them on other rings.
 * `rings` compares one ring with several, `members` measures clients in one group, `start` fresh daemons, `services` the SA Forum services, `openais` their C libraries, and `coordination` durable
 * writes, locks and failover. `large-state` has a service with a million keys. `distance` has delays between the nodes, and `rates`
 * the loads between an idle ring and a flood. `curve` has the latency at offered loads.
 */
export const SECTIONS = [
  'flood',
  'ping',
  'engine',
  'idle',
  'nodes',
  'multicast',
  'knet',
  'sealed',
  'pinned',
  'large-ring',
  'rings',
  'members',
  'start',
  'services',
  'openais',
  'coordination',
  'large-state',
  'distance',
  'rates',
  'curve',
] as const;
export type Section = (typeof SECTIONS)[number];

export const SYSTEMS: readonly System[] = ['chorale', 'corosync'];

/** The system under test: daemons with libcpg clients, if any; Chorale's daemons with `chorale/cpg` clients; another product; or another build of Chorale. */
export type Peer =
  | System
  | 'chorale/cpg'
  | 'jgroups'
  | 'etcd'
  | 'nats'
  | 'redis'
  | 'openais'
  | 'four rings'
  | 'other build';
export const MEMBER_PEERS: readonly Peer[] = ['chorale/cpg', 'jgroups', 'chorale', 'corosync'];
export const COORDINATION_PEERS: readonly Peer[] = ['chorale', 'etcd', 'nats'];
export const RINGS_PEERS: readonly Peer[] = ['chorale', 'four rings'];
export const SERVICE_PEERS: readonly Peer[] = ['chorale', 'redis'];
export const PEERS: readonly Peer[] = [
  ...new Set([...MEMBER_PEERS, ...COORDINATION_PEERS, ...RINGS_PEERS, ...SERVICE_PEERS]),
  'openais',
  'other build',
];

/** The ring that a step's daemons form. */
export interface Ring {
  readonly name: string;
  readonly nodes: number;
  readonly transport: Transport;
  /** Each node and its clients have a CPU of their own, as on separate hosts. */
  readonly isPinned?: boolean;
  /** The plugins that the daemons load. */
  readonly services?: readonly string[];
  /** The only other system on this ring, if that is not simply Corosync. */
  readonly rival?: Peer;
}

/** A workload on a ring. Sizes are in bytes. */
export type Work =
  /** The daemons are idle. */
  | { readonly kind: 'idle'; readonly seconds: number }
  /** One daemon starts and joins the ring of the others. */
  | { readonly kind: 'start' }
  /** Pings that are the first messages of all daemons. */
  | { readonly kind: 'first pings'; readonly size: number; readonly count: number }
  /** A client makes 32 concurrent calls to an SA Forum service, and then one at a time. */
  | { readonly kind: 'call'; readonly call: Call; readonly seconds: number; readonly warmUp: number }
  /** C programs make one blocking call of an SA Forum library at a time. */
  | ({ readonly kind: 'C call'; readonly call: CCall } & Load)
  /** A Node.js client writes, then takes a lock, then writes through the failure of a node. */
  | { readonly kind: 'coordination'; readonly seconds: number }
  /** A Node.js client calls a service with a million keys, through a deployment and the failure of a node. */
  | { readonly kind: 'large state'; readonly seconds: number }
  /** A Node.js client on every node writes, and then reads, `rate` times a second. Together they send `cpgRate` CPG messages a second. */
  | { readonly kind: 'paced map'; readonly rate: number; readonly cpgRate?: number; readonly seconds: number }
  /** A libcpg client sends `rate` requests a second, and waits for the replies of so many other nodes. */
  | { readonly kind: 'paced requests'; readonly replies: number; readonly rate: number; readonly seconds: number }
  | ({ readonly kind: 'pace' } & Pace)
  /** The libcpg clients of all nodes together send `rate` messages a second. Fresh daemons have had no message before. */
  | { readonly kind: 'offered'; readonly rate: number; readonly isFresh: boolean; readonly seconds: number }
  /** A libcpg client sends as fast as its daemon accepts. */
  | { readonly kind: 'flood'; readonly size: number; readonly seconds: number }
  /** A libcpg client sends one message at a time and waits for self-delivery. */
  | { readonly kind: 'ping'; readonly size: number; readonly count: number }
  /** The same while another node's program floods. */
  | { readonly kind: 'loaded ping'; readonly size: number; readonly floodSize: number; readonly seconds: number }
  /** A libcpg client sends one message at a time, and waits for the answer of a client on the next node. */
  | { readonly kind: 'request and reply'; readonly size: number; readonly count: number }
  /** Every daemon multicasts as fast as it may: pload, or with `isPlugin` Chorale's example of a plugin. */
  | {
      readonly kind: 'load';
      readonly size: number;
      readonly seconds: number;
      readonly warmUp?: number;
      readonly isPlugin?: boolean;
    }
  /** Each node has a group member. One or all send at full speed; only messages that all have read count. */
  | { readonly kind: 'group flood'; readonly size: number; readonly senders: Senders; readonly seconds: number }
  /** Every node floods, or one of each eight pings. A tenth of the messages go to all nodes, and the others to the sender's eight. */
  | { readonly kind: 'mixed flood' | 'mixed ping'; readonly size: number; readonly seconds: number }
  /** One member sends one message at a time and waits for self-delivery. */
  | { readonly kind: 'group ping'; readonly size: number; readonly count: number };

/** One row of the matrix: a workload, its ring, and the number of runs per system. */
export interface Job {
  readonly section: Section;
  readonly ring: Ring;
  readonly work: Work;
  readonly runs: number;
}

/** The jobs that one peer runs on one ring. A load terminates Corosync's daemons, so each load is a separate step. */
export interface Step {
  readonly ring: Ring;
  readonly system: Peer;
  /** Starts at 1. */
  readonly run: number;
  readonly jobs: readonly Job[];
}

export interface PlanOptions {
  readonly sections: ReadonlySet<Section>;
  /** Selects the rows whose `RING: WORK` contains this text. */
  readonly row?: string;
  /** Runs on the ring of three nodes with udpu. */
  readonly mainRuns: number;
  readonly otherRuns: number;
  /** Flood duration on the ring of three nodes with udpu; two thirds of it elsewhere. */
  readonly seconds: number;
  readonly idleSeconds: number;
}

/** The default plan takes about an hour and a half. The quick one checks in a few minutes that everything works. */
export const DEFAULTS: Omit<PlanOptions, 'sections'> = { mainRuns: 5, otherRuns: 2, seconds: 1.2, idleSeconds: 10 };
export const QUICK: typeof DEFAULTS = { mainRuns: 1, otherRuns: 1, seconds: 0.6, idleSeconds: 3 };

type Runs = Pick<PlanOptions, 'mainRuns' | 'otherRuns'>;

/** Fewer main runs lower the default of the other runs, but not a number that is given. */
export function runsOf(
  defaults: Runs,
  mainRuns = defaults.mainRuns,
  otherRuns = Math.min(mainRuns, defaults.otherRuns),
): Runs {
  return { mainRuns, otherRuns };
}

const ring = (name: string, nodes: number, transport: Transport): Ring => ({ name, nodes, transport });

export const MAIN_RING = ring('3 nodes, udpu', 3, 'udpu');
export const LARGE_RING = ring('32 nodes, udp', 32, 'udp');
export const DIVIDED_RING = ring('32 nodes, knet, encrypted, a tenth of the messages wide', 32, 'sealed knet');
export const ENCRYPTED_RING = ring('3 nodes, knet, encrypted', 3, 'sealed knet');
const PINNED_RING: Ring = { ...ring('2 nodes, one CPU each, knet, encrypted', 2, 'sealed knet'), isPinned: true };
const OTHER_RINGS: readonly (readonly [Section, Ring])[] = [
  ['nodes', ring('2 nodes, udpu', 2, 'udpu')],
  ['nodes', ring('8 nodes, udpu', 8, 'udpu')],
  ['multicast', ring('3 nodes, udp', 3, 'udp')],
  ['knet', ring('3 nodes, knet', 3, 'knet')],
  ['sealed', ENCRYPTED_RING],
];
export const MEMBER_RINGS = [
  ring('3 members, udpu', 3, 'udpu'),
  ring('3 members, knet', 3, 'knet'),
  ring('3 members, knet, encrypted', 3, 'sealed knet'),
] as const;
export const SERVICE_RINGS = [
  ring("The SA Forum's services, udpu", 3, 'udpu'),
  ring("The SA Forum's services, knet, encrypted", 3, 'sealed knet'),
] as const;
/** openais's EVT needs its CLM. */
export const LIBRARY_SERVICES = ['clm', 'ckpt', 'evt'];
/** On openais 1.1.4, the program fails with queue messages, and with eight callers of LCK. */
const LIBRARY_CALLS: readonly CCall[] = [
  'checkpoint write',
  'checkpoint read',
  'section, created and deleted',
  'event',
];
export const LIBRARIES_RING: Ring = {
  ...ring("The SA Forum's C libraries, 3 nodes, udpu, 100 B", 3, 'udpu'),
  services: LIBRARY_SERVICES.map((name) => `chorale/${name}`),
  rival: 'openais',
};
export const COORDINATION_RING = ring('Coordination, 3 nodes, values of 100 B', 3, 'udpu');
export const LARGE_STATE_RING = ring('A deployed service with a million keys, 3 nodes, values of 100 B', 3, 'udpu');
export const RATES_RING: Ring = { ...ring('Rates, 3 nodes, udpu, 100 B', 3, 'udpu'), services: ['chorale/ckpt'] };
export const CURVE_RING = ring('Latency at offered loads, 3 nodes, knet, encrypted, 200 B', 3, 'sealed knet');
export const CURVE = {
  size: 200,
  /** At higher rates a daemon is warm within a second or two. */
  freshRates: [30, 100, 300, 1000, 3000],
  warmRates: [30, 100, 300, 1000, 3000, 10_000, 30_000, 100_000],
  /** The token orders the first of these loads and the sequencer the second, so they run different code. */
  warmUps: [
    { rate: 3000, seconds: 4 },
    { rate: 1000, seconds: 8 },
  ],
  /** A new ring first probes its paths. */
  settleSeconds: 2,
};
const FLOOD_SIZES = [64, 1000, 8192, 65_536, 500_000];
const PING_SIZES = [64, 1000, 8192];
const LOAD_SIZES = [64, 1000];
export const MEMBER_FLOOD_SIZES = [64, 1000, 8192, 65_536];
const MEMBER_PINGS = 1000;
const PINGS = 2000;
const FIRST_PINGS = 3000;
const LOADED_PING_SECONDS = 3;
/** Scales the flood duration down, because four peers alternate on three rings. */
export const MEMBERS_SHORTER = 0.5;
/** Scales the flood duration up for a load, which starts on cold processes. */
const LOAD_LONGER = 5 / 3;
/** On the large ring the first rotation takes seconds. */
const LARGE_LOAD_LONGER = 20 / 3;

/** Scales the flood duration up for the warm-up of a call, in which V8 compiles the code of three daemons and their client. */
const CALL_WARM_UP_LONGER = 20 / 3;
/** Scales the flood duration up for calls at a low rate. */
const PACED_LONGER = 10 / 3;
/** On two CPUs, V8 needs this long to compile the code of 32 nodes. */
const LARGE_WARM_UP_SECONDS = 10;
/** Complete daemons have more code on a message's path. */
const PLUGIN_WARM_UP_SECONDS = 30;

/** The jobs of these sections, in the order of the table. */
export function planOf(options: PlanOptions): Job[] {
  const { sections, mainRuns, otherRuns, seconds, idleSeconds } = options;
  const shorter = (seconds * 2) / 3;
  const jobs: Job[] = [];
  const add = (section: Section, on: Ring, runs: number, ...works: Work[]): void => {
    if (sections.has(section)) for (const work of works) jobs.push({ section, ring: on, runs, work });
  };
  const floods = (length: number): Work[] => FLOOD_SIZES.map((size) => ({ kind: 'flood', size, seconds: length }));
  const loads = (length: number): Work[] =>
    LOAD_SIZES.map((size) => ({ kind: 'load', size, seconds: length * LOAD_LONGER }));
  add('flood', MAIN_RING, mainRuns, ...floods(seconds));
  add('ping', MAIN_RING, mainRuns, ...PING_SIZES.map((size): Work => ({ kind: 'ping', size, count: PINGS })));
  add('ping', MAIN_RING, mainRuns, { kind: 'loaded ping', size: 64, floodSize: 1000, seconds: LOADED_PING_SECONDS });
  add('ping', MAIN_RING, mainRuns, { kind: 'request and reply', size: 64, count: PINGS });
  add('engine', MAIN_RING, mainRuns, ...loads(seconds));
  const idle: Work = { kind: 'idle', seconds: idleSeconds };
  add('idle', MAIN_RING, otherRuns, idle);
  for (const [section, other] of OTHER_RINGS) {
    add(section, other, otherRuns, ...floods(shorter));
    add(section, other, otherRuns, { kind: 'ping', size: 64, count: PINGS });
    add(section, other, otherRuns, ...loads(shorter));
    // The cost of an idle node depends on the transport, not on the number of nodes.
    if (section === 'knet' || section === 'sealed') add(section, other, otherRuns, idle);
  }
  add('sealed', ENCRYPTED_RING, mainRuns, { kind: 'request and reply', size: 64, count: PINGS });
  add('pinned', PINNED_RING, mainRuns, ...floods(shorter), { kind: 'ping', size: 64, count: PINGS });
  for (const on of [MAIN_RING, ENCRYPTED_RING]) {
    add('start', on, mainRuns, { kind: 'first pings', size: 64, count: FIRST_PINGS }, { kind: 'start' });
  }
  const large = {
    kind: 'load',
    size: 64,
    seconds: seconds * LARGE_LOAD_LONGER,
    warmUp: LARGE_WARM_UP_SECONDS,
  } as const;
  add('large-ring', LARGE_RING, otherRuns, large, { ...large, warmUp: PLUGIN_WARM_UP_SECONDS, isPlugin: true });
  for (const kind of ['mixed flood', 'mixed ping'] as const) {
    add('rings', DIVIDED_RING, otherRuns, { kind, size: 1000, seconds: seconds * LARGE_LOAD_LONGER });
  }
  const groupFloods = (['one', 'all'] as const).flatMap((senders) =>
    MEMBER_FLOOD_SIZES.map((size): Work => ({
      kind: 'group flood',
      size,
      senders,
      seconds: seconds * MEMBERS_SHORTER,
    })),
  );
  const groupPings = PING_SIZES.map((size): Work => ({ kind: 'group ping', size, count: MEMBER_PINGS }));
  for (const on of MEMBER_RINGS) add('members', on, otherRuns, ...groupFloods, ...groupPings);
  const warmUp = Math.ceil(seconds * CALL_WARM_UP_LONGER);
  const calls = CALLS.map((call): Work => ({ kind: 'call', call, seconds: Math.ceil(shorter), warmUp }));
  add('services', SERVICE_RINGS[0], mainRuns, ...calls);
  add('services', SERVICE_RINGS[1], otherRuns, ...calls);
  for (const call of LIBRARY_CALLS) {
    // Eight programs come first, because they warm up the daemons sooner than one.
    for (const callers of [8, 1]) {
      const load = { bytes: 100, callers, warmUpSeconds: callers === 1 ? seconds / 4 : seconds, seconds: shorter };
      add('openais', LIBRARIES_RING, mainRuns, { kind: 'C call', call, ...load });
    }
  }
  add('coordination', COORDINATION_RING, mainRuns, { kind: 'coordination', seconds: seconds * LOAD_LONGER });
  add('large-state', LARGE_STATE_RING, otherRuns, { kind: 'large state', seconds: seconds * LOAD_LONGER });
  for (const layout of LAYOUTS) {
    const paced = { seconds: seconds * PACED_LONGER };
    const requests = (replies: number, rate: number): Work => ({ kind: 'paced requests', replies, rate, ...paced });
    const map = { kind: 'paced map', rate: 10, ...paced } as const;
    if (layout.rival === 'etcd') add('distance', layout, mainRuns, map, { ...map, cpgRate: 10 });
    else add('distance', layout, mainRuns, layout.delaysMs ? requests(layout.nodes - 1, 20) : requests(1, 50));
  }
  add('rates', RATES_RING, otherRuns, ...pacesOf(shorter).map((pace): Work => ({ kind: 'pace', ...pace })));
  for (const isFresh of [true, false]) {
    for (const rate of isFresh ? CURVE.freshRates : CURVE.warmRates)
      add('curve', CURVE_RING, mainRuns, { kind: 'offered', rate, isFresh, seconds: seconds * PACED_LONGER });
  }
  return jobs.filter((job) => `${job.ring.name}: ${nameOf(job.work)}`.includes(options.row ?? ''));
}

/** The peer that does the same work as the other build, if that takes part on this ring. */
export function counterpartOn(on: Ring): 'chorale' | 'chorale/cpg' | undefined {
  // The program for the SA Forum calls has no warm-up in 0.4.0, and a step on the divided ring takes minutes.
  if (isServicesRing(on) || on === DIVIDED_RING) return undefined;
  // The C programs use this build's libraries.
  if (on === LIBRARIES_RING) return undefined;
  // No earlier release holds a million keys.
  if (on === LARGE_STATE_RING) return undefined;
  return isMembersRing(on) ? 'chorale/cpg' : 'chorale';
}

/** The peers that alternate on a ring. */
export function peersOf(on: Ring): readonly Peer[] {
  if (on.rival !== undefined) return ['chorale', on.rival];
  if (on === COORDINATION_RING) return COORDINATION_PEERS;
  if (on === LARGE_STATE_RING || on === RATES_RING) return ['chorale'];
  if (on === DIVIDED_RING) return RINGS_PEERS;
  if (isServicesRing(on)) return on === SERVICE_RINGS[0] ? SERVICE_PEERS : ['chorale'];
  if (!isMembersRing(on)) return SYSTEMS;
  return MEMBER_PEERS.filter((peer) => ringFor(peer, on) === on);
}

/** JGroups has its own network protocol, so it is measured once for all unencrypted rings. */
export function ringFor(peer: Peer, on: Ring): Ring {
  return peer === 'jgroups' && on === MEMBER_RINGS[1] ? MEMBER_RINGS[0] : on;
}

export const isMembersRing = (on: Ring): boolean => (MEMBER_RINGS as readonly Ring[]).includes(on);
export const isServicesRing = (on: Ring): boolean => (SERVICE_RINGS as readonly Ring[]).includes(on);

/** Workloads that measure fresh daemons or start their own. */
const COLD: readonly Work['kind'][] = [
  'idle',
  'start',
  'first pings',
  'load',
  'call',
  'C call',
  'coordination',
  'large state',
];
const needsOwnRing = (work: Work): boolean => work.kind === 'load' || (work.kind === 'offered' && work.isFresh);
export const needsWarmUp = (work: Work): boolean => !COLD.includes(work.kind) && !needsOwnRing(work);

/** The order of workloads on a fresh ring: idle before anything is allocated, floods last. */
const ORDER: readonly Work['kind'][] = [
  'idle',
  'ping',
  'request and reply',
  'flood',
  'loaded ping',
  'group flood',
  'group ping',
  'mixed flood',
  'mixed ping',
  'call',
  'C call',
  'coordination',
  'large state',
  'paced map',
  'paced requests',
  'pace',
  'offered',
];

/**
 * The steps of all jobs. Each run covers all rings before the next begins, so an interrupted benchmark still has a complete table. The
 * peers alternate within a run, and the last one starts the next run.
 */
export function stepsOf(jobs: readonly Job[], hasOtherBuild = false): Step[] {
  const steps: Step[] = [];
  const rings = [...new Set(jobs.map((job) => job.ring))];
  const runs = Math.max(0, ...jobs.map((job) => job.runs));
  for (let run = 1; run <= runs; run++) {
    for (const on of rings) {
      const peers = peersOf(on).flatMap((peer): Peer[] =>
        hasOtherBuild && peer === counterpartOn(on) ? ['other build', peer] : [peer],
      );
      if (run % 2 === 0) peers.reverse();
      const due = jobs.filter((job) => job.ring === on && job.runs >= run);
      const clients = ORDER.flatMap((kind) => due.filter(({ work }) => work.kind === kind && !needsOwnRing(work)));
      const single = due.filter(({ work }) => needsOwnRing(work)).map((job) => [job]);
      const fresh = due.filter(({ section }) => section === 'start');
      for (const together of [clients, fresh, ...single]) {
        if (together.length === 0) continue;
        for (const system of peers) steps.push({ ring: on, system, run, jobs: together });
      }
    }
  }
  return steps;
}

/** A step's estimated duration in seconds, including ring formation and client start-up. */
export function secondsOf(step: Step): number {
  const forming = 0.8 + 0.2 * step.ring.nodes;
  // When a load ends, every node still has a backlog to deliver.
  const draining = step.jobs.some(({ work }) => work.kind === 'load') ? 0.008 * step.ring.nodes ** 2 : 0;
  const warms = step.jobs.some(({ work }) => needsWarmUp(work));
  const warming = !warms ? 0 : isMembersRing(step.ring) ? groupWarmUpSeconds(step.system) : WARM_UP.seconds;
  return step.jobs.reduce((sum, { work }) => sum + secondsOfWork(work), forming + draining + warming);
}

/** The warm-up on each ring's first node, which precedes all measurements but idle, and its approximate duration. */
export const WARM_UP = { floodSeconds: 0.5, pings: 3000, seconds: 1 };

/** Duration of a group's warm-up flood. Programs and daemons with a JIT compiler keep speeding up for ten seconds. */
export const groupWarmUpSeconds = (peer: Peer): number => (peer === 'corosync' ? 1 : 10);

function secondsOfWork(work: Work): number {
  switch (work.kind) {
    case 'start':
      return 2;
    case 'call':
      return 2 + work.warmUp + 4 * work.seconds;
    case 'C call':
      return work.warmUpSeconds + work.seconds;
    case 'coordination':
      return 2 + 9 * work.seconds;
    case 'large state':
      return 25 + 14 * work.seconds;
    case 'paced map':
      return 2 + 4 * work.seconds;
    case 'paced requests':
      return 2 + 2 * work.seconds;
    case 'offered':
      return work.seconds + (work.isFresh ? CURVE.settleSeconds : 1);
    case 'pace':
      return 2.3 * work.seconds;
    case 'first pings':
    case 'ping':
    case 'request and reply':
    case 'group ping':
      return 0.3 + work.count * 0.0003;
    case 'mixed flood':
      return work.seconds + 60;
    case 'mixed ping':
      return work.seconds + 3;
    case 'idle':
      return work.seconds + 1;
    default:
      return work.seconds + 0.5;
  }
}

/** A workload's name in tables and in the result file. */
export function nameOf(work: Work): string {
  switch (work.kind) {
    case 'idle':
    case 'start':
    case 'coordination':
    case 'large state':
      return work.kind;
    case 'call':
      return work.call;
    case 'C call':
      return `${work.call}, ${work.callers === 1 ? 'one program' : `${work.callers} programs`}`;
    case 'paced map':
      return `${work.rate} calls/s on each node${work.cpgRate ? `, beside ${work.cpgRate} CPG messages/s` : ''}`;
    case 'paced requests':
      return `${work.rate} requests/s with ${work.replies === 1 ? 'one reply' : `${work.replies} replies`}`;
    case 'pace':
      return paceText(work);
    case 'loaded ping':
      return `ping ${sizeText(work.size)} beside a flood of ${sizeText(work.floodSize)}`;
    case 'load':
      return `load ${sizeText(work.size)}${work.isPlugin ? ' from a plugin' : ''}`;
    case 'offered':
      return `${work.isFresh ? 'fresh' : 'warm'}, ${work.rate}/s`;
    case 'group flood':
      return `flood ${sizeText(work.size)} from ${work.senders}`;
    case 'group ping':
      return `ping ${sizeText(work.size)}`;
    default:
      return `${work.kind} ${sizeText(work.size)}`;
  }
}

/** 64 B, 8 KiB, 500 KB. */
export function sizeText(bytes: number): string {
  if (bytes >= 1024 && bytes % 1024 === 0) return `${bytes / 1024} KiB`;
  if (bytes >= 10_000 && bytes % 1000 === 0) return `${bytes / 1000} KB`;
  return `${bytes} B`;
}
