import { expect } from 'chai';
import {
  KeyCoordinator,
  type KeyHolder,
  type KeyState,
} from '../../../../core/features/management/keys/coordinator.js';

const STAGED: KeyState = { installed: 'old', staged: 'new', loaded: ['old'] };
const INSTALLED: KeyState = { installed: 'new', staged: undefined, loaded: ['new'] };

/** The result or the refusal, followed by the orders that the nodes got. */
async function cancel(...states: KeyState[]): Promise<string> {
  const orders: string[] = [];
  const nodes = states.map((state, at): KeyHolder => ({
    nodeId: at + 1,
    state,
    order: async ({ kind }) => void orders.push(`${kind} ${at + 1}`),
  }));
  const coordinator = new KeyCoordinator({
    nodes,
    own: nodes[0]!,
    absent: new Map(),
    findKey: async (id) => id,
    newKey: () => 'newer',
  });
  return [await coordinator.cancelForSatellites().then(({ result }) => result, String), ...orders.sort()].join(', ');
}

describe("management: cancelling a rotation of the satellites' key", () => {
  it('erases the new key only while no node depends on it', async () => {
    expect(await cancel(STAGED, STAGED)).to.equal('cancelled, clean 1, clean 2');
    expect(await cancel(STAGED, INSTALLED)).to.match(/already dropped the old key.*--finish$/);
  });
});
