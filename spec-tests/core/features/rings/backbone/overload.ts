import { Latencies, Wan } from './wan.js';

/** Twice the load that the line of the last site carries. */
export interface Overload {
  readonly sites: number;
  readonly megabits: number;
  readonly queueMs: number;
  /** Default: 50. */
  readonly oneWayMs?: number;
  /** Of a message; default: 1000. */
  readonly bytes?: number;
  /** Node ids; each site has two. Default: the nodes of the other sites. */
  readonly senders?: readonly number[];
  /** The lines of all sites have that rate. */
  readonly limitsAll?: boolean;
  readonly loss?: number;
  /** This gateway is cut off from the backbone under load, and returns. */
  readonly cutOff?: number;
  /** Of the measurement; default: 6. */
  readonly seconds?: number;
}

export interface OverloadResult {
  /** The payload that the slowest node has delivered, as a share of the line's rate. */
  readonly share: number;
  /** The share of the packets that the lines' queues have dropped after the start. */
  readonly dropped: number;
  /** The median latency before the load, and the 90th percentile in the tenth second after it. */
  readonly beforeMs: number;
  readonly afterMs: number;
  /** Leaves, errors, and differences in what the nodes have delivered. */
  readonly faults: readonly string[];
  /** Statuses that do not name the line under load, or that warn. */
  readonly misreports: readonly string[];
}

const START_SECONDS = 3;
const PAUSE_SECONDS = 16;

export function runOverload(overload: Overload, seed = 1): OverloadResult {
  const { sites, megabits, queueMs, oneWayMs = 50, bytes = 1000, loss = 0, cutOff, seconds = 6 } = overload;
  const wan = new Wan({ seed, sites, nodesEach: 2, oneWayMs, localMs: Math.min(2, 20 / megabits) });
  const { nodes } = wan;
  const limited = overload.limitsAll === true ? [...Array(sites).keys()] : [sites - 1];
  const lines = limited.flatMap((site) => wan.limit(site, megabits, queueMs));
  if (loss > 0) wan.onLines({ kind: 'loss', probability: loss });
  wan.connect();
  const lightLoad = (duration: number): Latencies => {
    wan.everywhere = new Latencies();
    wan.run(duration, 20, 100);
    return wan.everywhere;
  };
  const beforeMs = lightLoad(2).percentile(0.5);
  const lineRate = (1e6 * megabits) / 8 / bytes;
  const senders = overload.senders?.map((nodeId) => nodes[nodeId - 1]!) ?? nodes.slice(0, -2);
  const shareAfter = (waitSeconds: number): number => {
    wan.run(waitSeconds, 2 * lineRate, bytes, senders);
    for (const line of lines) line.dropped = line.packets = 0;
    const before = nodes.map(({ delivered }) => delivered);
    wan.run(seconds, 2 * lineRate, bytes, senders);
    return Math.min(...nodes.map(({ delivered }, at) => delivered - before[at]!)) / seconds / lineRate;
  };
  const shares = [shareAfter(START_SECONDS)];
  const slow = limited.map((site) => `site${site}`);
  const misreports = wan.views.flatMap(({ nodeId, limit, warnings }) => {
    const isNamed = limit?.lines.every(({ from, to }) => [...from, to].some((ring) => slow.includes(ring)));
    return isNamed === true ? warnings : [`node ${nodeId} shows the limit ${JSON.stringify(limit)}`];
  });
  if (cutOff !== undefined) {
    const repair = wan.cut([cutOff]);
    shares.push(shareAfter(PAUSE_SECONDS));
    repair();
    shares.push(shareAfter(PAUSE_SECONDS));
  }
  const dropped = Math.max(...lines.map((line) => line.dropped / line.packets));
  wan.run(9);
  const after = lightLoad(1);
  wan.run(2);
  const sent = nodes.reduce((sum, one) => sum + one.sent, 0);
  const faults = [
    ...wan.events.filter((text) => cutOff === undefined || !text.includes('The backbone has')),
    ...nodes
      .filter(({ delivered, digest }) => delivered !== sent || digest !== nodes[0]!.digest)
      .map(({ nodeId, delivered }) => `node ${nodeId} has ${delivered} of ${sent} messages, or another order`),
  ];
  wan.close();
  const afterMs = after.count === 0 ? Infinity : after.percentile(0.9);
  return { share: Math.min(...shares), dropped, beforeMs, afterMs, faults, misreports };
}

export function violationsOf(
  result: OverloadResult,
  { minShare = 0.5, maxDropped = 0.2 } = {},
): { property: string; text: string }[] {
  const { share, dropped, beforeMs, afterMs, faults, misreports } = result;
  const unless = (holds: boolean, property: string, text: string) => (holds ? [] : [{ property, text }]);
  return [
    ...unless(share >= minShare, 'C1', `${share.toFixed(2)} of the line's rate is delivered`),
    ...unless(afterMs <= 3 * beforeMs, 'C2', `the latency is ${afterMs} ms after the load, and was ${beforeMs} ms`),
    ...unless(dropped <= maxDropped, 'C3', `a line has dropped ${dropped.toFixed(2)} of the packets`),
    ...faults.map((text) => ({ property: 'C3', text })),
    ...misreports.map((text) => ({ property: 'C4', text })),
  ];
}
