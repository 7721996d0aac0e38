import { hasFailedToStop } from './model/life-cycle.js';
import type { AmfState } from './replicated-state.js';

/** By node: a component with `fenceOnStopFailure` that it has failed to stop, with an order or as a leftover. */
export function stopFailuresOf({ model, leftovers }: AmfState): Map<number, string> {
  const failures = new Map<number, string>();
  for (const { group, node, components } of model?.cluster.units ?? []) {
    const failed = group.configuration.fenceOnStopFailure && components.find(hasFailedToStop);
    if (failed && node.state.member !== undefined) failures.set(node.state.member, failed.name);
  }
  const asksForFencing = (name: string): boolean =>
    model?.cluster.components.get(name)?.unit.group.configuration.fenceOnStopFailure === true;
  for (const [nodeId, { failed, isFenced }] of leftovers.nodes) {
    const name = isFenced ? undefined : failed.find(asksForFencing);
    if (name !== undefined) failures.set(nodeId, name);
  }
  return failures;
}
