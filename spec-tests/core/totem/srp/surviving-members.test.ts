import { expect } from 'chai';
import type { RingPhase, RingState } from '../../../../core/totem/srp/ring-state.js';
import { SurvivingMembers } from '../../../../core/totem/srp/surviving-members.js';
import { FakeClock } from '../../../support/fake-clock.js';

const TOKEN_MS = 1000;
const CONSENSUS_MS = 1200;
const RING_SEQ = 20;

/** Node 1 has left the ring of 1, 2 and 3, whose last token came at 0. */
class Bench {
  readonly clock = new FakeClock();
  readonly told: string[] = [];
  readonly failedList = new Set<number>();
  readonly ring = {
    nodeId: 1,
    clock: this.clock,
    phase: 'operational' as RingPhase,
    members: [1, 2, 3],
    formingMembers: [1, 2, 3],
    transitional: [1, 2, 3],
    ringId: { representative: 1, seq: RING_SEQ },
    order: { ringId: { representative: 1, seq: RING_SEQ } },
    failedList: this.failedList,
    parameters: { tokenMs: TOKEN_MS, consensusMs: CONSENSUS_MS },
    statistics: { lastTokenAt: this.clock.now() || 1 },
    listener: { ringLeft: (survivors: readonly number[]) => this.told.push(survivors.join(' ')) },
  };
  readonly survivors = new SurvivingMembers(this.ring as unknown as RingState);

  /** The ring is left so long after the last token. */
  leave(afterMs: number): this {
    this.clock.advance(afterMs);
    this.survivors.ringLeft();
    this.ring.phase = 'gather';
    return this.look();
  }

  look(afterMs = 0): this {
    this.clock.advance(afterMs);
    this.survivors.review();
    return this;
  }

  join(from: number, { ringSeq = RING_SEQ, failed = [] as number[] } = {}): this {
    this.survivors.joinReceived({ sender: from, target: 0, from, ringSeq, procList: [1, 2, 3], failedList: failed });
    return this;
  }
}

describe('srp: survivors of a node whose ring is being re-formed', () => {
  it('are not counted on when they are silent for token and consensus timeout', () => {
    const bench = new Bench().leave(TOKEN_MS).look(CONSENSUS_MS - 10);
    expect(bench.told).to.deep.equal(['1 2 3']);
    expect(bench.look(20).told).to.deep.equal(['1 2 3', '1']);
  });

  it('are counted on as long as they send JOINs, and want this node', () => {
    const bench = new Bench().leave(TOKEN_MS);
    for (let i = 0; i < 10; i++) bench.look(500).join(2);
    expect(bench.told).to.deep.equal(['1 2 3', '1 2']);
    for (let i = 0; i < 10; i++) bench.look(500).join(2, { failed: [1] });
    expect(bench.told).to.deep.equal(['1 2 3', '1 2', '1']);
  });

  it('are not held by JOINs from a newer ring, which may have been installed without this node', () => {
    const bench = new Bench().leave(TOKEN_MS);
    for (let i = 0; i < 10; i++) bench.look(500).join(2, { ringSeq: RING_SEQ + 4 });
    expect(bench.told).to.deep.equal(['1 2 3', '1']);
  });

  it('are gone at once for a node that stalled, that all have failed, or that fails them', () => {
    expect(new Bench().leave(TOKEN_MS + CONSENSUS_MS + 10).told).to.deep.equal(['1']);
    const lacking = new Bench();
    lacking.failedList.add(1);
    expect(lacking.leave(10).told).to.deep.equal(['1']);
    const failing = new Bench().leave(10);
    failing.failedList.add(3);
    expect(failing.look().told).to.deep.equal(['1 2 3', '1 2']);
  });
});
