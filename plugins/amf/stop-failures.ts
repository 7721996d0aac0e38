import { trialIn } from './configuration/agents.js';
import type { Unit } from './model/entities.js';
import { hasFailedToStop } from './model/life-cycle.js';
import type { AmfState } from './replicated-state.js';

/** By node: a component with `fenceOnStopFailure` that it has failed to stop, with an order or as a leftover. */
export function stopFailuresOf({ model, leftovers }: AmfState): Map<number, string> {
  const failures = new Map<number, string>();
  for (const unit of model?.cluster.units ?? []) {
    const { node, components } = unit;
    if (unit.group.application.state.frozen === 'yes') continue;
    const failed = asksForFencing(unit) && components.find(hasFailedToStop);
    if (failed && node.state.member !== undefined) failures.set(node.state.member, failed.name);
  }
  for (const [nodeId, { failed, isFenced }] of leftovers.nodes) {
    const name = isFenced ? undefined : failed.find((one) => asksForFencing(model?.cluster.components.get(one)?.unit));
    if (name !== undefined) failures.set(nodeId, name);
  }
  return failures;
}

/** The stop of a definition that has never run may fail on every node. */
function asksForFencing(unit: Unit | undefined): boolean {
  return unit?.group.configuration.fenceOnStopFailure === true && trialIn(unit.configuration) === undefined;
}
