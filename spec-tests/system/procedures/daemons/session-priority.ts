import { existsSync, readFileSync, writeFileSync } from 'node:fs';

const AUTOGROUP = '/proc/self/autogroup';

/**
 * With autogroups, Linux divides the CPUs among sessions, and a nice value counts only within one. All daemons and clients of a test
 * share a session, so together they would get no more than a single validator or agent, which has its own.
 */
export function raiseSessionPriority(suite: Mocha.Suite, nice: number): void {
  let previous: string | undefined;
  suite.beforeAll(() => {
    previous = existsSync(AUTOGROUP) ? /nice (-?\d+)/.exec(readFileSync(AUTOGROUP, 'utf8'))?.[1] : undefined;
    if (previous !== undefined) writeFileSync(AUTOGROUP, `${nice}`);
  });
  suite.afterAll(() => {
    if (previous !== undefined) writeFileSync(AUTOGROUP, previous);
  });
}
