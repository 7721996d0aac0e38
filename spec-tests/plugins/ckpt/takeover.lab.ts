import { canBuild } from '../ais/c-runtime/build.js';
import { takeOver } from './takeover.js';

// The example's own test runs the server in TypeScript.
describe('the hot standby in C', () => {
  (canBuild() ? it : it.skip)('has every acknowledged session after kill -9 of the active server', () =>
    takeOver('C', 1000),
  );
});
