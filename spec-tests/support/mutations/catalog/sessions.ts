import type { Mutation } from '../mutation.js';

const TABLE = 'core/replication/sessions/table.ts';

/** Bugs in sessions and their retries. */
export const sessionMutations: readonly Mutation[] = [
  {
    id: 'session-applies-a-repeated-change',
    breaks: 'a change that is sent again takes effect once',
    file: TABLE,
    find: '      if (number > session.forgotten) listener.result(',
    replace:
      '      else applyCall(call, session, listener.apply, context);\n      if (number > session.forgotten) listener.result(',
    properties: ['sessions: once and in order'],
    runs: 'sessions',
  },
  {
    id: 'session-forgets-its-results-when-it-attaches',
    breaks: 'a client that returns learns the true outcome',
    file: TABLE,
    find: 'forgotten: session?.forgotten ?? request.sent,\n      results: session?.results ?? [],',
    replace: 'forgotten: request.sent,\n      results: [],',
    properties: ['sessions: a change gets its result'],
    runs: 'sessions',
  },
  {
    id: 'session-keeps-its-place-when-it-attaches',
    breaks: 'a snapshot keeps the order in which sessions are detached',
    file: TABLE,
    find: '    this.byId.delete(session.id);\n    this.byId.set(',
    replace: '    this.byId.set(',
    properties: ['sessions: nothing breaks'],
    runs: 'sessions',
    differs: true,
  },
  {
    id: 'session-attaches-without-detaching',
    breaks: 'what an attachment holds ends before the next begins',
    file: TABLE,
    find: '    this.listener.detached(session, cause);',
    replace: "    if (cause !== 'disconnected') this.listener.detached(session, cause);",
    properties: ['sessions: attachments alternate'],
    runs: 'sessions',
  },
  {
    id: 'session-reads-without-a-barrier',
    breaks: 'a read sees every change that was answered',
    file: 'core/replication/sessions/session-engine.ts',
    find: "this.afterBarrier(to, () => ends.batched(() => ends.enqueue(end, 'read', calls)));",
    replace: "void to, ends.enqueue(end, 'read', calls);",
    properties: ['sessions: a read sees what was answered'],
    runs: 'sessions',
  },
  {
    id: 'client-says-a-sent-change-had-no-effect',
    breaks: 'only a change that was never sent is certain to have no effect',
    file: 'core/client/session/change-queue.ts',
    find: 'call.wasSent = isLast;',
    replace: 'call.wasSent = false;',
    properties: ['sessions: the result is true'],
    runs: 'sessions',
  },
];
