import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { watchDiskSpace } from '../../../core/daemon/parts/disk-space.js';
import { FakeClock } from '../../support/fake-clock.js';

describe('the free space of the state directory', () => {
  it('raises a warning on an idle node while it is low', async () => {
    const clock = new FakeClock();
    let freeBytes = 2 ** 30;
    const part = watchDiskSpace(() => Promise.resolve({ stateDir: '/state', freeBytes }), clock);
    const warningsWith = async (bytes: number): Promise<string> => {
      freeBytes = bytes;
      clock.advance(15_000);
      await nextTurn();
      return part
        .conditions()
        .map(({ text }) => text)
        .join();
    };
    part.start();
    expect(await warningsWith(2 ** 30)).to.equal('');
    expect(await warningsWith(5 * 2 ** 20)).to.contain('has 5 MiB free');
    expect(await warningsWith(2 ** 30)).to.equal('');
    part.stop();
  });
});
