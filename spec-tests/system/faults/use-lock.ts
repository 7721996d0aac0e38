import { setTimeout } from 'node:timers/promises';
import { B_01_01, SA_TIME_END, type SaError } from 'chorale/sdk';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import { now, restIfQuiet, served, write, type User } from './writing.js';

const LOCK = 'only one';
const HOLD_MS = 150;
const PAUSE_MS = 20;

/** Takes one exclusive lock again and again, and holds it for a while. */
export async function useLock(user: User): Promise<void> {
  const held = new Set<bigint>();
  const over = (lockId: bigint): void => {
    if (held.delete(lockId)) write({ is: 'free', at: now(), lock: LOCK });
  };
  const lck = await new LckLibrary(user.bindings).initialize({ lockStripped: over }, B_01_01, {
    dispatch: 'automatic',
  });
  try {
    const resource = await lck.resourceOpen(LOCK, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
    for (;;) {
      await restIfQuiet(user, 'lck');
      const from = now();
      const { lockId, lockStatus } = await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
      if (lockStatus !== LockStatus.GRANTED) throw new Error(`a lock that may wait ended with status ${lockStatus}`);
      held.add(lockId);
      write({ is: 'held', at: now(), lock: LOCK });
      served('lck', from);
      await setTimeout(user.random.between(1, HOLD_MS));
      over(lockId);
      await lck.resourceUnlock(lockId, SA_TIME_END).catch((thrown: SaError) => {
        // It was taken away when two sides met.
        if (thrown.spec !== 'SA_AIS_ERR_NOT_EXIST') throw thrown;
      });
      await setTimeout(user.random.between(1, PAUSE_MS));
    }
  } finally {
    for (const lockId of held) over(lockId);
    await lck.finalize();
  }
}
