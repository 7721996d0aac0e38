import { PermanentError, defineEffect, defineService } from 'chorale/sdk';

export interface Order {
  readonly cents: number;
  readonly status: 'open' | 'paid' | 'declined';
  readonly receipt?: string;
}

const charge = defineEffect({
  concurrency: 32,
  timeoutMs: 5000,
  async run({ id, settings, signal }, order: string, cents: number) {
    const response = await fetch(`${settings['payment_url']}/charges`, {
      method: 'POST',
      headers: { authorization: `Bearer ${settings['api_key']}`, 'idempotency-key': id },
      body: JSON.stringify({ order, cents }),
      signal,
    });
    const text = await response.text();
    // A refusal is final. Any other error is tried again.
    if (response.status === 402) throw new PermanentError(text);
    if (!response.ok) throw new Error(`the payment API has answered ${response.status} ${text}`);
    return text;
  },
  done({ state }, receipt, order, cents) {
    state.set(`order/${order}`, { cents, status: 'paid', receipt });
    state.set('revenue', (state.get('revenue') ?? 0) + cents);
  },
  failed: ({ state }, _error, order, cents) => state.set(`order/${order}`, { cents, status: 'declined' }),
});

export default defineService({
  name: 'orders',
  changes: {
    place({ state, timers }, order: string, cents: number) {
      if (state.get(`order/${order}`) !== undefined) return false;
      state.set(`order/${order}`, { cents, status: 'open' });
      timers.start(order, 0, 'charge', order, cents);
      return true;
    },
  },
  effects: { charge },
  reads: {
    order: ({ state }, order: string) => state.get<Order>(`order/${order}`),
    revenue: ({ state }): number => state.get('revenue') ?? 0,
  },
});
