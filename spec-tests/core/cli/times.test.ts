import { expect } from 'chai';
import { timeOf } from '../../../core/cli/commands/times.js';

describe('a time on the command line', () => {
  const now = new Date(2026, 0, 31, 12, 30, 15);
  const local = (...parts: [number, number, number, number?, number?, number?, number?]): Date =>
    new Date(...(parts as [number, number, number]));

  for (const [text, time] of [
    ['2026-01-30 09:05', local(2026, 0, 30, 9, 5)],
    ['2026-01-30T09:05:07.250', local(2026, 0, 30, 9, 5, 7, 250)],
    ['2026-01-30', local(2026, 0, 30)],
    ['2026-01-30T09:05:00Z', new Date(Date.UTC(2026, 0, 30, 9, 5))],
    ['2026-01-30T09:05:00+02:00', new Date(Date.UTC(2026, 0, 30, 7, 5))],
    ['9:05', local(2026, 0, 31, 9, 5)],
    [' 23:59:59 ', local(2026, 0, 31, 23, 59, 59)],
    ['yesterday', local(2026, 0, 30)],
    ['now', now],
    ['-90s', new Date(now.getTime() - 90_000)],
    ['-1.5h', new Date(now.getTime() - 5_400_000)],
    ['-2d', new Date(now.getTime() - 172_800_000)],
  ] as const) {
    it(`may be "${text}"`, () => expect(timeOf(text, now).getTime()).to.equal(time.getTime()));
  }

  for (const text of ['', 'tomorrow-ish', '2026-02-30', '25:00', '12:60', '12', '-10', '31.01.2026', 'constructor']) {
    it(`is not "${text}"`, () => expect(() => timeOf(text, now)).to.throw(/Give a time as/));
  }
});
