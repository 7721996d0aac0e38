import type { Losses } from 'chorale/sdk/engine';
import { readConfiguration } from './configuration/source.js';
import type { ConfiguredNode } from './configuration/types.js';
import type { FenceEngine } from './engine.js';

const devicesOf = (node?: ConfiguredNode): string[] =>
  node?.methods.flatMap(({ uses }) => uses.map(({ device }) => device.name)) ?? [];

/** The nodes that would have fewer ways to be fenced. A device that takes the place of another is no loss. */
export const losses: Losses<FenceEngine> = ({ configuration }, next) => {
  const after = next && readConfiguration(next);
  const lines = configuration.nodes.flatMap((node) => {
    const later = after?.nodes.find(({ nodeId }) => nodeId === node.nodeId);
    const [had, kept] = [devicesOf(node), devicesOf(later)];
    const isUnlisted = after !== undefined && later === undefined;
    if (isUnlisted || kept.length >= had.length) return [];
    const gone = had.filter((name) => !kept.includes(name));
    const what = gone.length > 0 ? `its fence device ${[...new Set(gone)].join(', ')}` : 'one of its plugs';
    return `${node.name} would lose ${what}`;
  });
  const losesWatchdog = configuration.watchdogSeconds > 0 && !after?.watchdogSeconds;
  return losesWatchdog ? [...lines, 'the nodes would no longer be fenced by their watchdogs'] : lines;
};
