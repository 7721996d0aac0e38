import { parseSize, sizeText } from '../ais-limits.js';
import { BUDGET_BYTES, MAP_BUDGET, serviceBudget } from '../budget-settings.js';
import type { DirectiveAt } from './directive.js';

const { min, max } = BUDGET_BYTES;
const expected = `a size from ${sizeText(min)} to ${sizeText(max)}: a whole number of bytes, KiB, MiB or GiB`;
const SIZE = { type: 'u64', min, max, parse: parseSize, expected, own: true, status: 'supported' } as const;

/** The engines read these from cmap. */
export const BUDGET_DIRECTIVES: DirectiveAt<'budget.map' | 'budget.services.*'>[] = [
  {
    ...SIZE,
    path: MAP_BUDGET,
    default: sizeText(BUDGET_BYTES.default),
    meaning: "Bytes of the map's keys, values and idempotency results. See docs/reference/data/budgets.md.",
  },
  {
    ...SIZE,
    path: serviceBudget('*'),
    default: `the definition's limits.maxBytes, or ${sizeText(BUDGET_BYTES.default)}`,
    meaning: 'Bytes of the keys, values, timers and idempotency results of the defined service with this name.',
  },
];
