import { expect } from 'chai';
import { InvariantViolation } from '../../../../core/base/invariant.js';
import type { SharedCells } from '../../../../core/base/leases.js';
import { Cell, LEASE_TABLE_CELLS, LeaseTable, Peer } from '../../../../core/totem/failure/lease-table.js';
import { Leases } from '../../../../core/totem/failure/leases.js';
import type { RingOrder } from '../../../../core/totem/srp/ring-order.js';
import { RingBench } from '../../../support/ring-bench.js';

const SAFE = 1;

function expectViolation(action: () => unknown, rule: string): void {
  expect(action).to.throw(InvariantViolation, `Invariant violated: ${rule}`);
}

describe('totem srp: a node with corrupt state stops', () => {
  /** The node has sent message 1, which not every member has yet. */
  function withMessage(guarantee: 0 | 1 = 0): RingBench {
    const bench = new RingBench().operational([1, 2, 3]);
    bench.send('one', guarantee);
    bench.visit();
    bench.take();
    bench.takeEvents();
    return bench;
  }

  function overwrite({ state, memory }: RingBench): void {
    memory.view.setUint32(state.order.queue.offsetAt(1) + 17, 99, true);
  }

  const corruptions: [rule: string, corrupt: (order: RingOrder) => void][] = [
    ['the order belongs to the ring', (order) => (order.ringId = { representative: 1, seq: 1 })],
    ['released <= delivered (1, 0)', (order) => void (order.queue.releaseTo(1), (order.highDelivered = 0))],
    ['delivered <= aru (2, 1)', (order) => (order.highDelivered = 2)],
    ['aru <= highest received (1, 0)', (order) => (order.highSeq = 0)],
  ];
  for (const [rule, corrupt] of corruptions) {
    it(`does not forward the token unless ${rule}`, () => {
      const bench = withMessage();
      corrupt(bench.state.order);
      expectViolation(() => bench.visit(), rule);
      expect(bench.takeOf('token')).to.deep.equal([]);
    });
  }

  it('does not forward a token whose seq fell behind during the visit', () => {
    const bench = withMessage();
    bench.state.listener.tokenReceived = () => void (bench.state.order.highSeq = 5);
    expectViolation(() => bench.visit(), 'highest received <= token seq (5, 1)');
    expect(bench.takeOf('token')).to.deep.equal([]);
  });

  it('does not forward the token after it released a frame twice', () => {
    const bench = withMessage();
    const { memory } = bench;
    // More than a visit allocates for the token and its messages.
    for (let i = memory.free; i < 1100; i++) memory.release(0);
    expectViolation(() => bench.visit(), 'a frame is released only once');
    expect(bench.takeOf('token')).to.deep.equal([]);
  });

  it('does not send a message under a sequence number that is in use', () => {
    const bench = withMessage();
    bench.state.order.queue.add(2, bench.memory.allocate(100), 0, 100);
    bench.send('two');
    expectViolation(() => bench.visit(), 'a new sequence number is unused');
    expect(bench.take()).to.deep.equal([]);
  });

  it('does not wait for a message that its aru acknowledges', () => {
    const bench = withMessage(SAFE);
    bench.state.order.queue.take(1);
    expectViolation(() => bench.visit(), 'every undelivered message up to aru is stored');
  });

  it('does not deliver an overwritten frame', () => {
    const bench = withMessage(SAFE);
    overwrite(bench);
    expectViolation(() => [bench.visit(), bench.visit()], 'a stored frame holds its own sequence number (1)');
    expect(bench.takeEvents()).to.deep.equal([]);
  });

  it('does not retransmit an overwritten frame', () => {
    const bench = withMessage();
    overwrite(bench);
    const requests = [{ ringId: bench.ringId, seq: 1 }];
    expectViolation(() => bench.visit({ aru: 0, aruAddr: 3, requests }), 'a stored frame holds');
    expect(bench.take()).to.deep.equal([]);
  });

  it('does not recover an overwritten frame', () => {
    const bench = withMessage();
    const entries = { 3: { aru: 0, highDelivered: 0, receivedFlag: 0 } };
    overwrite(bench);
    expectViolation(() => bench.form([1, 2, 3], entries), 'a stored frame holds');
    expect(bench.takeOf('mcast')).to.deep.equal([]);
  });

  it('does not reuse a ring sequence', () => {
    const bench = new RingBench({ nodeId: 1, nodes: [1] }).operational();
    bench.state.ringId = { representative: 1, seq: 100 };
    bench.ring.reform();
    bench.state.ringId = { representative: 1, seq: 200 };
    expectViolation(() => bench.loop(), 'ring sequences increase');
    expect(bench.takeOf('commit')).to.deep.equal([]);
  });
});

describe('totem leases: a node with a corrupt lease table stops', () => {
  const OFFER = { timeoutMs: 1000, allBound: true };
  let bench: RingBench;
  let table: LeaseTable;
  let leases: Leases;

  beforeEach(() => {
    const values = new Float64Array(LEASE_TABLE_CELLS);
    const cells: SharedCells = {
      load: (index) => values[index]!,
      store: (index, value) => void (values[index] = value),
      replace: (index, expected, value) => values[index] === expected && (values[index] = value) === value,
    };
    const ignore = (): void => undefined;
    const ballot = { needed: 2, votes: new Map([1, 2, 3].map((node) => [node, 1])) };
    bench = new RingBench({ parameters: { hostTimeoutMs: OFFER.timeoutMs } }).operational([1, 2, 3]);
    table = new LeaseTable(cells);
    leases = new Leases(bench.state, { cells, wake: ignore, close: ignore }, () => ballot, {
      leaseExpired: ignore,
      grantsExpired: ignore,
      offerChanged: ignore,
    });
    leases.start();
    leases.ringForming(OFFER);
    leases.tokenArrived(bench.clock.now());
    leases.tokenArrived(bench.clock.now());
    leases.installed();
    bench.clock.advance(100);
    leases.tokenArrived(bench.clock.now());
  });

  it('when the deadline is later than every lease', () => {
    table.cells.store(Cell.DEADLINE, table.cells.load(Cell.DEADLINE) + 1);
    leases.reviewSoon();
    expectViolation(() => bench.clock.advance(1), 'the deadline is backed by a lease');
  });

  it('when a member has lost its row', () => {
    table.cells.store(table.memberRow(3) + Peer.NODE_ID, 9);
    expectViolation(() => leases.tokenArrived(bench.clock.now()), 'every member has a row in the lease table (3)');
  });

  it('when it would grant leases to a node outside its new ring', () => {
    table.cells.store(table.add(9) + Peer.ACTIVE, 1);
    expectViolation(() => leases.ringForming(OFFER), 'only members are granted leases (9)');
  });
});
