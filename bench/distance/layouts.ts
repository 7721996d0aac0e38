import type { Values } from '../compare/figures.js';
import type { Ring } from '../compare/plan.js';

/** A ring of the section `distance`. */
export interface Layout extends Ring {
  readonly rival: 'etcd' | 'corosync';
  /** Each node's distance from the switch, so a hop takes the sum of two. Without them the nodes share a bridge. */
  readonly delaysMs?: readonly number[];
  /** Upper bounds on the ratio of Chorale's time to the rival's. */
  readonly goals: Values;
}

const encrypted = (name: string, delaysMs: readonly number[]) =>
  ({ name: `${name}, knet, encrypted`, nodes: delaysMs.length, transport: 'sealed knet', delaysMs }) as const;

export const LAYOUTS: readonly Layout[] = [
  {
    ...encrypted('5 nodes, 2 ms apart', [1, 1, 1, 1, 1]),
    rival: 'etcd',
    goals: { writeMicroseconds: 0.9, readMicroseconds: 0.6 },
  },
  {
    ...encrypted('3 nodes, one 10 ms away', [0.1, 0.1, 9.9]),
    rival: 'etcd',
    goals: { writeMicroseconds: 1, readMicroseconds: 0.7 },
  },
  {
    ...encrypted('8 nodes, 2 ms apart', [1, 1, 1, 1, 1, 1, 1, 1]),
    rival: 'corosync',
    goals: { microsecondsP50: 0.5 },
  },
  { name: '8 nodes, no delay, udpu', nodes: 8, transport: 'udpu', rival: 'corosync', goals: { microsecondsP50: 1 } },
];

export const isLayout = (ring: Ring): ring is Layout => 'goals' in ring;
