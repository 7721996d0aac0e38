import { defineConditions } from '../../base/conditions.js';

export const CPG = defineConditions({
  'cpg-senders-held': {
    severity: 'warning',
    text: 'the senders of group {group} are held back: {reader} reads too slowly',
    notes:
      'Fast senders are [slowed down](node/slow-readers.md) for that satellite or `process … on node …`. End it ' +
      'if it hangs.',
  },
  'cpg-reader-behind': {
    severity: 'warning',
    text: 'the messages of group {group} pile up: {reader} reads too slowly',
    notes:
      'Nobody waits for that reader, and it is disconnected at [its limit](node/slow-readers.md#limits). Check its disk and ' +
      'CPU.',
  },
});
