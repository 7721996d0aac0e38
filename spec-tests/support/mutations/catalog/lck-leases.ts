import { mutationsOf, type Mutation } from '../mutation.js';

const told = mutationsOf('lck', 'plugins/lck', 'lck-leases', ['lck: a holder is told']);
const keeps = mutationsOf('lck', 'plugins/lck', 'lck-leases', ['lck: a holder keeps']);

/** Bugs in the holder lease of the Lock Service (docs/reference/ais/lck.md). */
export const lckLeaseMutations: readonly Mutation[] = [
  told(
    'released-with-node',
    "a lost node's locks are kept for a lease",
    'engine.ts',
    'state.ownersGone(isGone, lostHolders)',
    'state.ownersGone(isGone)',
  ),
  told(
    'released-with-link',
    "a lost satellite's locks are kept for a lease",
    'engine.ts',
    'client.dropped !== true',
    'true',
  ),
  told(
    'satellite-taken-for-told',
    'a satellite may miss the end of a connection',
    'lease-times.ts',
    '!isSatellite && ',
    '',
  ),
  told(
    'lease-never-ends',
    'the library gives up when its lease has ended',
    'holder-lease.ts',
    'return connection.expired();',
    'return;',
  ),
  told(
    'alone-for-ever',
    'a lease gets an end when other nodes join',
    'local-leases.ts',
    'this.isAlone = isAlone;',
    'this.isAlone ||= isAlone;',
  ),
  keeps(
    'lone-node-expires',
    'a pause of the only node costs no lock',
    'local-leases.ts',
    'this.isAlone = isAlone;',
    '',
  ),
  keeps(
    'no-time-to-resume',
    'a daemon gets a whole lease to resume the renewals',
    'local-leases.ts',
    'lessee.isSuspended ? lengthMs : ',
    '',
  ),
  keeps(
    'expires-while-ring-forms',
    'a node that needs no quorum renews without a ring',
    'lease-times.ts',
    'if (this.requiresQuorum()) return',
    'return',
  ),
];
