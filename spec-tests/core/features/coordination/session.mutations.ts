import type { Mutation } from '../../../support/mutations/mutation.js';
import { runSessions } from './session-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a change that is sent again takes effect once',
    scenario: runSessions,
    property: 'sessions: once and in order',
    seed: 2,
    file: 'core/replication/sessions/table.ts',
    find: '      if (number > session.forgotten) listener.result(',
    replace: `      else applyCall(call, session, listener.apply, context);
      if (number > session.forgotten) listener.result(`,
  },
  {
    breaks: 'a client that returns learns the true outcome',
    scenario: runSessions,
    property: 'sessions: a change gets its result',
    seed: 1,
    file: 'core/replication/sessions/table.ts',
    find: 'forgotten: session?.forgotten ?? request.sent,\n      results: session?.results ?? [],',
    replace: 'forgotten: request.sent,\n      results: [],',
  },
  {
    breaks: 'a snapshot keeps the order in which sessions are detached',
    scenario: runSessions,
    property: 'sessions: nothing breaks',
    seed: 6,
    file: 'core/replication/sessions/table.ts',
    find: '    this.byId.delete(session.id);\n    this.byId.set(',
    replace: '    this.byId.set(',
    differs: true,
  },
  {
    breaks: 'what an attachment holds ends before the next begins',
    scenario: runSessions,
    property: 'sessions: attachments alternate',
    seed: 1,
    file: 'core/replication/sessions/table.ts',
    find: '    this.listener.detached(session, cause);',
    replace: "    if (cause !== 'disconnected') this.listener.detached(session, cause);",
  },
  {
    breaks: 'a read sees every change that was answered',
    scenario: runSessions,
    property: 'sessions: a read sees what was answered',
    seed: 3,
    file: 'core/replication/sessions/session-engine.ts',
    find: "this.afterBarrier(to, () => ends.batched(() => ends.enqueue(end, 'read', calls)));",
    replace: "void to, ends.enqueue(end, 'read', calls);",
  },
  {
    breaks: 'only a change that was never sent is certain to have no effect',
    scenario: runSessions,
    property: 'sessions: the result is true',
    seed: 1,
    file: 'core/client/session/change-queue.ts',
    find: 'call.wasSent = isLast;',
    replace: 'call.wasSent = false;',
  },
];
