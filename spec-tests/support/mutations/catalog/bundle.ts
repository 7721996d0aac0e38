import { mutationsOf } from '../mutation.js';

const mutation = mutationsOf('bundle', 'core', 'bundle', ['bundle:']);

/** Bugs that make a service's test differ from its deployment. */
export const bundleMutations = [
  mutation(
    'renames-classes',
    'names stay',
    'features/coordination/cli/bundle.ts',
    'keepNames: true',
    'keepNames: false',
  ),
  mutation(
    'counts-sleep',
    'a workload may sleep for long',
    'sdk/testing/fault-run.ts',
    'this.sleepingUntil <= began',
    'true',
  ),
  mutation(
    'keeps-the-first-version',
    'a workload can deploy a second version',
    'sdk/testing/fault-run.ts',
    '!this.deployed.has(code)',
    'false',
  ),
];
