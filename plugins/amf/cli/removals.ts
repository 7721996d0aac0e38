import type { AmfTree } from '../index.js';
import { shortOf } from './names.js';
import { nodesOf, unitsOf } from './outcome.js';
import { failed } from './stack.js';

const STARTING = ['INSTANTIATING', 'RESTARTING'];

/** The applications that run and are not kept, one clause each. One on a lost node may still run there. */
export function stoppedBy(kept: readonly string[], tree: Partial<AmfTree>): string[] {
  return (tree.applications ?? []).flatMap((application) => {
    const name = shortOf(application.name);
    if (kept.includes(name)) return [];
    const starting = unitsOf(application).flatMap(({ node, presence }) =>
      STARTING.includes(presence) ? shortOf(node) : [],
    );
    const nodes = [...new Set([...nodesOf(application), ...starting])];
    return nodes.length === 0 ? [] : `${name} runs on ${nodes.join(', ')}, and would stop`;
  });
}

/** Throws unless nothing stops, or the operator has given --force. A dry run gets warnings instead. */
export function allowStops(
  stops: readonly string[],
  options: { readonly force?: true | undefined; readonly dryRun?: true | undefined },
): string[] {
  if (stops.length === 0 || options.force) return [];
  if (options.dryRun) return stops.map((text) => `${text}: that needs --force`);
  throw failed([...stops, 'No application was changed. If you intend this, add --force.'].join('\n'));
}
