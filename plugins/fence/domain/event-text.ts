import type { Severity } from 'chorale/sdk/engine';
import type { FenceEvent } from './state.js';

/** Failed attempts that are all logged. Of later ones, one in REPEATS_PER_LINE is. */
const FIRST_FAILURES = 3;
const REPEATS_PER_LINE = 100;

/** The log line of an event; undefined for a repeated failure. "fence NAME success" and "fence NAME failed" are fenced's. */
export function logLineOf({ kind, text, count = 1 }: FenceEvent, name: string): [Severity, string] | undefined {
  switch (kind) {
    case 'pending':
      return ['warning', `node ${name} needs fencing: ${text}`];
    case 'fenced':
      return ['notice', `fence ${name} success: ${text}`];
    case 'averted':
      return ['notice', `averting fence of node ${name}: ${text}`];
    case 'unfenced':
      return ['notice', `node ${name} is unfenced: ${text}`];
    case 'failed':
      if (count > FIRST_FAILURES && count % REPEATS_PER_LINE !== 0) return undefined;
      return [
        'error',
        `fence ${name} failed (attempt ${count}): ${text}. Repair the device, or switch the node off by hand and run "chorale fence ack ${name}"`,
      ];
  }
}
