import { defineConditions } from '../../base/conditions.js';

export const SUPERVISION = defineConditions({
  'workload-fencing-withheld': {
    severity: 'critical',
    follows: ['workload-down {name} is wanted'],
    text: 'node {node} has failed to stop {name}, and is not fenced for that, because {obstacle}',
    remedy: 'stop it by hand, or bring the other nodes back',
    notes: 'Recovery [never costs quorum](failover/applications.md#when-a-stop-fails).',
  },
  'workload-failing': {
    severity: 'warning',
    follows: ['workload-down {name} is wanted'],
    text: '{name} has failed {times} on {node}: {cause}; see chorale {manager} history',
    notes:
      'It lasts for a minute after a first [failure](failover/applications.md#repeated-failures), and ten after another.',
  },
  'workload-process-ended': {
    severity: 'warning',
    text: '{name} may not be running on {node}: {cause}',
    remedy: 'restart it, and give it a check',
    notes: 'It lasts until [the program](resources.md#programs-in-the-background) is back, or is recovered.',
  },
  'workload-cannot-start': {
    severity: 'warning',
    follows: ['workload-down {name} is wanted'],
    text: '{name} could not start on {node}: {cause}; correct that, and move it there',
    notes: 'It lasts until a start there succeeds, or [you clear it](failover/applications.md#repeated-failures).',
  },
  'workload-no-carrier': {
    severity: 'warning',
    follows: ['workload-down {name} is wanted'],
    text: 'clients cannot reach {name} on {node}, because {link} has no carrier there; check the cable and the switch',
    notes: 'The work [moves to a node with a carrier](failover/applications.md#a-lost-carrier), if there is one.',
  },
  'workload-frozen': {
    severity: 'warning',
    text: '{name} is frozen, and has no checks, recovery or failover; end that with chorale {manager} unfreeze',
    notes: 'See [maintenance](failover/applications.md#freezing).',
  },
});
