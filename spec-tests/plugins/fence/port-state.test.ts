import { expect } from 'chai';
import { after, type PortState } from '../../../plugins/fence/fabric/port-state.js';

const WORKING = { isMember: false, isIdle: false, isActive: true };

const withStatus = (state: PortState, answer: 'on' | 'off' | 'error'): PortState =>
  after.status(state, answer, WORKING).next;

describe('fence: the port of a fenced node that still has work', () => {
  const recorded = after.fencing(after.change(after.unfencing(), 'broken', false));
  const foundOpen = withStatus(recorded, 'on');

  it('counts as fenced after an error, if no status has contradicted the record', () => {
    expect(withStatus(recorded, 'error').kind).to.equal('fenced');
  });

  it('does not count as fenced after an error, once it has been found open', () => {
    expect(foundOpen.kind).to.equal('closed');
    expect(withStatus(withStatus(foundOpen, 'error'), 'error').kind).to.equal('closed');
  });

  it('counts as fenced again when it is found off, or after another fencing', () => {
    expect(withStatus(withStatus(foundOpen, 'off'), 'error').kind).to.equal('fenced');
    expect(withStatus(after.fencing(foundOpen), 'error').kind).to.equal('fenced');
  });
});
