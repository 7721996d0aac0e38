/** The budget of the map and of each defined service, in bytes. */
export const BUDGET_BYTES = { default: 2 ** 30, min: 2 ** 16, max: 16 * 2 ** 30 } as const;

export const MAP_BUDGET = 'budget.map';

export function serviceBudget<Name extends string>(name: Name): `budget.services.${Name}` {
  return `budget.services.${name}`;
}
