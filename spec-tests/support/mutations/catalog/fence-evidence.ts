import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('fence-evidence', 'plugins/fence/evidence', 'evidence', ['fence evidence:']);

/** Bugs in the evidence that a fence method needs (docs/reference/failover/fencing.md). */
export const fenceEvidenceMutations: readonly Mutation[] = [
  mutation(
    'off-counts',
    'a port that is off while its node runs does not count',
    'verdict.ts',
    'needed.find(isOff)',
    'needed.find(() => false)',
  ),
  mutation(
    'not-stored',
    'evidence survives a cold start',
    'file.ts',
    'if (text === this.text) return;',
    'if (text) return;',
  ),
  mutation('not-shared', 'a node with a new disk gets the evidence', 'collector.ts', 'this.table.merge(entries);', ''),
  mutation(
    'damage-presumes',
    'a damaged file presumes nothing',
    'collector.ts',
    'this.configure(LOST)',
    'this.configure(PRESUMED)',
  ),
  mutation('any-plug', 'evidence ends with its plug', 'table.ts', 'plugsOf(use).join()', '0'),
  mutation(
    'dead-node-refutes',
    'only a running node shows that a plug is wrong',
    'collector.ts',
    "(isCurrent || answer.state === 'on')",
    'true',
  ),
  mutation(
    'no-presumption',
    'an earlier configuration keeps fencing',
    'collector.ts',
    'UNKNOWN : PRESUMED',
    'UNKNOWN : UNKNOWN',
  ),
  mutation(
    'unvouched-counts',
    'a new device without status needs the operator',
    'verdict.ts',
    "? 'presumed' : 'none'",
    "? 'presumed' : 'presumed'",
  ),
  mutation(
    'error-presumes',
    'a failing status ends the presumption',
    'collector.ts',
    'return this.table.failed(key, error);',
    'return;',
  ),
  mutation(
    'still-on-counts',
    'a port that stays on has not fenced',
    'checks.ts',
    "if (state === 'off' ||",
    'if (state !== undefined ||',
  ),
  mutation(
    'one-supply',
    'each power supply needs evidence',
    'verdict.ts',
    "port.state === 'switched off'",
    'isOff(port)',
  ),
  mutation(
    'before-unfencing',
    'a port may be off until its node has unfenced itself',
    'collector.ts',
    'if (!this.isFabric(probe)) return true;',
    'if (probe) return true;',
  ),
];
