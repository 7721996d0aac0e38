import { expect } from 'chai';
import { stateOf } from '../../../plugins/amf/cli/outcome.js';
import type { AmfTree } from '../../../plugins/amf/index.js';

describe('AMF: the progress of a command', () => {
  it('names the fencing, and not the last order, of a lost node', () => {
    const node = 'safAmfNode=n3';
    const units = [{ node, components: [{ name: 'safComp=nginx', presence: 'INSTANTIATING' }] }];
    const applications = [
      { name: 'safApp=web', groups: [{ units }], instances: [{ outage: 'it waits until n3 is fenced' }] },
    ];
    const state = (awaitsFencing: boolean): string =>
      stateOf({ applications, nodes: [{ name: node, awaitsFencing }] } as unknown as AmfTree, 'web');
    expect(state(false)).to.equal('nginx is starting on n3');
    expect(state(true)).to.equal('it waits until n3 is fenced');
  });
});
