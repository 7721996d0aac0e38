import { defineConditions } from '../../base/conditions.js';

export const MAINTENANCE_CONDITIONS = defineConditions({
  'service-not-ready': {
    severity: 'warning',
    text: 'service {service} is not ready: {obstacle}',
    notes: 'No node can be [drained](cluster/drains.md) meanwhile.',
  },
  'service-catching-up': {
    severity: 'info',
    text: 'service {service} is catching up on {nodes}, whose copy does not count yet: stop other nodes only after "chorale node drain"',
    notes: 'It ends by itself. If it stays, see the status of that node.',
  },
  'node-draining': {
    severity: 'info',
    text: 'node {node} is being drained{progress}: wait, or run "chorale node resume {nodeId}"',
    notes: 'It names what the drain waits for.',
  },
  'node-drained': {
    severity: 'info',
    text: 'node {node} is drained: restart it, or run "chorale node resume {nodeId}"',
    notes: 'The node takes no workloads, and counts as gone for other drains.',
  },
  'node-stopping': {
    severity: 'info',
    text: 'node {node} is stopping: its log shows the progress',
    notes: 'See [what a stop hands over](cluster/drains.md#what-a-stop-hands-over).',
  },
});
