import { expect } from 'chai';
import { LONG, range } from '../../../support/effort.js';
import { runPost } from './post-run.js';

describe('sendTo under faults', () => {
  it('handles each message once and in order, or reports that its receiver has left', async () => {
    const seen = new Set<string>();
    // Four consecutive seeds cover both modes, with and without unicasts.
    for (const seed of range(1, LONG ? 200 : 4)) for (const outcome of await runPost(seed)) seen.add(outcome);
    expect([...seen]).to.have.members(['handled', 'left', 'absent']);
  });
});
