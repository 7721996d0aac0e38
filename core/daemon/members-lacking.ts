import { setTimeout as sleep } from 'node:timers/promises';
import { levelOf, type Feature } from '../base/features.js';
import type { ChoraleNode } from './node/node.js';

const POLL_MS = 20;

/** The other members that lack the feature. Each ring announces the features again, so this waits while one forms. */
export async function membersLacking(node: ChoraleNode, feature: Feature, signal: AbortSignal): Promise<number[]> {
  const lacks = (member: number): boolean =>
    member !== node.nodeId && (node.host.featureLevelOf(member) ?? 0) < levelOf(feature);
  while (node.state !== 'operational' && node.members.some(lacks)) await sleep(POLL_MS, undefined, { signal });
  return node.members.filter(lacks);
}
