import { expect } from 'chai';
import type { Clock, OwnerId } from 'chorale/sdk/engine';
import type { LeaseTimes } from '../../../plugins/lck/lease-times.js';
import { LocalLeases } from '../../../plugins/lck/local-leases.js';

describe('the lease of a holder that has stopped reading its renewals', () => {
  it('counts as run out only while the holder cannot report that itself', () => {
    const owner = '1.1.1' as OwnerId;
    const times = { confirmedAt: 0, lengthMs: () => 1000 };
    const timer = { start: () => undefined };
    let holdsRequests = false;
    const leases = new LocalLeases({
      clock: { now: () => times.confirmedAt, timer: () => timer } as unknown as Clock,
      times: times as unknown as LeaseTimes,
      holds: () => true,
      holdsRequests: () => holdsRequests,
      send: () => undefined,
    });
    leases.add(owner, false, 0);
    leases.granted(owner);
    for (; times.confirmedAt < 60_000; times.confirmedAt += 100) leases.setAlone(false);
    expect(leases.hasRunOut(owner)).to.equal(false);
    holdsRequests = true;
    expect(leases.hasRunOut(owner)).to.equal(true);
  });
});
