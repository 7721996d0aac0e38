import { testCells } from './simulated/cell-tests.js';
import { cellOf } from './simulated/known-faults.js';

const FENCING = { hasFencing: true };
const AS_INIT = { isAsInit: true };

describe('a slice of the simulated procedures', () => {
  testCells([
    cellOf('rolling restart without drain', 2, 'ffsplit'),
    cellOf('drain of all nodes at once', 3, 'plain votes', { slow: 'checkpoint', ...FENCING, ...AS_INIT }),
    cellOf('drain and resume', 2, 'a quorum disk'),
    cellOf('drain and resume', 2, 'no provider'),
    cellOf('remove a node', 4, 'last_man_standing', FENCING),
    cellOf('replace a failed node', 2, 'ffsplit', FENCING),
    cellOf('replace each disk', 2, 'two_node', FENCING),
    cellOf('move to new hosts', 1, 'plain votes', AS_INIT),
    cellOf('stop and start all', 3, 'cman', { ...FENCING, ...AS_INIT }),
    cellOf('push', 3, 'weighted votes', AS_INIT),
    cellOf('key rotation', 2, 'allow_downscale'),
    cellOf('recover', 3, 'wait_for_all', FENCING),
    cellOf('stop two nodes at once', 3, 'lms'),
    cellOf('a node returns while another stops', 3, 'lms', FENCING),
    cellOf('stop all in turn, and start all but the last', 4, 'auto_tie_breaker'),
    // A node returns, and its quorum disk registers while it is still catching up.
    cellOf('stop two nodes in turn', 4, 'a quorum disk', { seed: 3559312 }),
    // The node that has returned owes its quorum to the stopping one, until its own quorum disk votes.
    cellOf('a node returns while another stops', 3, 'a quorum disk', { seed: 600101, ...FENCING }),
    // The removal comes before the services have noticed the new node's vote.
    cellOf('move to new hosts', 1, 'auto_tie_breaker', { seed: 3559312 }),
    // The successor dies during the handover.
    cellOf('drain of all nodes at once, with a fault', 2, 'two_node', { seed: 3559312, ...FENCING }),
  ]);
});
