import { defineService } from 'chorale/sdk';
import type { ServiceReadContext } from 'chorale/sdk';

/** As Zod declares its validators. */
export interface Schema<Output, Input = Output> {
  readonly '~standard': {
    readonly validate: (value: unknown) => { value: Output };
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

export function schema<Output, Input = Output>(fallback?: Output): Schema<Output, Input> {
  return { '~standard': { validate: (value) => ({ value: (value ?? fallback) as Output }) } };
}

export interface Order {
  id: `order-${string}`;
  note?: string;
  tags: readonly string[];
}

export const orders = ({ state }: ServiceReadContext): number => state.list('order-').length;

let attempts = 0;

export default defineService({
  name: 'shop',
  id: 51,
  validate: {
    place: [schema<{ id: string; note?: string | undefined; tags: string[] }>()],
    stock: [schema<number, number | undefined>(1)],
  },
  changes: {
    place({ state }, order: Order) {
      attempts++;
      if (state.get(order.id)) throw new RangeError('it exists');
      state.set(order.id, order);
    },
    stock: (_, count: number) => count,
  },
  reads: { orders, attempts: () => attempts, rule: () => ({ when: 'paid', then: 'ship' }) },
});
