import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('turns', 'core', 'turns', ['turns:']);

/** Bugs in the division of long work into turns (docs/reference/plugins/common.md). */
export const turnMutations: readonly Mutation[] = [
  mutation(
    'message-overtakes',
    'the next message waits for the last step',
    'host/turns/inbox.ts',
    'this.unfinished.length > 0 || this.messages.length > 0',
    'false',
  ),
  mutation('request-sees-half', 'a request waits for the last step', 'host/turns/inbox.ts', '!this.isBehind && ', ''),
  mutation(
    'requests-at-once',
    'requests take turns',
    'host/turns/inbox.ts',
    'this.admitted++ === 0 || !this.timeSlice.isSpent()',
    'true',
  ),
  mutation(
    'messages-at-once',
    'messages take turns',
    'host/hosted-service.ts',
    'if (inbox.timeSlice.isSpent())',
    'if (false)',
  ),
  mutation(
    'steps-at-once',
    'a handler pauses',
    'host/turns/scheduler.ts',
    'if (timeSlice.isSpent()) return false;',
    ';',
  ),
  mutation(
    'nested-last',
    'pauses do not change the order',
    'host/turns/step-sequence.ts',
    'if (this.isRunning) return void this.nested.push(steps);',
    '',
  ),
  mutation(
    'configuration-overtakes',
    'a configuration waits for the last step',
    'host/hosted-service.ts',
    'if (this.running && this.inbox.isBehind) this.inbox.append',
    'if (false) this.inbox.append',
  ),
  mutation(
    'backlog-at-once',
    'a membership change takes no backlog in one turn',
    'host/hosted-service.ts',
    'if (this.durability !== undefined) this.finishMessages();',
    'this.finishMessages();',
  ),
  mutation(
    'later-ring-seen',
    'a handler that has waited sees the ring of its message',
    'host/loading/plugin-instance.ts',
    'return this.inbox?.view;',
    'return undefined;',
  ),
  mutation(
    'half-entry-stored',
    'a checkpoint waits for the end of an entry',
    'replication/durable/state-machine.ts',
    'if (this.isMidEntry) this.afterEntry.push(run);',
    'if (false);',
  ),
  mutation(
    'expiries-stall',
    'delivered announcements make room for more',
    'replication/expiries.ts',
    'this.checking.schedule()',
    'void 0',
  ),
];
