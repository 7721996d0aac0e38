import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('standby', 'core/features/coordination/defined', 'standby', ['standby: no call waits']);

/** Bugs in keeping the threads of a large service current. */
export const standbyMutations = [
  mutation(
    'loads-at-the-failover',
    'every member has the keys in its thread',
    'executor.ts',
    'if (!this.runner.needsUpdate) return;',
    'if (!this.runner.needsUpdate || !this.host.isInCharge) return;',
  ),
  mutation(
    'leaves-an-idle-thread-dead',
    'a thread that ends is replaced',
    'runner.ts',
    'if (this.host.isLarge) this.timer.start(',
    'if (false) this.timer.start(',
  ),
  mutation('lets-the-successor-lag', "a deployment's thread stays current", 'runner.ts', ' || next.needsUpdate', ''),
  mutation(
    'ignores-a-busy-successor',
    'the switch uses the thread that was prepared',
    'runner.ts',
    ' || this.dueSuccessor?.isBusy === true',
    '',
  ),
  mutation(
    'sends-an-overwritten-value',
    'an update has the committed value',
    'runner.ts',
    'if (isInThread) this.dropBufferedValues();',
    '',
    ['standby: a thread has'],
  ),
  mutation(
    'prefers-a-new-member',
    'the oldest member takes over',
    'executor-choice.ts',
    '[...kept, ...joined]',
    '[...joined, ...kept]',
  ),
];
