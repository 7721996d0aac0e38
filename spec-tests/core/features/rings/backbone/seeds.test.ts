import { expect } from 'chai';
import { Seeds } from '../../../../../core/features/rings/daemon/seeds.js';
import { eventually } from '../../../../support/wait.js';

describe('the seeds of discovery', () => {
  it('report a lookup only if it has changed an address', async () => {
    let changes = 0;
    const seeds = new Seeds(4, () => changes++);
    for (const names of [['127.0.0.1'], ['127.0.0.1', '127.0.0.2']]) {
      seeds.use(names);
      await eventually('the addresses', () => seeds.addresses.length === names.length);
    }
    seeds.use([]);
    expect(changes).to.equal(2);
  });
});
