import type { ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { Wan, addressOf, type WanNode, type WanOptions } from './wan.js';

type Violations = ServiceRunResult['violations'];

const D1 = "D1 a member's idle cost does not depend on the number of rings";
const D2 = 'D2 a member counts a ring no longer than its gateways do, and only while it reaches other rings itself';
const NODES_EACH = 3;
const IDLE_SECONDS = 30;
/** Periodic packets fall differently into the time of a measurement. */
const TOLERANCE = 1.2;

/** Of the most expensive member. `reviewed` counts the gateways in all findings that it has computed. */
export type IdleCost = Record<'frames' | 'announcements' | 'bytes' | 'reviewed', number>;

export const membersOf = ({ nodes }: Wan): WanNode[] =>
  nodes.filter(({ connector }) => connector.backbone === undefined);

/** Connected rings of two gateways and a member, whose discovery has come to rest. */
export function idleRings(sites: number, options: Partial<WanOptions> = {}): Wan {
  const wan = new Wan({
    seed: 1,
    sites,
    nodesEach: NODES_EACH,
    oneWayMs: 1,
    localMs: 2,
    isIdle: true,
    ...options,
  });
  wan.connect();
  wan.run(20);
  return wan;
}

/** Without multicast, every node of the first two rings is a seed, and so is one of each further ring. */
export function idleCost(sites: number, hasMulticast: boolean, seed = 1): IdleCost {
  const seeds = hasMulticast
    ? []
    : [1, 2, 4, 5, ...Array.from({ length: sites }, (_, site) => NODES_EACH * (site + 1))];
  const wan = idleRings(sites, { seed, hasMulticast, seeds });
  const members = membersOf(wan);
  const costs = new Map(
    members.map(({ nodeId }) => [addressOf(nodeId), { frames: 0, announcements: 0, bytes: 0, reviewed: 0 }]),
  );
  const add = (address: string, what: keyof IdleCost, count: number): void => {
    const cost = costs.get(address);
    if (cost !== undefined) cost[what] += count;
  };
  wan.onFrame = (nodeId) => add(addressOf(nodeId), 'frames', 1);
  wan.announcements.onPacket = (address, { length }) => {
    add(address, 'announcements', 1);
    add(address, 'bytes', length);
  };
  for (let second = 0; second < IDLE_SECONDS; second++) {
    const before = members.map(({ connector }) => connector.findings);
    wan.run(1);
    members.forEach(({ nodeId, connector: { findings } }, at) => {
      if (findings.rings.length !== sites - 1) throw new Error(`node ${nodeId} hears ${findings.rings.length} rings`);
      if (findings !== before[at]) add(addressOf(nodeId), 'reviewed', findings.gateways.length);
    });
  }
  wan.close();
  const most = (what: keyof IdleCost): number => Math.max(...[...costs.values()].map((cost) => cost[what]));
  return {
    frames: most('frames'),
    announcements: most('announcements'),
    bytes: most('bytes'),
    reviewed: most('reviewed'),
  };
}

/** The announcements that the first member sends to other rings in `IDLE_SECONDS`. */
export function distantProbes(wan: Wan): number {
  const own = wan.nodes.slice(0, NODES_EACH).map(({ nodeId }) => addressOf(nodeId));
  const member = addressOf(membersOf(wan)[0]!.nodeId);
  let count = 0;
  wan.announcements.onSend = (_bytes, from, to) => void (count += Number(from === member && !own.includes(to)));
  wan.run(IDLE_SECONDS);
  return count;
}

export function growthOf(ofTwo: IdleCost, cost: IdleCost, sites: number): Violations {
  // A member reviews all gateways once after it has probed each, and that may fall into the measurement.
  const limits = { ...ofTwo, reviewed: Math.max(ofTwo.reviewed, 2 * sites) };
  return (Object.keys(cost) as (keyof IdleCost)[])
    .filter((what) => cost[what] > TOLERANCE * limits[what])
    .map((what) => ({ property: D1, text: `${what}: ${cost[what]} in ${sites} rings, and ${ofTwo[what]} in two` }));
}

/** A member loses its route to the other rings, and later a whole site falls silent. */
export function runSilentRings(seed: number): Violations {
  const wan = idleRings(3, { seed });
  const violations: { property: string; text: string }[] = [];
  const members = membersOf(wan);
  const heard = ({ connector }: WanNode): number => connector.findings.rings.length;
  const expectHeard = (counts: string): void => {
    const found = members.map(heard).join(' ');
    if (found !== counts) violations.push({ property: D2, text: `the members hear ${found} rings, not ${counts}` });
  };
  const repair = wan.cut([members[0]!.nodeId], [4, 5, 6, 7, 8, 9]);
  wan.run(12);
  expectHeard('0 2 2');
  repair();
  wan.run(12);
  expectHeard('2 2 2');
  wan.cut([7, 8, 9]);
  for (let step = 0; step < 150; step++) {
    wan.run(0.1);
    for (const node of wan.nodes) {
      const member = members[Math.floor((node.nodeId - 1) / NODES_EACH)]!;
      if (heard(member) > heard(node))
        violations.push({ property: D2, text: `node ${member.nodeId} hears more than gateway ${node.nodeId}` });
    }
  }
  expectHeard('1 1 0');
  wan.close();
  return violations;
}

/** Odd seeds check D1, and even ones D2. */
export function runIdleRings(seed: number): ServiceRunResult {
  if (seed % 2 === 0) return { violations: runSilentRings(seed) };
  const hasMulticast = seed % 4 === 1;
  return { violations: growthOf(idleCost(2, hasMulticast, seed), idleCost(5, hasMulticast, seed), 5) };
}
