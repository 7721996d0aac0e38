import { setTimeout as sleep } from 'node:timers/promises';
import type { DemoOptions } from '../../client/command/demo-options.js';
import type { NodeStatus } from '../../client/protocol/node-status.js';
import { ringNameOf, ringOf } from '../../platform/loopback-layout.js';
import { ringsText } from '../../features/rings/cli/rings-text.js';
import { styleFor } from '../../client/command/style.js';
import type { DemoCluster, Verdict } from './demo-cluster.js';
import type { DemoNode } from './demo-node.js';
import type { DemoEvent } from './event-log.js';

/** Time allowed in addition to the sending phases. With the default length, a run always ends within 90 s. */
const OVERHEAD_MS = 60_000;
/** Timeout of a membership change, generous for a busy machine. */
const CHANGE_MS = 30_000;
const POLL_MS = 50;
const LINE_MS = 1000;
/** The node that is killed and restarted, unless the application runs on another, or the last of several rings has a gateway. */
const VICTIM = 3;

/** Prints a line that begins with the time since the start. */
export function print(atMs: number, text: string): void {
  process.stdout.write(`${(atMs / 1000).toFixed(1).padStart(5)}s  ${text}\n`);
}

export function eventLine({ nodes, text }: DemoEvent): string {
  return nodes.length === 0 ? text : `[${nodes.join(' ')}] ${text}`;
}

/**
 * Runs the non-interactive demo: the cluster forms, sends, loses a node and readmits it. A failure resolves to a verdict too. It takes
 * `seconds` plus the time of the membership changes.
 */
export async function runPlain(cluster: DemoCluster, options: DemoOptions, interrupt: AbortSignal): Promise<Verdict> {
  const stop = AbortSignal.any([interrupt, AbortSignal.timeout(options.seconds * 1000 + OVERHEAD_MS)]);
  const { application } = cluster;
  const all = cluster.nodes.map(({ id }) => id);
  const phaseMs = (options.seconds * 1000) / 3;
  const lines = setInterval(() => print(cluster.elapsedMs, summary(cluster)), LINE_MS);
  try {
    const formed = cluster.hasRings ? 'the rings to find each other' : 'three nodes to form one ring';
    await until(cluster, () => cluster.isCluster(all) && hasAllGateways(cluster), formed, stop);
    print(cluster.elapsedMs, `the cluster has formed; each node sends ${options.rate} messages per second`);
    printRings(cluster);
    cluster.rate = options.rate;
    await pause(phaseMs, stop);
    if (application) await until(cluster, () => application.isRedundant, 'the application and its standby', stop);
    const victim = application?.holder ?? (cluster.nodes.at(-1)!.rings?.activeGateway || VICTIM);
    const survivors = all.filter((id) => id !== victim);
    if (cluster.hasRings)
      print(cluster.elapsedMs, `node ${victim} is the active gateway of ring ${ringNameOf(victim)}`);
    cluster.kill(victim);
    const mates = ringOf(victim).filter((id) => id !== victim);
    await until(cluster, () => cluster.isCluster(survivors), `nodes ${mates.join(' and ')} to form a new ring`, stop);
    await pause(phaseMs, stop);
    if (application) await until(cluster, () => survivors.includes(application.holder!), 'the standby to go on', stop);
    printRings(cluster);
    cluster.restart(victim);
    await until(cluster, () => cluster.isCluster(all), `node ${victim} to rejoin`, stop);
    await pause(phaseMs, stop);
    const verdict = await cluster.judge();
    print(cluster.elapsedMs, summary(cluster));
    if (application) print(cluster.elapsedMs, application.summary);
    return application?.fault === undefined ? verdict : { good: false, text: `result: ${application.fault}` };
  } catch (error) {
    return { good: false, text: `result: ${(error as Error).message}` };
  } finally {
    clearInterval(lines);
  }
}

function hasAllGateways({ rings }: DemoCluster): boolean {
  return rings?.rings.every(({ gateways, quorate }) => quorate && gateways.length > 1) ?? true;
}

function printRings({ rings, elapsedMs }: DemoCluster): void {
  if (rings === undefined) return;
  print(elapsedMs, `"chorale rings" on node ${rings.nodeId}:`);
  for (const line of ringsText(rings, styleFor(process.stdout)).split('\n').filter(Boolean))
    print(elapsedMs, `  ${line}`);
}

/** Each ring's nodes with the digest of the wide group that they have delivered. */
function ringsSummary({ nodes, check }: DemoCluster): string {
  const names = [...new Set(nodes.map(({ id }) => ringNameOf(id)))];
  const textOf = (name: string): string => {
    const up = nodes.filter(({ id, life }) => life === 'up' && ringNameOf(id) === name);
    const places = up.flatMap(({ id }) => check.progress(id) ?? []).map((at) => `#${at.commonPosition} ${at.digest}`);
    const ids = up.map(({ id, rings }) => (rings?.role === 'active' ? `${id}*` : id));
    return `${name} [${ids.join(' ')}] ${[...new Set(places)].join(' and ')}`.trimEnd();
  };
  return names.map(textOf).join(' | ');
}

/** The cluster's state in one line, with nodes grouped by state and ring. */
export function summary(cluster: DemoCluster): string {
  if (cluster.hasRings) return ringsSummary(cluster);
  const groups = new Map<string, DemoNode[]>();
  for (const node of cluster.nodes) {
    const { status, life } = node;
    const state = life === 'up' || life === 'starting' ? (status?.state ?? life) : life;
    const ring = status?.ringId === undefined ? '' : ` on ring ${status.ringId} [${status.members.join(' ')}]`;
    const key = `${state}${ring}`;
    groups.set(key, [...(groups.get(key) ?? []), node]);
  }
  return [...groups]
    .map(([key, nodes]) => `${nodes.map(({ id }) => id).join(' ')}: ${key}${figures(cluster, nodes)}`)
    .join(' | ');
}

function figures(cluster: DemoCluster, nodes: readonly DemoNode[]): string {
  const each = (figure: (status: NodeStatus) => string): string =>
    nodes.map(({ status }) => (status === undefined ? '-' : figure(status))).join(' ');
  if (nodes.every(({ status }) => status?.ringId === undefined)) return '';
  const digests = nodes.flatMap(({ id }) => cluster.check.progress(id) ?? []);
  const order = [...new Set(digests.map(({ commonPosition, digest }) => `#${commonPosition} ${digest}`))].join(' and ');
  return [
    `, token ${each(({ rotationMs }) => rotationMs.toFixed(2))} ms`,
    `, sent/s ${each(({ rates }) => `${Math.round(rates.sent)}`)}`,
    `, delivered/s ${each(({ rates }) => `${Math.round(rates.delivered)}`)}`,
    order === '' ? '' : `, digest ${order}`,
  ].join('');
}

async function until(cluster: DemoCluster, holds: () => boolean, what: string, stop: AbortSignal): Promise<void> {
  for (const end = performance.now() + CHANGE_MS; !holds();) {
    const failed = cluster.nodes.find(({ life }) => life === 'failed');
    if (failed !== undefined) throw new Error(`node ${failed.id} exited unexpectedly; its log is above`);
    if (performance.now() > end) {
      throw new Error(`timed out after ${CHANGE_MS / 1000} s waiting for ${what} (${summary(cluster)})`);
    }
    await pause(POLL_MS, stop);
  }
}

async function pause(ms: number, stop: AbortSignal): Promise<void> {
  try {
    await sleep(ms, undefined, { signal: stop });
  } catch {
    const late = (stop.reason as Error).name === 'TimeoutError';
    throw new Error(late ? 'timed out: this machine is overloaded' : 'interrupted');
  }
}
