import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('bundle', 'core', 'bundle', ['bundle:']);

/** Bugs that make a service's test differ from its deployment. */
export const bundleMutations = [
  mutation('renames-classes', 'names stay', 'coordination/cli/bundle.ts', 'keepNames: true', 'keepNames: false'),
  mutation('counts-sleep', 'a workload may sleep for long', 'sim/fault-run.ts', 'this.sleepingUntil <= began', 'true'),
  mutation(
    'keeps-the-first-version',
    'a workload can deploy a second version',
    'sim/fault-run.ts',
    '!this.deployed.has(code)',
    'false',
  ),
];
