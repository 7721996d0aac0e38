import { defineConditions } from '../../../base/conditions.js';

export const DEFINED = defineConditions({
  'defined-version-missing': {
    severity: 'critical',
    text: '{problem}',
    notes: 'It reads `the state of service … needs version …, which no member runs`. Calls wait meanwhile.',
  },
  'defined-migration-failed': {
    severity: 'critical',
    text: '{problem}',
    notes: 'It reads `the migration of service … from version … has failed with …`. The state is unchanged.',
  },
  'defined-code-outdated': {
    severity: 'warning',
    text: 'this node runs version {installed}, and the state has version {version}: upgrade it',
    notes: 'Other members run the handlers meanwhile.',
  },
  'defined-timer-handler-missing': {
    severity: 'warning',
    text: '{warning}',
    notes:
      'It reads `version … lacks the handler …`. Such [timers](services/definition.md#timers) wait, and use ' +
      'no attempt.',
  },
  'defined-timers-retried': {
    severity: 'warning',
    text: '{timers} will be tried again, such as one of {example}',
    notes: 'It lasts while [timers](services/definition.md#timers) wait for another attempt.',
  },
  'defined-timers-failed': {
    severity: 'warning',
    text: '{timers} failed, such as one of {example}: see "chorale service failed {name}"',
    notes: 'It lasts while failed [timers](services/definition.md#timers) are kept.',
  },
  'defined-settings-missing': {
    severity: 'warning',
    text: 'node {node} runs no effects, because {problem}',
    notes: 'Other members run the [effects](services/effects.md#where-effects-run). If none can, they wait.',
  },
  'defined-effects-delayed': {
    severity: 'warning',
    text: '{count} effects are due, the next one for {time}: see "chorale service timers {name}"',
    notes: 'It lasts while an [effect](services/effects.md) has waited over five minutes for its first run.',
  },
  'defined-handler-incident': {
    severity: 'warning',
    text: 'on node {node}, {text}',
    notes:
      'A handler was slow, has [exceeded a limit](services/definition.md#threads-and-limits) or has left an ' +
      'uncaught error. The warning lasts ten minutes.',
  },
  'deployment-not-running': {
    severity: 'warning',
    text: 'the deployed service {name} does not run on this node, because {problem}',
    notes: 'The node tries again by itself.',
  },
  'deployment-not-deleted': {
    severity: 'warning',
    text: 'service {name} was removed, but {problem}',
    notes: 'Its state remains on this node until the cause is corrected.',
  },
});
