import { isSeverity, printedConditions, withWarnings, type Condition } from '../../base/conditions.js';
import type { PluginView, RingsView } from './control.proto.js';

type ConditionFields = Pick<PluginView, 'warnings' | 'conditions'>;

/** The conditions as a view in control.proto carries them. */
export function conditionFields(found: readonly Condition[]): ConditionFields {
  const { conditions: active, warnings } = withWarnings(found);
  return { warnings, ...(active.length > 0 && { conditions: { active } }) };
}

/** The conditions in a view from a daemon. A severity of a later release counts as `warning`. */
export function conditionsIn({ conditions }: ConditionFields): Condition[] {
  return (conditions?.active ?? []).map((one) => ({
    ...one,
    severity: isSeverity(one.severity) ? one.severity : 'warning',
  }));
}

/** The view of the rings in a command's JSON. */
export function printedRings(view: RingsView) {
  return { ...view, ...printedConditions(conditionsIn(view)) };
}
