import { expect } from 'chai';
import { Checker } from './checker.js';
import type { Event, Kind } from './history.js';

type Row = readonly [seconds: number, host: number, kind: Kind, details?: object];

const map = { store: 'map' };
const ckpt = { store: 'ckpt' };
const timer = { key: 't', since: 1000, delayMs: 5000 };
const write = (host: number, from: number, to: number, store = map): Row[] => [
  [from, host, 'write', store],
  [to, host, 'written', store],
];
const read = (count: number, store = map): Row => [3, 2, 'read', { ...store, since: 2500, counts: [count] }];
const expiry = (at: number): Row[] => [
  [1, 1, 'armed', timer],
  [at, 2, 'expired', timer],
];
const outage = (from: number, to: number): Row[] => [
  [from, 0, 'outage'],
  [to, 0, 'restored'],
];
const lock = (at: number, host: number, kind: Kind, token = host): Row => [at, host, kind, { token }];
const component = (at: number, host: number, state: string): Row => [
  at,
  host,
  'component',
  { name: 'a', pid: host, state },
];
const leaving = (at: number, host: number): Row => [at, host, 'leaving'];

/** A violation, a history that has it, and events that excuse it. */
const CASES: readonly [string, Row[], Row[]?][] = [
  ['map has 0 entries', [...write(1, 1, 2), [2.2, 0, 'allOff'], read(0)]],
  ['map has 2 entries', [...write(1, 1, 2), read(2)]],
  ['ckpt has 0 entries', [...write(1, 1, 2, ckpt), read(0, ckpt)], [[2.2, 0, 'allOff']]],
  ['has waited 3000 ms', [...write(1, 1, 4), leaving(0, 2)], [leaving(0, 1)]],
  ['has waited 4000 ms', [...write(1, 1, 9), leaving(5, 1)], outage(2, 9)],
  ['no host has written', [...write(1, 0, 1), leaving(1, 1), ...write(1, 2, 9)], outage(2, 9)],
  [
    '4000 ms late',
    [
      [1, 1, 'armed', timer],
      [12, 1, 'expired', { ...timer, ranAt: 6000 }],
    ],
  ],
  ['1000 ms early', expiry(5)],
  ['3000 ms late', expiry(9), outage(2, 4)],
  ['at least 3000 ms late', [[1, 1, 'armed', timer], leaving(9, 1)]],
  ['has lost the lock', [lock(1, 1, 'locked'), lock(3, 1, 'unlocked')], [leaving(2, 1)]],
  ['the token has fallen', [lock(1, 2, 'locked'), lock(2, 1, 'locked')]],
  [
    'before host 1 gave it up',
    [component(1, 1, 'active'), component(3, 2, 'active'), leaving(4, 1)],
    [component(2, 1, 'released')],
  ],
  ['no owner for 7000 ms', [component(1, 1, 'active'), component(2, 1, 'released'), component(9, 2, 'active')]],
  ['was killed', [component(1, 1, 'started'), ...outage(0, 3)], [component(2, 1, 'stopped')]],
  ['fenced the healthy host 2', [leaving(1, 2), [3, 1, 'fenced', { victim: 2 }]], [[2, 2, 'failed']]],
];

function violationsOf(rows: readonly Row[]): string {
  const events = rows.map(
    ([seconds, host, kind, details]) => ({ at: seconds * 1000, host, kind, ...details }) as Event,
  );
  return new Checker(
    events.sort((a, b) => a.at - b.at),
    () => false,
  ).violations.join('\n');
}

describe('the checker of procedures on real daemons', () => {
  for (const [violation, rows, excuse] of CASES) {
    it(`reports "${violation}"`, () => {
      expect(violationsOf(rows)).to.include(violation);
      if (excuse !== undefined) expect(violationsOf([...rows, ...excuse])).to.equal('');
    });
  }
});
