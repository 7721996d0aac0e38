import { FAILOVER_KINDS, RELAY_KINDS } from './failover.js';
import { PacketType } from './faulty-conditions.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { MAX_LINKS } from '../../../core/totem/knet/packet.js';
import { FrameType } from '../../../core/totem/wire/header.js';
import type { Episode, Plan } from './plan.js';
import { PROBE_HEADER_BYTES } from './probe-message.js';
import { DISK_TROUBLES } from '../../../core/sdk/testing/sim-disk.js';

const MAX_U32 = 0xffffffff;
/** The ring's maximum message size, less the services' headers. */
const MAX_MESSAGE_BYTES = 1024 * 1024;
/** The minimum interval of a repeated event; with 0, virtual time would never advance. */
const MIN_INTERVAL_MS = 0.1;
const FRAME_TYPES = Object.keys({ ...FrameType, ...PacketType }).length;

/** A plan file is invalid. The message gives the location and the expected value. */
export class PlanFileError extends Error {
  override readonly name = 'PlanFileError';
}

/** A plan as JSON with one node, episode or kind of traffic per line, so that it can be edited by hand. */
export function writePlan(plan: Plan): string {
  const fields = Object.entries(plan).map(([name, value]) => {
    if (!Array.isArray(value) || value.length === 0) return `  ${JSON.stringify(name)}: ${JSON.stringify(value)}`;
    const lines = value.map((entry) => `    ${JSON.stringify(entry)}`);
    return `  ${JSON.stringify(name)}: [\n${lines.join(',\n')}\n  ]`;
  });
  return `{\n${fields.join(',\n')}\n}\n`;
}

/** Parses the output of `writePlan`, or a hand-written plan. Throws a PlanFileError for the first error. */
export function readPlan(text: string): Plan {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new PlanFileError(`the plan is not valid JSON: ${(error as Error).message}`);
  }
  const plan = new Place(value, 'the plan');
  plan.whole('seed', 0, Number.MAX_SAFE_INTEGER);
  plan.whole('netmtu', 256, 9000);
  for (const name of ['firstSeq', 'firstTokenSeq']) plan.whole(name, 0, MAX_U32);
  plan.whole('slots', 1);
  const rings = plan.number('quietAt') + plan.number('boundMs');
  plan.number('endAt', rings);
  plan.boolean('byzantine');
  const nodes = plan.list('nodes');
  if (nodes.length === 0) throw new PlanFileError('nodes: a run needs at least one node');
  checkNodes(nodes);
  if (plan.has('apart')) checkGroups(plan, nodes.length);
  if (plan.has('unheard')) for (const i of [0, 1]) plan.place('unheard').position(`${i}`, nodes.length);
  if (plan.has('links')) checkLinks(plan.place('links'));
  if (plan.has('failover')) plan.oneOf('failover', [...FAILOVER_KINDS, ...RELAY_KINDS]);
  // Plans of released versions may have this field, which has no effect any more.
  if (plan.has('answers')) plan.number('answers', 0, 1);
  checkNetwork(plan.place('network'));
  checkParameters(plan.place('parameters'));
  for (const traffic of plan.list('traffic')) checkTraffic(traffic, nodes.length);
  for (const traffic of plan.list('services')) {
    traffic.text('service');
    for (const name of ['at', 'until']) traffic.number(name);
    traffic.number('everyMs', MIN_INTERVAL_MS);
    traffic.whole('clients', 1);
    checkMessages(traffic, nodes.length);
  }
  const quietAt = plan.number('quietAt');
  const episodes = plan.list('episodes').map((episode) => checkEpisode(episode, nodes.length, quietAt));
  plan.refuseOthers();
  return { ...(value as Plan), episodes };
}

function checkNodes(nodes: readonly Place[]): void {
  const ids = new Map<number, number>();
  for (const [i, node] of nodes.entries()) {
    const nodeId = node.whole('nodeId', 1, MAX_U32);
    const other = ids.get(nodeId);
    if (other !== undefined) throw new PlanFileError(`nodes ${i}: nodeId ${nodeId} is that of nodes ${other} too`);
    ids.set(nodeId, i);
    node.boolean('littleEndian');
    node.number('clockRate', 0.01);
    node.number('startAt');
    if (node.has('storedRingSeq')) node.whole('storedRingSeq');
    if (node.has('tuning')) checkTuning(node.place('tuning'));
    if (node.has('hosts')) checkHosts(node.place('hosts'));
  }
}

function checkTuning(tuning: Place): void {
  for (const name of ['windowLeast', 'windowMost', 'maxMessagesMost']) tuning.whole(name, 1);
  // Of version 0.1.0; without effect.
  if (tuning.has('accelerated')) tuning.whole('accelerated');
}

function checkHosts(hosts: Place): void {
  if (hosts.has('timeoutMs')) hosts.number('timeoutMs');
  if (hosts.has('mute')) hosts.boolean('mute');
}

function checkNetwork(network: Place): void {
  network.oneOf('style', ['udpu', 'udp']);
  for (const name of ['latencyMs', 'jitterMs', 'selfLatencyMs', 'wakeMs']) network.number(name);
  for (const name of ['batchMost', 'queueFrames']) network.whole(name, 1);
  if (!network.has('distancesMs')) return;
  for (const row of network.list('distancesMs')) for (const to of Object.keys(row.value as object)) row.number(to);
}

function checkLinks(links: Place): void {
  links.whole('count', 1, MAX_LINKS);
  links.oneOf('mode', ['passive', 'active', 'rr']);
  links.whole('mtu', 576, 65_535);
  links.whole('lastSeq', 0, 65_535);
}

function checkGroups(plan: Place, nodes: number): void {
  const groups = plan.list('apart');
  for (const group of groups) for (const i of Object.keys(group.value as object)) group.position(i, nodes);
  const all = groups.flatMap(({ value }) => value as number[]);
  if (all.length === nodes && new Set(all).size === nodes) return;
  throw new PlanFileError('apart: every node has to be in one group');
}

/** Parameters for which 0 turns the feature off. */
const MAY_BE_ZERO = ['sendJoinMs', 'heartbeatFailuresAllowed', 'tokenWarningPercent'];

function checkParameters(parameters: Place): void {
  for (const [name, value] of Object.entries(DEFAULT_RING_PARAMETERS)) {
    if (typeof value === 'number') parameters.number(name, MAY_BE_ZERO.includes(name) ? 0 : 1);
    else if (!['tokenOnDemand', 'sequencer'].includes(name) || parameters.has(name)) parameters.boolean(name);
  }
}

/** Validates the sender, the sizes and the share of safe messages. */
function checkMessages(traffic: Place, nodes: number): void {
  traffic.position('node', nodes);
  const min = traffic.whole('leastBytes', PROBE_HEADER_BYTES, MAX_MESSAGE_BYTES);
  traffic.whole('mostBytes', min, MAX_MESSAGE_BYTES);
  traffic.number('safe', 0, 1);
}

function checkTraffic(traffic: Place, nodes: number): void {
  checkMessages(traffic, nodes);
  switch (traffic.oneOf('kind', ['steady', 'burst', 'atChange'])) {
    case 'steady':
      for (const name of ['at', 'until']) traffic.number(name);
      traffic.number('everyMs', MIN_INTERVAL_MS);
      return;
    case 'burst':
      traffic.number('at');
      traffic.whole('count');
      return;
    default:
      traffic.oneOf('moment', ['transitional', 'regular', 'synchronized']);
      traffic.whole('count');
      traffic.boolean('now');
  }
}

const NODE_FAULTS = ['crash', 'leave', 'pause', 'lie', 'jump', 'disk'];
const FAULTS = [
  ...['loss', 'duplicate', 'reorder', 'delay', 'corrupt', 'cut', 'smallQueue', 'slowConsumer', 'linkDown'],
  ...NODE_FAULTS,
];
/** Faults that have a probability per frame. */
const PROBABILISTIC = ['loss', 'duplicate', 'reorder', 'corrupt'];

function checkEpisode(episode: Place, nodes: number, quietAt: number): Episode {
  const at = episode.number('at', 0, quietAt);
  const until = episode.field('until') === null ? Infinity : episode.number('until', at);
  if (episode.has('link')) episode.whole('link', 0, MAX_LINKS - 1);
  const fault = episode.place('fault');
  const kind = fault.oneOf('kind', FAULTS);
  if (NODE_FAULTS.includes(kind)) fault.position('node', nodes);
  else if (['smallQueue', 'slowConsumer', 'linkDown'].includes(kind)) fault.positions('nodes', nodes);
  else if (kind !== 'cut') for (const name of ['from', 'to']) if (fault.has(name)) fault.positions(name, nodes);
  if (PROBABILISTIC.includes(kind)) fault.number('probability', 0, 1);
  switch (kind) {
    case 'loss':
      if (fault.has('types')) fault.positions('types', FRAME_TYPES, 'a type of frames');
      if (fault.has('minBytes')) fault.number('minBytes');
      break;
    case 'reorder':
      fault.number('delayMs');
      break;
    case 'delay': {
      const min = fault.number('leastMs');
      if (fault.has('mostMs')) fault.number('mostMs', min);
      break;
    }
    case 'corrupt':
      fault.oneOf('mode', ['evident', 'any']);
      break;
    case 'cut':
      for (const link of fault.list('links')) for (const end of ['0', '1']) link.position(end, nodes);
      break;
    case 'smallQueue':
      fault.whole('frames');
      break;
    case 'slowConsumer':
      fault.number('everyMs');
      break;
    case 'crash':
      fault.boolean('loseStore');
      break;
    case 'pause':
      fault.boolean('framesFirst');
      if (fault.has('host')) fault.boolean('host');
      break;
    case 'lie':
      fault.position('about', nodes);
      break;
    case 'jump':
      fault.number('byMs');
      break;
    case 'disk':
      fault.oneOf('trouble', DISK_TROUBLES);
  }
  return { ...(episode.value as Episode), until };
}

/** A value in a plan file, with its path. */
class Place {
  /** The fields that were read, by name. Any other field is unknown, and most likely misspelt. */
  private readonly asked = new Map<string, readonly Place[]>();

  constructor(
    readonly value: unknown,
    private readonly path: string,
  ) {
    if (typeof value !== 'object' || value === null) throw new PlanFileError(`${path}: expected an object or a list`);
  }

  has(name: string): boolean {
    if (!this.asked.has(name)) this.asked.set(name, []);
    return Object.hasOwn(this.value as object, name);
  }

  field(name: string): unknown {
    if (!this.has(name)) throw new PlanFileError(`${this.path}: ${name} is missing`);
    return (this.value as Record<string, unknown>)[name];
  }

  place(name: string): Place {
    const known = this.asked.get(name)?.[0];
    if (known !== undefined) return known;
    const place = new Place(this.field(name), `${this.path}, ${name}`);
    this.asked.set(name, [place]);
    return place;
  }

  list(name: string): readonly Place[] {
    const value = this.field(name);
    if (!Array.isArray(value)) throw this.refusal(name, 'a list');
    const places = value.map((entry, i) => new Place(entry, `${this.path}, ${name} ${i}`));
    this.asked.set(name, places);
    return places;
  }

  /** Throws if this value or a nested one has a field that was never read. */
  refuseOthers(): void {
    for (const name of Object.keys(this.value as object)) {
      if (this.asked.has(name)) continue;
      const known = [...this.asked.keys()].join(', ');
      throw new PlanFileError(`${this.path}: ${name} is not a known field; known fields are ${known}`);
    }
    for (const places of this.asked.values()) for (const place of places) place.refuseOthers();
  }

  number(name: string, min = 0, max = Infinity): number {
    const value = this.field(name);
    if (typeof value === 'number' && value >= min && value <= max) return value;
    throw this.refusal(name, `a number ${range(min, max)}`);
  }

  whole(name: string, min = 0, max = Infinity): number {
    const value = this.field(name);
    if (Number.isInteger(value) && (value as number) >= min && (value as number) <= max) return value as number;
    throw this.refusal(name, `a whole number ${range(min, max)}`);
  }

  boolean(name: string): void {
    if (typeof this.field(name) !== 'boolean') throw this.refusal(name, 'true or false');
  }

  text(name: string): void {
    if (typeof this.field(name) !== 'string') throw this.refusal(name, 'a text');
  }

  oneOf(name: string, allowed: readonly string[]): string {
    const value = this.field(name);
    if (typeof value === 'string' && allowed.includes(value)) return value;
    throw this.refusal(name, `one of ${allowed.join(', ')}`);
  }

  position(name: string, nodes: number): void {
    if (!isBelow(this.field(name), nodes)) throw this.refusal(name, `a node's position, 0 to ${nodes - 1}`);
  }

  /** A list of whole numbers below a limit; by default positions of nodes. */
  positions(name: string, limit: number, what = "a node's position"): readonly number[] {
    const value = this.field(name);
    if (!Array.isArray(value)) throw this.refusal(name, 'a list');
    const wrong = (value as unknown[]).find((entry) => !isBelow(entry, limit));
    if (wrong === undefined) return value as number[];
    throw new PlanFileError(
      `${this.path}: each of ${name} has to be ${what}, 0 to ${limit - 1}, not ${JSON.stringify(wrong)}`,
    );
  }

  private refusal(name: string, expected: string): PlanFileError {
    return new PlanFileError(`${this.path}: ${name} has to be ${expected}, not ${JSON.stringify(this.field(name))}`);
  }
}

function isBelow(value: unknown, limit: number): boolean {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) < limit;
}

function range(min: number, max: number): string {
  return max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`;
}
