import { defineConditions } from '../base/conditions.js';

export const REPLICATION = defineConditions({
  'durable-awaits-absent-node': {
    severity: 'critical',
    text: 'service {name} is unavailable: {cause}',
    notes:
      'An absent node or a lost disk may have the latest changes: see [when a service ' +
      'waits](data/durable-state.md#when-a-service-waits). This is the only loss that `chorale recover` accepts.',
  },
  'durable-states-conflict': {
    severity: 'critical',
    text: 'service {name} is unavailable: {cause}',
    notes:
      'The states of the members do not descend from each other: [choose ' +
      'one](data/durable-state.md#when-a-service-waits). If this node has diverged, [repair it](data/diverged-state.md).',
  },
  'durable-unavailable': {
    severity: 'critical',
    text: 'service {name} is unavailable: {cause}',
    notes:
      'See [when a service waits](data/durable-state.md#when-a-service-waits). If too few nodes run it, upgrade them.',
  },
  'durable-diverged': {
    severity: 'critical',
    text: 'service {name} has diverged on {nodes}; run there: chorale plugin repair {name}',
    notes: 'It does not serve there.',
  },
  'durable-states-differ': {
    severity: 'critical',
    text: 'service {name} has diverged, since {difference}, and does not serve here; {remedy}',
    notes: 'No state has a majority: see [nodes that differ](data/diverged-state.md#nodes-that-differ).',
  },
  'durable-replay-differs': {
    severity: 'critical',
    text: 'service {name} may have diverged, since {doubt}; restore the previous code, or run: chorale plugin repair {name} --keep',
    notes: 'A [replay](data/diverged-state.md#a-replay-that-changes-history) gave another result.',
  },
  'durable-refuses-changes': {
    severity: 'critical',
    text: 'service {name} refuses changes: {cause}',
    notes: 'Too many disks are full or failing.',
  },
  'durable-state-damaged': {
    severity: 'warning',
    text: 'the stored state of service {name} on node {node} is damaged: {damage}; check the disk',
    notes: 'The node fetches it from the others.',
  },
  'durable-disk-failing': {
    severity: 'warning',
    text: 'the disk of service {name} on node {node} is {state}, so the node does not count towards commits; free space or check the disk',
    notes: 'The node [serves from memory](data/durable-state.md#a-lost-damaged-full-or-slow-disk).',
  },
  'durable-member-not-counting': {
    severity: 'warning',
    text: 'a member does not count for service {name}: {cause}; see the status there',
    notes:
      'Its disk fails, or the service has failed or is not loaded there. [Fewer nodes may ' +
      'fail](cluster/drains.md#how-many-nodes-may-fail) meanwhile.',
  },
  'durable-disk-nearly-full': {
    severity: 'warning',
    text: 'the state of service {name} nearly fills the disk of node {node}; delete data or add space',
    notes: 'Additions will be [refused](data/durable-state.md#a-state-that-fills-the-disks).',
  },
  'memory-state-unavailable': {
    severity: 'critical',
    text: 'service {name} is unavailable: {cause}',
    notes: 'The node has quorum, but a service in memory [waits](ais/common.md#when-a-quorate-node-waits).',
  },
  'memory-diverged': {
    severity: 'critical',
    text: 'service {name} has diverged on {nodes}; run there: chorale plugin repair {name}',
    notes: 'Its [state in memory](data/diverged-state.md#state-in-memory) does not serve there.',
  },
  'memory-states-differ': {
    severity: 'critical',
    text: 'service {name} has diverged, since {difference}, and does not serve here; {remedy}',
    notes: 'See [state in memory](data/diverged-state.md#state-in-memory).',
  },
  'memory-merge-failed': {
    severity: 'critical',
    text: 'service {name} has diverged, since {difference} after a merge; report it, and run: chorale plugin repair {name}',
    notes: 'The [manager](data/diverged-state.md#the-managers) goes on.',
  },
  'plugin-code-differs': {
    severity: 'critical',
    text:
      'service {name} runs {code}, and does not serve on {nodes}, where the files have {others}; install the same files on all ' +
      'nodes, and run on each: chorale plugin restart {name} --fresh',
    notes: 'Only [one code](plugins/common.md#upgrading-a-plugin) serves at a time.',
  },
  'plugin-code-missing': {
    severity: 'warning',
    text: 'service {name} does not serve on {nodes}, where its deployed code is not loaded; if this lasts, see: chorale service list',
    notes:
      'A node that starts or returns loads the [deployed code](plugins/common.md#upgrading-a-plugin) when it has quorum.',
  },
  'plugin-upgrade-unfinished': {
    severity: 'warning',
    text: 'service {name} runs {code} until all members have {next}; install that on {nodes}, and run there: chorale plugin restart {name} --fresh',
    notes: 'All members [switch together](plugins/common.md#upgrading-a-plugin).',
  },
  'quorum-not-required': {
    severity: 'info',
    text: 'service {name} would serve without quorum on {nodes}; remove "require_quorum: no" there, or finish the upgrade',
    notes: 'The [guarantees](ais/common.md#quorum) hold only if all nodes require quorum.',
  },
  'limit-differs': {
    severity: 'warning',
    text: '{setting} is {values}; {value} applies: set the same value on all nodes',
    notes: 'The members have different limits for CKPT, EVT, LCK or MSG, or different [budgets](data/budgets.md).',
  },
  'budget-nearly-full': {
    severity: 'warning',
    text: '{subject} uses {percent} % of its {limit}',
    notes: 'It begins at 80 % of the [budget](data/budgets.md). At 100 %, changes that need more room are refused.',
  },
  'budget-awaits-upgrade': {
    severity: 'info',
    text: '{setting} has no effect until each listed node has joined the ring since its upgrade',
    notes:
      'The log remembers an absent node that knew no [budget](data/budgets.md), so fixed limits apply. Start it, or remove it.',
  },
});
