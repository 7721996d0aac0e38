import type { Plan } from './plan.js';
import { FrameType } from '../../../core/totem/wire/header.js';

/** Every message is safe. */
export function onlySafe(plan: Plan): Plan {
  return { ...plan, traffic: plan.traffic.map((traffic) => ({ ...traffic, safe: 1 })) };
}

/** Several messages in a frame, every other one safe. */
export function smallMixed(plan: Plan): Plan {
  const messages = { leastBytes: 12, mostBytes: 60, safe: 0.5 };
  return { ...plan, traffic: plan.traffic.map((traffic) => ({ ...traffic, ...messages })) };
}

/**
 * After some time one node stops receiving from another, while the others receive from both. With `token`, the cut is on the token's
 * path.
 */
export function oneDirectionCut(plan: Plan, token: boolean): Plan {
  const order = plan.nodes.map((_, i) => i).sort((a, b) => plan.nodes[a]!.nodeId - plan.nodes[b]!.nodeId);
  const [first, second] = order as [number, number];
  const nodes = plan.nodes.map((node) => ({ ...node, startAt: 0 }));
  const quietAt = 8000;
  const endAt = quietAt + plan.boundMs + 2000;
  const traffic = plan.nodes.map((_, node) => {
    const messages = { leastBytes: 12, mostBytes: 60, safe: 0.5 };
    return { kind: 'steady', node, at: 0, until: endAt - 4000, everyMs: 50, ...messages } as const;
  });
  const lasting = { unheard: token ? ([first, second] as const) : ([second, first] as const) };
  return { ...plan, nodes, traffic, services: [], episodes: [], quietAt, endAt, ...lasting };
}

/** The cut is on the token's path from a node that was just down, and that all others had declared failed. */
export function backUnheard(plan: Plan): Plan {
  const cut = oneDirectionCut(plan, true);
  const fault = { kind: 'crash', node: cut.unheard![0], loseStore: false } as const;
  return { ...cut, episodes: [{ at: 3000, until: cut.quietAt, fault }] };
}

/** A node that makes no progress stays a member for the whole run, so rejoining cannot repair anything. */
export function patient(plan: Plan): Plan {
  return { ...plan, parameters: { ...plan.parameters, consensusMs: 2 * plan.boundMs } };
}

/** No node sends messages. */
export function silent(plan: Plan): Plan {
  return { ...plan, traffic: [], services: [] };
}

/** Every node sends small messages all the time: several in each rotation of the token. */
export function talkative(plan: Plan): Plan {
  const traffic = plan.nodes.map((_, node) => {
    const messages = { leastBytes: 12, mostBytes: 60, safe: 0 };
    return { kind: 'steady', node, at: 0, until: plan.quietAt, everyMs: 5, ...messages } as const;
  });
  return { ...plan, services: [], traffic };
}

/** On every node a process uses the services of the SA Forum. */
export function withAis(plan: Plan): Plan {
  const sizes = { clients: 1, leastBytes: 12, mostBytes: 100, safe: 0 };
  const services = plan.nodes.map((_, node) => {
    return { service: 'ais', node, at: 0, until: plan.quietAt, everyMs: 60, ...sizes } as const;
  });
  return { ...plan, services, traffic: [] };
}

/** On every node a client tracks quorum, and all send continuously. */
export function followedQuorum(plan: Plan): Plan {
  const sizes = { clients: 1, leastBytes: 12, mostBytes: 12, safe: 0 };
  const services = plan.nodes.map((_, node) => {
    return { service: 'quorum', node, at: 0, until: plan.quietAt, everyMs: 2000, ...sizes } as const;
  });
  const traffic = plan.nodes.map((_, node) => {
    const messages = { leastBytes: 12, mostBytes: 60, safe: 0 };
    return { kind: 'steady', node, at: 0, until: plan.quietAt, everyMs: 10, ...messages } as const;
  });
  return { ...plan, nodes: plan.nodes.map((node) => ({ ...node, littleEndian: true })), services, traffic };
}

/** One node stalls until the others re-form, and receives nothing when it resumes except the queued old token. */
export function awakened(plan: Plan): Plan {
  const { tokenMs, consensusMs } = plan.parameters;
  const sleep = { at: 5000, until: 5000 + 2 * (tokenMs + consensusMs) };
  const links = plan.nodes.slice(1).flatMap((_, i) => [[0, i + 1] as const, [i + 1, 0] as const]);
  return followedQuorum({
    ...plan,
    episodes: [
      { ...sleep, fault: { kind: 'pause', node: 0, framesFirst: true } },
      { at: sleep.at + 200, until: plan.quietAt, fault: { kind: 'cut', links } },
    ],
  });
}

/** A node crashes when only some members have its last messages. */
export function crashAfterLoss(plan: Plan): Plan {
  const at = 5000;
  const loss = { kind: 'loss', probability: 1, types: [FrameType.MCAST], to: [1] } as const;
  const episodes = [
    { at: at - 100, until: at + 50, fault: loss },
    { at, until: plan.quietAt, fault: { kind: 'crash', node: 0, loseStore: false } as const },
  ];
  const traffic = talkative({ ...plan, quietAt: at }).traffic;
  return { ...silent(plan), nodes: plan.nodes.map((node) => ({ ...node, startAt: 0 })), traffic, episodes };
}

/** The members share the retransmissions of a recovery, as on the backbone. */
export function sharedRecovery(plan: Plan): Plan {
  return { ...plan, parameters: { ...plan.parameters, sharesRecovery: true } };
}
