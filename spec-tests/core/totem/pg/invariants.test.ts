import { expect } from 'chai';
import { InvariantViolation } from '../../../../core/base/invariant.js';
import { Guarantee } from '../../../../core/base/ring.js';
import { FrameMemory } from '../../../../core/totem/net/frame-memory.js';
import { Assembly, BufferPool } from '../../../../core/totem/pg/assembly.js';
import { FillingFrame } from '../../../../core/totem/pg/filling-frame.js';
import { testRings, type TestNode } from './nodes.js';

describe('totem pg: a node with corrupt state stops', () => {
  const LARGE = new Uint8Array(5000);

  function sender(): TestNode {
    const { rings, nodes } = testRings(1);
    rings.form([1]);
    nodes[0]!.packing.synchronized();
    return nodes[0]!;
  }

  it('when the count of free frames is wrong, also if the sender catches the error', () => {
    const node = sender();
    const { frames } = node.port;
    while (frames.free > 1) frames.allocate(1);
    Object.defineProperty(frames, 'free', { value: 1000 });
    expect(() => node.send(LARGE)).to.throw(InvariantViolation, 'frame memory was reserved');
    expect(() => node.send(LARGE)).to.throw(InvariantViolation, 'the last message was packed completely');
    expect(() => node.packing.tokenReceived()).to.throw(InvariantViolation, 'the last message was packed completely');
  });

  it('when chunks overflow their frame', () => {
    const frames = FrameMemory.create(2048, 2, 0);
    const filling = new FillingFrame(frames, 1410, true);
    filling.open(frames.allocate(1), 1000, 0);
    filling.add(1000, Guarantee.AGREED);
    filling.add(filling.room + 1, Guarantee.AGREED);
    expect(() => filling.finish(0)).to.throw(InvariantViolation, 'the chunks fit their frame (1403, 1402)');
  });

  it('when an assembly counts bytes that it does not hold', () => {
    const assembly = new Assembly(new BufferPool());
    assembly.length = 10;
    expect(() => assembly.append(LARGE, 0, 10)).to.throw(InvariantViolation, 'an assembly holds its fragments');
  });

  it('when an assembly buffer is returned twice', () => {
    const pool = new BufferPool();
    const assembly = new Assembly(pool);
    assembly.append(LARGE, 0, 10);
    pool.give(assembly.buffer);
    expect(() => assembly.endMessage()).to.throw(InvariantViolation, 'an assembly buffer has one owner');
  });
});
