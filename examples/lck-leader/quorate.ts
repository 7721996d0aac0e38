/** Leads while it holds the lock and its node is quorate. When it loses quorum, it releases the lock and queues again. */
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags } from 'chorale/lck';
import { openQuorum } from 'chorale/quorum';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { flushAndExit } from 'chorale/sdk/library';

const news = new EventEmitter();
const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await once(news, 'changed');
};
let quorate = false;
let lock: bigint | undefined;

const quorum = await openQuorum();
quorum.listen((event) => {
  if (event.kind !== 'quorum') return;
  quorate = event.quorate;
  news.emit('changed');
});
// Without its daemon the program cannot know whether it is quorate.
void quorum.ended.then(() => flushAndExit(1));
await quorum.trackStart();

const lockStripped = (lockId: bigint): void => {
  if (lock === lockId) lock = undefined;
  news.emit('changed');
};
const lck = await new LckLibrary().initialize({ lockStripped }, B_01_01, { dispatch: 'automatic' });
const leader = await lck.resourceOpen('leader', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);

for (;;) {
  await until(() => quorate);
  const { lockId, lockStatus } = await leader.lock(LockMode.EX, 0, 0n, SA_TIME_END);
  // The call also resolves without the lock, for example with DEADLOCK if this program holds other locks.
  if (lockStatus !== LockStatus.GRANTED) {
    await sleep(1000);
    continue;
  }
  lock = lockId;
  // A partition without quorum may have granted the lock, so check again.
  if (await quorum.quorate()) {
    console.log('leads');
    await until(() => !quorate || lock === undefined);
    console.log('leads no more');
  }
  if (lock !== undefined) await lck.resourceUnlock(lockId, SA_TIME_END).catch(() => undefined);
}
