import { defineService } from 'chorale/sdk';

export interface Shipment {
  readonly id: number;
  readonly item: string;
}

export default defineService({
  name: 'orders',
  changes: {
    place({ state }, item: string) {
      const id: number = (state.get('last') ?? 0) + 1;
      state.set('last', id);
      // The order and its job are one transaction.
      state.set(`open/${id}`, item);
      state.set(`outbox/${id}`, { id, item });
      return id;
    },
    queued: ({ state }, id: number) => state.delete(`outbox/${id}`),
    ship({ state, log }, { id, item }: Shipment) {
      // A job that arrives again finds its order closed.
      if (!state.delete(`open/${id}`)) return false;
      state.set(`shipped/${item}`, (state.get(`shipped/${item}`) ?? 0) + 1);
      log.info('shipped order', id);
      return true;
    },
  },
  reads: {
    outbox: ({ state }) => state.list<Shipment>('outbox/', { limit: 100 }).map(({ value }) => value),
    open: ({ state }) => state.count('open/'),
    shipped: ({ state }, item: string): number => state.get(`shipped/${item}`) ?? 0,
  },
});
