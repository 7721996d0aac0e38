import { CALLS } from '../ais/least-costs.js';
import type { Call } from '../ais/least-costs.js';
import type { Senders } from '../cpg/member-group.js';
import type { Transport } from '../ring/cluster-config.js';
import type { System } from '../ring/daemon-process.js';

/**
 * What can be asked for by name. The first four are of three nodes on udpu, the others do the same on other rings; `members` is about programs
 * that talk to each other, `start` about fresh daemons, `services` about those of the SA Forum.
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
  'large-ring',
  'members',
  'start',
  'services',
] as const;
export type Section = (typeof SECTIONS)[number];

export const SYSTEMS: readonly System[] = ['chorale', 'corosync'];

/** Who does a work: daemons, and where programs are at work those of libcpg; or Chorale's daemons with programs of `chorale/cpg`; or JGroups. */
export type Peer = System | 'chorale/cpg' | 'jgroups';
export const MEMBER_PEERS: readonly Peer[] = ['chorale/cpg', 'jgroups', 'chorale', 'corosync'];

/** What the daemons of a step form. */
export interface Ring {
  readonly name: string;
  readonly nodes: number;
  readonly transport: Transport;
}

/** What is measured on a ring. Sizes are bytes. */
export type Work =
  /** Nothing is asked of the daemons. */
  | { readonly kind: 'idle'; readonly seconds: number }
  /** One daemon is started, while the others have a ring. */
  | { readonly kind: 'start' }
  /** Pings that are the first messages of all daemons. */
  | { readonly kind: 'first pings'; readonly size: number; readonly count: number }
  /** A program makes a call of a service of the SA Forum, many at a time. */
  | { readonly kind: 'call'; readonly call: Call; readonly seconds: number }
  /** A libcpg program sends as fast as its daemon takes it. */
  | { readonly kind: 'flood'; readonly size: number; readonly seconds: number }
  /** A libcpg program sends one message at a time, and waits for its own delivery. */
  | { readonly kind: 'ping'; readonly size: number; readonly count: number }
  /** The same while another node's program floods. */
  | { readonly kind: 'loaded ping'; readonly size: number; readonly floodSize: number; readonly seconds: number }
  /** Every daemon multicasts as fast as it may: pload. */
  | { readonly kind: 'load'; readonly size: number; readonly seconds: number }
  /** Each node has a member of a group. One of them, or all, send as fast as they may; what counts is what all have read. */
  | { readonly kind: 'group flood'; readonly size: number; readonly senders: Senders; readonly seconds: number }
  /** One member sends one message at a time, and waits for its own delivery. */
  | { readonly kind: 'group ping'; readonly size: number; readonly count: number };

/** One row of the matrix: what is measured where, and how often by each system. */
export interface Job {
  readonly section: Section;
  readonly ring: Ring;
  readonly work: Work;
  readonly runs: number;
}

/** What one peer does in one go. Loads end Corosync's daemons, so that each is a step of its own. */
export interface Step {
  readonly ring: Ring;
  readonly system: Peer;
  /** From 1. */
  readonly run: number;
  readonly jobs: readonly Job[];
}

export interface PlanOptions {
  readonly sections: ReadonlySet<Section>;
  /** Of the ring of three nodes on udpu. */
  readonly mainRuns: number;
  readonly otherRuns: number;
  /** How long a flood lasts on the ring of three nodes on udpu; two thirds of it elsewhere. */
  readonly seconds: number;
  readonly idleSeconds: number;
}

/** What is measured unless somebody asks for something else: about twenty minutes, and in some minutes that everything works. */
export const USUAL: Omit<PlanOptions, 'sections'> = { mainRuns: 3, otherRuns: 2, seconds: 1.2, idleSeconds: 10 };
export const QUICK: typeof USUAL = { mainRuns: 1, otherRuns: 1, seconds: 0.6, idleSeconds: 3 };

const ring = (name: string, nodes: number, transport: Transport): Ring => ({ name, nodes, transport });

export const MAIN_RING = ring('3 nodes, udpu', 3, 'udpu');
export const LARGE_RING = ring('32 nodes, udp', 32, 'udp');
export const SEALED_RING = ring('3 nodes, knet, encrypted', 3, 'sealed knet');
const OTHER_RINGS: readonly (readonly [Section, Ring])[] = [
  ['nodes', ring('2 nodes, udpu', 2, 'udpu')],
  ['nodes', ring('8 nodes, udpu', 8, 'udpu')],
  ['multicast', ring('3 nodes, udp', 3, 'udp')],
  ['knet', ring('3 nodes, knet', 3, 'knet')],
  ['sealed', SEALED_RING],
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
const FLOOD_SIZES = [64, 1000, 8192, 65_536, 500_000];
const PING_SIZES = [64, 1000, 8192];
const LOAD_SIZES = [64, 1000];
const MEMBER_FLOOD_SIZES = [64, 1000, 8192, 65_536];
const MEMBER_PINGS = 1000;
const PINGS = 2000;
const FIRST_PINGS = 3000;
const LOADED_PING_SECONDS = 3;
/** Four peers take turns, on three rings: what they do is shorter than a flood by this. */
export const MEMBERS_SHORTER = 0.5;
/** A load begins on processes that are cold: it lasts longer than a flood by this. */
const LOAD_LONGER = 5 / 3;
/** On the large ring the first rotation takes seconds. */
const LARGE_LOAD_LONGER = 20 / 3;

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
  add('engine', MAIN_RING, mainRuns, ...loads(seconds));
  const idle: Work = { kind: 'idle', seconds: idleSeconds };
  add('idle', MAIN_RING, otherRuns, idle);
  for (const [section, other] of OTHER_RINGS) {
    add(section, other, otherRuns, ...floods(shorter));
    add(section, other, otherRuns, { kind: 'ping', size: 64, count: PINGS });
    add(section, other, otherRuns, ...loads(shorter));
    // What an idle node costs differs by transport, not by the number of nodes.
    if (section === 'knet' || section === 'sealed') add(section, other, otherRuns, idle);
  }
  for (const on of [MAIN_RING, SEALED_RING]) {
    add('start', on, mainRuns, { kind: 'first pings', size: 64, count: FIRST_PINGS }, { kind: 'start' });
  }
  add('large-ring', LARGE_RING, otherRuns, { kind: 'load', size: 64, seconds: seconds * LARGE_LOAD_LONGER });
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
  const calls = CALLS.map((call): Work => ({ kind: 'call', call, seconds: Math.ceil(shorter) }));
  for (const on of SERVICE_RINGS) add('services', on, otherRuns, ...calls);
  return jobs;
}

/** Who takes turns on a ring. */
export function peersOf(on: Ring): readonly Peer[] {
  if (isServicesRing(on)) return ['chorale'];
  if (!isMembersRing(on)) return SYSTEMS;
  return MEMBER_PEERS.filter((peer) => ringFor(peer, on) === on);
}

/** JGroups has a network protocol of its own: what it does in clear text is measured once, for all rings in clear text. */
export function ringFor(peer: Peer, on: Ring): Ring {
  return peer === 'jgroups' && on === MEMBER_RINGS[1] ? MEMBER_RINGS[0] : on;
}

export const isMembersRing = (on: Ring): boolean => (MEMBER_RINGS as readonly Ring[]).includes(on);
export const isServicesRing = (on: Ring): boolean => (SERVICE_RINGS as readonly Ring[]).includes(on);

/** Works that are about fresh daemons, or have daemons of their own. */
const COLD: readonly Work['kind'][] = ['idle', 'start', 'first pings', 'load', 'call'];
export const needsWarmUp = ({ kind }: Work): boolean => !COLD.includes(kind);

/** What happens on a fresh ring is done in this order: idle before anything has been allocated, floods last. */
const ORDER: readonly Work['kind'][] = ['idle', 'ping', 'flood', 'loaded ping', 'group flood', 'group ping', 'call'];

/**
 * The steps of all jobs. Each run goes through all rings before the next one begins, so that what is measured until an
 * abortion is a whole table; the peers take turns within a run, and the last one begins in the next.
 */
export function stepsOf(jobs: readonly Job[]): Step[] {
  const steps: Step[] = [];
  const rings = [...new Set(jobs.map((job) => job.ring))];
  const runs = Math.max(0, ...jobs.map((job) => job.runs));
  for (let run = 1; run <= runs; run++) {
    for (const on of rings) {
      const peers = run % 2 === 1 ? peersOf(on) : [...peersOf(on)].reverse();
      const due = jobs.filter((job) => job.ring === on && job.runs >= run);
      const clients = ORDER.flatMap((kind) => due.filter(({ work }) => work.kind === kind));
      const loads = due.filter(({ work }) => work.kind === 'load').map((job) => [job]);
      const fresh = due.filter(({ section }) => section === 'start');
      for (const together of [clients, fresh, ...loads]) {
        if (together.length === 0) continue;
        for (const system of peers) steps.push({ ring: on, system, run, jobs: together });
      }
    }
  }
  return steps;
}

/** About how long a step takes, in seconds: its works, and what forming a ring and starting programs needs. */
export function secondsOf(step: Step): number {
  const forming = 0.8 + 0.2 * step.ring.nodes;
  // At its end a load is accepted by every node for some time ahead, and that has to be delivered.
  const draining = step.jobs.some(({ work }) => work.kind === 'load') ? 0.008 * step.ring.nodes ** 2 : 0;
  const warms = step.jobs.some(({ work }) => needsWarmUp(work));
  const warming = !warms ? 0 : isMembersRing(step.ring) ? groupWarmUpSeconds(step.system) : WARM_UP.seconds;
  return step.jobs.reduce((sum, { work }) => sum + secondsOfWork(work), forming + draining + warming);
}

/** What a program on each ring's first node does before anything but idleness is measured; about how long that takes. */
export const WARM_UP = { floodSeconds: 0.5, pings: 3000, seconds: 1 };

/** How long a group floods before anything is measured. A JVM gets quicker for ten seconds. */
export const groupWarmUpSeconds = (peer: Peer): number => (peer === 'jgroups' ? 10 : 1);

function secondsOfWork(work: Work): number {
  switch (work.kind) {
    case 'start':
      return 2;
    case 'call':
      return 3 + 2 * work.seconds;
    case 'first pings':
    case 'ping':
    case 'group ping':
      return 0.3 + work.count * 0.0003;
    case 'idle':
      return work.seconds + 1;
    default:
      return work.seconds + 0.5;
  }
}

/** How a work is called in tables, and in the file of results. */
export function nameOf(work: Work): string {
  switch (work.kind) {
    case 'idle':
    case 'start':
      return work.kind;
    case 'call':
      return work.call;
    case 'loaded ping':
      return `ping ${sizeText(work.size)} beside a flood of ${sizeText(work.floodSize)}`;
    case 'load':
      return `load ${sizeText(work.size)}`;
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
