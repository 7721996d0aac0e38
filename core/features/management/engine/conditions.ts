import { defineConditions } from '../../../base/conditions.js';

export const MANAGEMENT = defineConditions({
  'config-behind': {
    severity: 'warning',
    text: 'this node has an old configuration, and cannot take over the latest: {problem}',
    notes: 'It missed a push. Correct the cause; it retries by itself.',
  },
});
