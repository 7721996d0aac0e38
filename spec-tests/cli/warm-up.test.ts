import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { WarmUp } from '../../core/daemon/warm-up/warm-up.js';

/** What keeps this process alive besides mocha, which has timers of its own and may be reading a file. */
const handles = (): string[] =>
  process.getActiveResourcesInfo().filter((name) => name !== 'Timeout' && !name.startsWith('FSReq'));

describe('JIT warm-up of the daemon', () => {
  let parent: string;
  let directory: string;

  beforeEach(async () => {
    parent = await mkdtemp(join(tmpdir(), 'chorale-test-'));
    directory = join(parent, 'rehearsal');
  });
  afterEach(() => rm(parent, { recursive: true }));

  it('brings messages of clients round a ring inside the process, and all of them back, lost ones too', async () => {
    const warmUp = new WarmUp(directory, { rare: 16, last: 32 }, 60_000);
    await warmUp.run();
    // In every sixteenth exchange sixteen messages go at once.
    expect(warmUp.messages).to.equal((3 + 3 * 2) * (15 + 16));
    const asked = warmUp.daemons.map(({ node }) => node.ringCounters.ring.retransmitRequests);
    expect(Math.max(...asked)).to.be.greaterThan(0);
  });

  it('ends at its deadline, also before it has begun', async () => {
    const warmUp = new WarmUp(directory, { rare: 16, last: 1e9 }, 500);
    await warmUp.run();
    expect(warmUp.milliseconds).to.be.greaterThan(499);
    const late = new WarmUp(directory, undefined, 0);
    await late.run();
    expect(late.messages).to.equal(0);
  });

  it('leaves nothing behind: no file, and nothing that keeps the process alive', async () => {
    const before = handles();
    await new WarmUp(directory, { rare: 16, last: 16 }, 60_000).run();
    expect(handles()).to.deep.equal(before);
    expect(existsSync(directory)).to.equal(false);
  });
});
