import { expect } from 'chai';
import { InvariantViolation } from '../../../../core/base/invariant.js';
import { syncRings } from './nodes.js';

describe('synchronization: a node with corrupt state stops', () => {
  it('before it activates a service whose state it has not sent', () => {
    const { rings, nodes } = syncRings([[1], [1]]);
    const { engine, participants } = nodes[0]!;
    participants[0]!.process = () => {
      engine['awaited'].delete(1);
      return false;
    };
    rings.form([1, 2]);
    expect(() => rings.settle()).to.throw(InvariantViolation, 'after this node has sent its state');
  });

  it('when its list of services ends before the current phase', () => {
    const { rings, nodes } = syncRings([[1], [1]]);
    const { engine, participants } = nodes[0]!;
    participants[0]!.process = () => {
      engine['phases'].pop();
      return true;
    };
    rings.form([1, 2]);
    expect(() => rings.settle()).to.throw(InvariantViolation, 'barriers end the phase of a listed service');
  });
});
