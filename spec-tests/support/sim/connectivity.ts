import { partition } from './faulty-conditions.js';
import type { Random } from '../../../core/sdk/testing/random.js';
import type { History } from './checker/history.js';
import { Names, type Report } from './checker/violation.js';
import type { Episode, Plan } from './plan.js';

/** Runs with the relay in which any set of directed paths is broken, and their progress properties. */

type Paths = (readonly [from: number, to: number])[];

/**
 * The longest delay of a message when a path breaks, and when a node dies. The new ring's commit token can be lost on its way through
 * the dead relay, and is retransmitted only after `token_retransmit`.
 */
export const PAUSE_MS = { paths: 500, relays: 1200 } as const;
/** While a majority is fully connected, a quorum delivers messages at least once in this many times `token` + `consensus`. */
const PROGRESS_TIMEOUTS = 2;

const positions = (nodes: number): number[] => [...Array(nodes).keys()];
const pairsOf = (nodes: readonly number[]): Paths =>
  nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => [from, to] as const));
const works = (broken: Readonly<Paths>, from: number, to: number): boolean =>
  !broken.some(([a, b]) => a === from && b === to);
const reaches = (broken: Paths, nodes: readonly number[], from: number, to: number): boolean =>
  nodes.some((via) => works(broken, from, via) && works(broken, via, to));

/** Whether each of the nodes reaches each other directly or through one of them. */
function isRelayable(broken: Paths, nodes: readonly number[]): boolean {
  return pairsOf(nodes).every(([from, to]) => reaches(broken, nodes, from, to));
}

/** Whether two nodes that the relay does not connect are both connected to a third. */
function hasPartialReach(broken: Paths, nodes: readonly number[]): boolean {
  const connects = (a: number, b: number): boolean => reaches(broken, nodes, a, b) && reaches(broken, nodes, b, a);
  return pairsOf(nodes).some(([a, b]) => !connects(a, b) && nodes.some((c) => connects(a, c) && connects(b, c)));
}

/** Breaks a few or as many paths as `isAllowed` permits, in one or in both directions. */
function drawBroken(random: Random, nodes: number, isAllowed: (broken: Paths) => boolean): Paths {
  const [share, bothWays] = [random.pick([0.15, 0.3, 0.5, 1]), random.pick([0, 0.5, 1])];
  let broken: Paths = [];
  for (const [from, to] of random.shuffled(pairsOf(positions(nodes)))) {
    const more: Paths = [...broken, [from, to], ...(random.chance(bothWays) ? [[to, from] as const] : [])];
    if (random.chance(share) && isAllowed(more)) broken = more;
  }
  return broken;
}

/** One set of broken paths after the other, each of which the relay can hide. */
export function drawPaths(random: Random, nodes: number, from: number, quietAt: number): Episode[] {
  const episodes: Episode[] = [];
  for (let at = from; at < quietAt;) {
    const links = drawBroken(random, nodes, (broken) => isRelayable(broken, positions(nodes)));
    const until = Math.min(quietAt, at + random.logUniform(1000, 15_000));
    episodes.push({ at, until, fault: { kind: 'cut', links } });
    at = until + random.pick([0, 0, 1000, 7000]);
  }
  return episodes;
}

/** While paths are broken a node dies and restarts. It reaches all, so it is a likely relay, but the others can do without it. */
export function drawRelayDeaths(random: Random, nodes: number, from: number, quietAt: number): Episode[] {
  const episodes: Episode[] = [];
  for (let at = from; at < quietAt - 12_000; at += 14_000) {
    const node = random.below(nodes);
    const others = positions(nodes).filter((other) => other !== node);
    const links = drawBroken(random, nodes, (broken) => !broken.flat().includes(node) && isRelayable(broken, others));
    const diesAt = at + random.uniform(1000, 5000);
    episodes.push({ at, until: at + 12_000, fault: { kind: 'cut', links } });
    if (random.chance(0.5))
      episodes.push({ at: diesAt - 0.001, until: diesAt + 2000, fault: partition([node], nodes) });
    episodes.push({ at: diesAt, until: diesAt + 3000, fault: { kind: 'crash', node, loseStore: false } });
  }
  return episodes;
}

/** Any connectivity for a short time, with crashes, and then for a long time any in which a majority is fully connected. */
export function drawConnectivity(random: Random, nodes: number, from: number, quietAt: number): Episode[] {
  const episodes: Episode[] = [];
  let at = from;
  for (let changes = random.below(4); changes > 0; changes--) {
    const until = at + random.logUniform(100, 8000);
    episodes.push({ at, until, fault: { kind: 'cut', links: drawBroken(random, nodes, () => true) } });
    const crash = { kind: 'crash', node: random.below(nodes), loseStore: false } as const;
    if (random.chance(0.3)) episodes.push({ at: random.uniform(at, until), until, fault: crash });
    at = until;
  }
  const majority = random.shuffled(positions(nodes)).slice(0, (nodes >> 1) + 1);
  // The hardest cases are those in which the relay connects a node to a part of the others only.
  const drawn = Array.from({ length: 30 }, () => drawBroken(random, nodes, (broken) => isConnected(broken, majority)));
  const links = drawn.find((broken) => hasPartialReach(broken, positions(nodes))) ?? drawn[0]!;
  return [...episodes, { at, until: quietAt, fault: { kind: 'cut', links } }];
}

const isConnected = (broken: Readonly<Paths>, nodes: readonly number[]): boolean =>
  pairsOf(nodes).every(([from, to]) => works(broken, from, to));

/** A node that has run from the start gets each of its own messages back in time, and loses no member that runs. */
export function nobodyWaits(history: History, from: number, pauseMs: number, report: Report): void {
  const names = new Names(history);
  const queuedAt = new Map<number, number>();
  const crashed = new Set<number>();
  for (const event of history.events) {
    if (event.kind === 'crash') crashed.add(names.nodeId(event.process));
    if (event.at < from || event.process < 0 || history.processes[event.process]!.life > 0) continue;
    const who = names.process(event.process);
    if (event.kind === 'queue') queuedAt.set(event.message, event.at);
    else if (event.kind === 'transitional' && event.left.some((node) => !crashed.has(node))) {
      return void report(event.at, `${who} lost the members ${event.left.join(' ')}`);
    } else if (event.kind === 'deliver' && event.at - (queuedAt.get(event.message) ?? Infinity) > pauseMs) {
      return void report(
        event.at,
        `${who} waited ${(event.at - queuedAt.get(event.message)!).toFixed(0)} ms for a message`,
      );
    }
  }
}

/** During the last episode of `drawConnectivity`, messages keep being delivered on a ring with a majority. */
export function majorityProgresses({ events }: History, { episodes, nodes, parameters }: Plan, report: Report): void {
  const last = episodes.at(-1);
  if (last === undefined) return;
  const boundMs = PROGRESS_TIMEOUTS * (parameters.tokenMs + parameters.consensusMs);
  const hasMajority = new Map<number, boolean>();
  const times = [last.at];
  for (const event of events) {
    if (event.kind === 'regular' || event.kind === 'transitional')
      hasMajority.set(event.process, 2 * event.members.length > nodes.length);
    if (event.kind === 'deliver' && hasMajority.get(event.process) && event.at > last.at && event.at < last.until)
      times.push(event.at);
  }
  times.push(last.until);
  const late = times.findIndex((at, i) => i > 0 && at - times[i - 1]! > boundMs);
  if (late > 0)
    report(times[late - 1]!, `no majority delivered a message for ${(times[late]! - times[late - 1]!).toFixed(0)} ms`);
}
