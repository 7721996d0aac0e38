import { join } from 'node:path';
import { CHECKOUT } from './program-file.js';

/** The command that gives a mount namespace its own /var/lib/chorale and /var/lib/corosync. */
export const OWN_STATE = join(CHECKOUT, 'spec-tests/support/lab/own-state');
