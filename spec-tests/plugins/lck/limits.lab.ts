import { expect } from 'chai';
import { AIS_LIMITS } from '../../../core/base/ais-limits.js';
import { finishSteps } from '../../../core/base/turns.js';
import { turnsOf } from '../../../core/host/turns/scheduler.js';
import { ownerId } from '../../../core/replication/owner.js';
import { LockSpace } from '../../../plugins/lck/lock-space.js';
import { mergeSpaces } from '../../../plugins/lck/merge.js';
import { LockFlags, LockMode, LockStatus } from '../../../plugins/lck/protocol.js';
import type { Lock } from '../../../plugins/lck/resource.js';
import { WaiterNotices } from '../../../plugins/lck/waiter-notices.js';
import { VirtualClock } from '../../core/host/cluster.js';
import { expectProportional } from '../../support/growth.js';
import { resultOf } from '../../support/run-steps.js';

const MAX_LOCKS = AIS_LIMITS.lck.max_resource_locks.default;
const { EX, PR } = LockMode;
const name = new TextEncoder().encode('R');

interface Asked {
  readonly node?: number;
  readonly mode?: LockMode;
  readonly flags?: number;
  readonly patient?: boolean;
}

/** So many processes of a node, each with one request on a handle of its own, numbered from `first`. */
function fill(space: LockSpace, first: number, count: number, asked: Asked = {}): LockSpace {
  const { node = 1, mode = PR, flags = 0, patient = false } = asked;
  for (let i = first; i < first + count; i++) {
    const owner = ownerId(node, 7, i);
    space.open(owner, { resource: 1, name, create: true, process: owner });
    space.lock({ owner, call: i }, { resource: 1, lock: i, mode, flags, signal: 0n, patient });
  }
  return space;
}

const locksOf = (space: LockSpace): number => {
  const [resource] = space.resources.values();
  return resource === undefined ? 0 : [...resource.granted, ...resource.queue].length;
};

/** A resource at its limit is handled in one go while the ring waits: see LockSpace. */
describe('LCK: thousands of locks of one resource', () => {
  it('are merged in proportion to their number', () => {
    expectProportional(MAX_LOCKS, (size) => {
      const side = (node: number) => ({
        nodes: [node],
        quorate: node === 1,
        state: fill(fill(new LockSpace(), 0, size / 2), size / 2, size / 2, { node: 2 }),
      });
      const sides = [side(1), side(2)];
      return () => expect(locksOf(resultOf(mergeSpaces(sides)).space)).to.equal(size);
    });
  });

  for (const [what, mode] of [
    ['holders', PR],
    ['exclusive requests', EX],
  ] as const) {
    it(`are given up together, ${what}`, () => {
      expectProportional(MAX_LOCKS, (size) => {
        const space = fill(fill(new LockSpace(), 0, 1, { node: 2, mode }), 1, size - 1, { mode });
        return () => {
          finishSteps(space.ownersGone((owner) => owner.startsWith('1.')));
          expect(locksOf(space)).to.equal(1);
        };
      });
    });
  }

  it('are left as orphans together', () => {
    expectProportional(MAX_LOCKS, (size) => {
      const space = fill(new LockSpace(), 0, size, { flags: LockFlags.ORPHAN });
      return () => {
        finishSteps(space.ownersGone(() => true));
        expect(locksOf(space)).to.equal(size);
      };
    });
  });

  it('are granted together', () => {
    expectProportional(MAX_LOCKS, (size) => {
      const space = fill(fill(new LockSpace(), 0, 1, { mode: EX }), 1, size - 1);
      return () => {
        space.unlock(ownerId(1, 7, 0), 0);
        expect([...space.resources.get('R')!.granted]).to.have.length(size - 1);
      };
    });
  });

  it('are looked at for circles after a merge in proportion to their number', () => {
    expectProportional(MAX_LOCKS, (size) => {
      const space = fill(new LockSpace(), 0, size, { mode: EX });
      return () => {
        finishSteps(space.settleAll());
        expect(locksOf(space)).to.equal(size);
      };
    });
  });

  it('cost a request that looks for a circle no more than their number', () => {
    expectProportional(MAX_LOCKS, (size) => {
      const space = fill(new LockSpace(), 0, size - 2, { mode: EX });
      const [last, other] = [ownerId(1, 7, size - 3), new TextEncoder().encode('other')];
      space.open(last, { resource: 2, name: other, create: true, process: last });
      const request = { resource: 2, lock: size, mode: EX, flags: 0, signal: 0n, patient: false };
      space.lock({ owner: last, call: size }, request);
      // It would wait for the first of the line, which waits for its own lock.
      const first = ownerId(1, 7, 0);
      space.open(first, { resource: 2, name: other, create: true, process: first });
      return () => expect(space.lock({ owner: first, call: 1 }, request)).to.equal(LockStatus.DEADLOCK);
    });
  });
});

describe('LCK: notices of thousands of waiting requests', () => {
  const lock = (number: number, mode: LockMode): Lock => ({
    owner: ownerId(1, 7, number),
    resource: 1,
    lock: number,
    mode,
    flags: 0,
    signal: 0n,
    call: number,
    orphan: false,
    process: '',
    patient: false,
  });

  it('come over many turns, each once to each holder, and none of what waits no more', async () => {
    const clock = new VirtualClock();
    const told: string[] = [];
    const given = new Set<Lock>();
    const notices = new WaiterNotices({
      turns: turnsOf({ clock }),
      isLocal: ({ lock: number }) => number < 1000,
      isWaiting: (request) => !given.has(request),
      notify: (held, request) => told.push(`${held.lock} ${request.lock}`),
    });
    const held = Array.from({ length: 1001 }, (_, number) => lock(number, PR));
    const requests = Array.from({ length: 20 }, (_, number) => lock(2000 + number, EX));
    notices.add(held, requests);
    notices.add([held[0]!], [lock(3000, EX)]);
    expect(told.length, 'in the first turn').to.be.within(1, 1000);
    given.add(requests.at(-1)!);
    await clock.advance(10);
    expect(told).to.have.length(1000 * 19 + 1);
    expect(new Set(told).size).to.equal(told.length);
    expect(told.at(-1), 'in their order').to.equal('0 3000');
  });
});
