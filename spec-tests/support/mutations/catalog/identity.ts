import { mutationsOf, type Mutation } from '../mutation.js';

const names = mutationsOf('names', 'core/host', 'names', ['names: nothing passes']);
const pin = mutationsOf('pin', 'core/client/session', 'pin', ['clients: a client stays']);
const WARNED = ['names: the status'];
const RETURNS = ['clients: a client recognizes'];

/** Bugs that confuse two services (docs/reference/service-ids.md) or two clusters (docs/reference/client/connection.md). */
export const identityMutations: readonly Mutation[] = [
  names('routes-by-id', 'a message reaches only its own service', 'router.ts', 'tag !== this.tags[service]', 'false'),
  names(
    'counts-the-other-service',
    'a node with another service lacks this one',
    'sync/service-names.ts',
    '!isOther(id)',
    'true',
  ),
  names(
    'are-not-compared',
    'every node warns of a shared id',
    'sync/service-names.ts',
    'otherId === id && other !== name',
    'false',
    WARNED,
  ),
  names(
    'warning-stays',
    'an unload ends the warning on all nodes',
    'loading/plugin-host.ts',
    ' && service.nameConflicts.length === 0',
    '',
    WARNED,
  ),
  pin(
    'compares-only-names',
    'two clusters may have one name',
    'cluster-pin.ts',
    'statesOf(cluster).some((state) => states.has(state))',
    'true',
  ),
  pin(
    'omits-defined-services',
    'the client of a defined service stays too',
    'session-client.ts',
    'this.#parent?.isConnected',
    'this.#parent',
  ),
  pin(
    'ignores-the-configuration',
    'a client outlasts a replaced disk',
    'cluster-pin.ts',
    'cluster.configuration === last.configuration',
    'false',
    RETURNS,
  ),
  pin(
    'ignores-the-history',
    'a client outlasts a renaming',
    'cluster-pin.ts',
    '...histories.map(String), ',
    '',
    RETURNS,
  ),
];
