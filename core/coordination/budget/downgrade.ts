import { BUDGET_BYTES } from '../../base/budget-settings.js';
import type { Layer } from '../store/layer.js';
import { FIXED_LIMITS, type Budget, type Usage } from './budget.js';

/** The files have to be marked before the first change that the fixed limits would refuse. */
const NEAR = 0.9;

/** Whether `FIXED_LIMITS` and the budget may decide differently about the next changes. */
export function mayDifferFromFixed(
  budget: Budget,
  { size, bytes }: Usage,
  { results, resultBytes }: Pick<Layer, 'results' | 'resultBytes'>,
): boolean {
  if (budget.isFixed) return false;
  return (
    budget.bytes < BUDGET_BYTES.default ||
    size > NEAR * FIXED_LIMITS.size ||
    bytes > NEAR * FIXED_LIMITS.bytes ||
    results > NEAR * FIXED_LIMITS.results ||
    resultBytes > NEAR * FIXED_LIMITS.resultBytes
  );
}
