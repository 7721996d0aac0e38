import { CsError } from '../../base/errors.js';

/** The codes of the daemon's refusals, with their causes. They are stable, and listed in docs/reference/errors.md. */
export const REFUSALS = {
  'config-outdated': 'the cluster has a later version than the pushed file',
  'config-changes-nodes': 'a pushed file removes a node or changes its `state`',
  'config-changes-votes': 'a pushed file adds or removes more than one vote',
  'config-rejected': 'a member has objected to the changed file, or has not answered',
  'config-differs': 'the nodelists or key files of the members differ',
  'not-managed': 'a member does not manage its configuration',
  'not-quorate': 'this node has no quorum',
  'quorum-needed': 'the change would cost quorum',
  'node-down': 'a node that must take part is down',
  'node-unknown': 'the nodelist has no such node',
  'node-exists': 'the name is taken, or the node has joined or returned meanwhile',
  'node-is-last': 'the last node cannot be removed',
  'cluster-busy': 'the ring or another change was not complete in time; try again',
  'services-not-ready': 'a service does not run, or cannot follow the change',
  'change-interrupted': 'the command ended before the first change',
  'change-reverted': 'the nodes have tried a pushed file, and returned to the previous one',
  'change-unconfirmed': 'the change was begun, and its result is not known yet',
  'change-refused': 'a push, a join, a removal or a token is refused for another cause',
  'reload-refused': 'the file cannot be reloaded',
  'plugin-refused': 'a plugin cannot be loaded, unloaded or restarted',
  'repair-refused': 'a durable service cannot accept a loss, skip an entry or be repaired',
  'maintenance-refused': 'a node cannot be drained, resumed or stopped',
  'rotation-refused': 'a key rotation cannot begin or continue',
  'deployment-refused': 'a service cannot be deployed, rolled back or removed',
  'request-unknown': 'the daemon is too old for the request',
  'request-failed': 'another request has failed',
} as const;

export type RefusalCode = keyof typeof REFUSALS;

/** The daemon throws this to give the command a more specific code than that of its request. */
export class Refusal extends Error {
  constructor(
    readonly refusalCode: RefusalCode,
    message: string,
  ) {
    super(message);
  }
}

/** A refusal as a client gets it. A later daemon may have further codes. */
export class RefusedRequest extends CsError {
  constructor(
    readonly refusalCode: string,
    advice: string,
  ) {
    super('ERR_FAILED_OPERATION', advice);
  }
}

/** The code that an error carries, in the daemon, a client or a command. */
export function refusalOf(thrown: unknown): RefusalCode | undefined {
  const code: unknown = thrown instanceof Error && Reflect.get(thrown, 'refusalCode');
  return typeof code === 'string' ? (code as RefusalCode) : undefined;
}
