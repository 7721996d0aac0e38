import { defineService } from 'chorale/sdk';

const text = (value: unknown) => (typeof value === 'string' ? { value } : { issues: [{ message: 'no string' }] });

/** A service with something for each way to inspect one. */
export default defineService({
  name: 'seats',
  id: 56,
  limits: { timerAttempts: 1, timeoutMs: 20_000 },
  validate: { hold: [{ '~standard': { validate: text } }] },
  changes: {
    hold({ state, timers, log }, seat: string) {
      if (state.get(seat)) throw Object.assign(new RangeError('the seat is taken'), { code: 'TAKEN', seat });
      state.set(seat, { held: true });
      timers.start(seat, 600_000, 'release', seat);
      log.info('held', seat, { for: 'ten minutes' });
      return { seat };
    },
    fill({ state }, prefix: string, count: number, bytes: number) {
      for (let at = 0; at < count; at++) state.set(prefix + `${at}`.padStart(4, '0'), new Uint8Array(bytes));
    },
    spoil: ({ timers }) => timers.start('spoilt', 0, 'fail'),
    chatter({ log }, lines: number) {
      for (let line = 0; line < lines; line++) log.info('line', line);
      // Mocha's whole stack would exceed the length of a text in a checkout with a long path.
      const error = new Error('the end');
      error.stack = error.stack!.split('\n', 5).join('\n');
      log.error(error, 'of\x1bit');
    },
    exit({ log }) {
      log.warn('about to exit');
      console.log('%s console', 'on the');
      // eslint-disable-next-line chorale/no-lost-output -- the lines must arrive nevertheless
      process.exit(1);
    },
    block: (_, ms: number) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
    changer: ({ caller }) => [caller.nodeId, caller.uid ?? 'unknown'],
  },
  timers: {
    release: ({ state }, seat: string) => state.delete(seat),
    fail: () => JSON.parse('{'),
  },
  reads: {
    get: ({ state }, key: string) => state.get(key),
    reader: ({ caller }) => [caller.nodeId, caller.uid ?? 'unknown'],
    settings: ({ settings }) => settings,
  },
});
