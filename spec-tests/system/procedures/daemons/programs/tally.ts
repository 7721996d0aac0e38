import { defineService } from 'chorale/sdk';

export default defineService({
  name: 'tally',
  changes: {
    add({ state }) {
      const count = Number(state.get('count') ?? 0) + 1;
      state.set('count', count);
      return count;
    },
  },
});
