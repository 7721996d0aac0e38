import { expect } from 'chai';
import { FakeWitness } from '../../../support/fake-witness.js';
import { Rings } from './rings.js';

describe('totem srp: a member whose process is said to have ended', () => {
  /** Three nodes; each can be told that the process of another has ended. */
  const ring = (detectsExits = true): { rings: Rings; tell: (node: number, about: number) => void } => {
    const witnesses = new Map<number, FakeWitness>();
    const witnessOf = (nodeId: number): FakeWitness => {
      const witness = new FakeWitness();
      witnesses.set(nodeId, witness);
      return witness;
    };
    const rings = new Rings([1, 2, 3], { parameters: { detectsExits }, witnessOf });
    rings.until([1, 2, 3], 10_000);
    rings.run(100);
    return { rings, tell: (node, about) => witnesses.get(node)!.ended(about) };
  };

  it('is not waited for when it is so', () => {
    const { rings, tell } = ring();
    rings.kill(3);
    for (const node of [1, 2]) tell(node, 3);
    expect(rings.until([1, 2], 1000)).to.be.below(40);
    expect(rings.nodes.get(1)!.log.join('\n')).to.include('Node 3 is gone: its process has ended.');
  });

  it('stays on the same ring if the token still circulates, and reports about it are ignored for a while', () => {
    const { rings, tell } = ring();
    const { ring: first, log } = rings.nodes.get(1)!;
    const before = first.ringId.seq;
    const refutations = (): string[] => log.filter((line) => line.includes('Node 3 answers although'));
    for (let i = 0; i < 2; i++) {
      tell(1, 3);
      rings.run(200);
      expect(rings.formed([1, 2, 3])).to.equal(true);
      expect(first.ringId.seq).to.equal(before);
      expect(refutations()).to.have.length(1);
    }
    rings.run(10_000);
    tell(1, 3);
    rings.run(200);
    expect(refutations()[1]).to.include('ignored for 20 s');
    expect(first.ringId.seq).to.equal(before);
    expect(rings.violations()).to.deep.equal([]);
  });

  it('is no member, or this node itself: nothing happens', () => {
    const { rings, tell } = ring();
    const lines = rings.nodes.get(1)!.log.length;
    tell(1, 9);
    tell(1, 1);
    rings.run(200);
    expect(rings.nodes.get(1)!.log).to.have.length(lines);
    expect(rings.nodes.get(1)!.ring.phase).to.equal('operational');
  });

  it('is left to the timeouts with host_timeout: 0', () => {
    const { rings, tell } = ring(false);
    rings.kill(3);
    for (const node of [1, 2]) tell(node, 3);
    expect(rings.until([1, 2], 20_000)).to.be.above(1000);
  });
});
