import { expect } from 'chai';
import { runChecks, type Check } from './static-checks.js';

const checkOf = (line: string): Check => ({ title: line, command: ['sh', '-c', line] });
const run = (limitMs: number, ...checks: Check[]) =>
  runChecks(checks, new AbortController().signal, performance.now() + limitMs, () => undefined);

describe('the static checks of npm run verify', () => {
  it('stop at the time limit, and name those without a result', async () => {
    const left = ['sleep 600; true', 'true'];
    expect(await run(50, ...left.map(checkOf))).to.deep.equal({ failed: [], left });
  });

  it('continue after a failure, but not after that of a build', async () => {
    const build: Check = { ...checkOf('exit 2'), isBuild: true };
    const result = await run(600_000, checkOf('true'), checkOf('exit 1'), build, checkOf('exit 3'));
    expect(result).to.deep.equal({ failed: ['exit 1', 'exit 2'], left: ['exit 3'] });
  });
});
