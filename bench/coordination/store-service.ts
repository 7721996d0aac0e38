import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'store',
  id: 55,
  changes: {
    put({ state }, key: string, value: string) {
      const existed = state.get(key) !== undefined;
      state.set(key, value);
      return existed;
    },
  },
});
