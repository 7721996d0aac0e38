import { defineConditions } from 'chorale/sdk/engine';

export const RGMANAGER = defineConditions({
  'rgmanager-starts-nothing': {
    severity: 'critical',
    follows: [
      'quorum-lost',
      'fence-stuck',
      'fence-pending',
      'fence-awaits-boot',
      'fence-victim-on-ring',
      'fence-unfencing-failed',
      'fence-watchdog-failed',
    ],
    text: 'this node starts no service, because {obstacle}',
    notes: '`chorale rgmanager explain SERVICE` shows the other nodes.',
  },
  'rgmanager-awaits-node': {
    severity: 'critical',
    follows: ['node-absent'],
    text: 'the services of {node} wait until it {event}',
    notes:
      'They wait until it `is fenced or returns`: see `chorale fence status`. If that node is on the ring, they ' +
      'wait until it `loads chorale/rgmanager again`.',
  },
  'rgmanager-leftover-active': {
    severity: 'critical',
    text: '{node} may still run {what}, which the configuration no longer has: {reason}',
    notes:
      'Unfreeze it, or correct the file or agent; the stop repeats every 30 s. Otherwise stop it by hand, remove ' +
      'its start record, and restart the daemon.',
  },
  'rgmanager-stop-failed': {
    severity: 'critical',
    follows: ['workload-down {service} is wanted'],
    text: '{service} has failed to stop on {node}',
    remedy: 'run "chorale fence node" for that node, or stop the service by hand, then disable and enable it',
  },
  'rgmanager-check-overdue': {
    severity: 'warning',
    text: 'the check of {resource} on this node has exceeded its timeout, so the resource may hang',
    remedy: 'restart its service, and set __enforce_timeouts="1" to have such a check fail',
  },
  'rgmanager-without-fencing': {
    severity: 'warning',
    text: 'the services of a failed node will not move: load chorale/fence, or set <rm fencing="no">',
    notes: 'See the [setup](failover/resource-manager.md#setting-it-up).',
  },
  'rgmanager-config-invalid': {
    severity: 'warning',
    text: 'configuration {version} of {node} is invalid: {error}',
    notes: '`choraled -t` shows the line.',
  },
  'rgmanager-config-differs': {
    severity: 'warning',
    follows: ['cman-config-differs'],
    text: 'configuration {version} of {node} is not in effect until all nodes have the same',
    remedy: 'copy the file to all nodes, and reload',
  },
  'rgmanager-node-ineligible': {
    severity: 'warning',
    text: '{node} cannot run {services}, because {reason}',
    notes: 'That node is [ineligible](failover/applications.md#records-of-the-resource-manager) until the cause ends.',
  },
  'rgmanager-locked': {
    severity: 'info',
    text: 'services are locked, and none starts',
    remedy: 'run "chorale rgmanager unlock"',
  },
});
