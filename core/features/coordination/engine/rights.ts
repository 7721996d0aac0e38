import { grantable, type Grantable, type Need } from '../../../replication/sessions/call-rights.js';
import type { PartHost } from '../../../replication/sessions/part.js';
import { CHOOSE_SPELLING, KeyedOperations } from '../protocol/idempotency.js';
import { LockOperations } from '../protocol/locks.js';
import { MapOperations } from '../protocol/map.js';
import { Action, type Step } from '../protocol/map.proto.js';
import { NEXT_MEMBERS } from '../protocol/members.js';
import { QueueOperations } from '../protocol/queues.js';
import { Topics } from '../protocol/topics.js';
import type { JobTable } from './queues/job-table.js';

const read = (name: string): Need[] => [['read', name]];
const write = (name: string): Need[] => [['write', name]];
const ALL_NAMES = '';

/** A condition reveals its key's revision, so it counts as a read. */
function needsOf({ steps }: { readonly steps: readonly Step[] }): Need[] {
  return steps.map(({ action, key }) => [action === Action.CHECK ? 'read' : 'write', key]);
}

/** The operations of `connect()` that a grant can cover, and the names that each touches. */
export function coordinationRights(queues: PartHost<JobTable>): Grantable[] {
  /** A job's id is the revision that added it. One that is gone never returns, but a later one could be in any queue. */
  const ofJob = (id: number, needs: (queue: string) => Need[]): Need[] => {
    const job = queues.state.jobs.get(id);
    if (job !== undefined) return needs(job.queue);
    return id <= queues.revision ? [] : needs(ALL_NAMES);
  };
  const { read: readKeys, readStale, poll, pollCurrent } = MapOperations;
  const { add, take, retry, drop, clear } = QueueOperations;
  return [
    grantable(MapOperations.transact, needsOf),
    { ...grantable(KeyedOperations.transact, needsOf), isForTokens: true },
    { ...grantable(CHOOSE_SPELLING), isForTokens: true },
    ...[readKeys, readStale, poll, pollCurrent].map((one) => grantable<{ key: string }>(one, ({ key }) => read(key))),

    grantable(LockOperations.acquire, ({ name }) => write(name)),
    grantable(LockOperations.holder, ({ name }) => read(name)),
    grantable(LockOperations.nextHolder, ({ name }) => read(name)),
    grantable(LockOperations.list, ({ prefix }) => read(prefix)),

    ...[add, take, retry, drop, clear].map((one) => grantable<{ queue: string }>(one, ({ queue }) => write(queue))),
    grantable(QueueOperations.list, ({ queue }) => read(queue ?? ALL_NAMES)),
    grantable(QueueOperations.failed, ({ queue }) => read(queue)),
    grantable(QueueOperations.done, ({ id }) => ofJob(id, write)),
    grantable(QueueOperations.data, ({ id }) => ofJob(id, write)),

    grantable(Topics.publish, ({ topic }) => write(topic)),
    grantable(Topics.subscribe, ({ topic }) => read(topic)),

    // These concern only the caller's own session or connection.
    grantable(LockOperations.release),
    grantable(LockOperations.setLease),
    grantable(LockOperations.renew),
    grantable(QueueOperations.giveBack),
    grantable(Topics.unsubscribe),
    grantable(Topics.progress),
    grantable(NEXT_MEMBERS),
  ];
}
