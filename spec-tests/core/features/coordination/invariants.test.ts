import { expect } from 'chai';
import { LockPart } from '../../../../core/features/coordination/engine/locks/lock-part.js';
import { Entry } from '../../../../core/features/coordination/engine/map/entry.js';
import { MapPart } from '../../../../core/features/coordination/engine/map/part.js';
import { JobState } from '../../../../core/features/coordination/engine/queues/job-table.js';
import { QueuePart } from '../../../../core/features/coordination/engine/queues/queue-part.js';
import { failure, runScenario, type Scenario } from './scenario.js';

/** Each damages the state of node 3, and reaches the assertion in another kind of handler. */
const DAMAGE: Record<string, (run: Scenario) => Promise<void>> = {
  'a lock has one holder': async ({ one, two, part, sleep }) => {
    const lock = await one.lock('a');
    void two.lock('a');
    await sleep(300);
    for (const waiter of part(LockPart).host.state.locks.get('a')!.waiters) waiter.token = 7;
    await lock.release();
  },
  'fencing tokens rise': async ({ one, two, part, sleep }) => {
    await one.lock('a');
    void two.lock('a');
    await sleep(300);
    part(LockPart).host.state.locks.get('a')!.holder.token = 1000;
    await one.close({ graceMs: 0 });
  },
  'a job has one state': async ({ one, part, sleep }) => {
    const { id } = await one.queue('q').add(1, { delayMs: 500 });
    await sleep(300);
    part(QueuePart).host.state.queues.get('q')!.in(JobState.FAILED).add(id);
  },
  "a key's revisions rise": async ({ one, part, sleep }) => {
    await one.map.set('a', 1, { ttlMs: 500 });
    await sleep(300);
    part(MapPart).host.state.put(new Entry('a', Uint8Array.of(1), 1000));
  },
};

describe('the coordination service stops its node', () => {
  for (const [rule, damage] of Object.entries(DAMAGE)) {
    it(`unless ${rule}`, async () => {
      const ended = runScenario((run) => damage(run).then(() => run.sleep(1000)));
      expect((await failure(ended)).split('\n')[0]).to.contain(`Invariant violated: ${rule}`);
    });
  }
});
