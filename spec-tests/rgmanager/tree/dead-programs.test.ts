import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import type { ProcessEnd, Processes } from '../../../core/base/processes.js';
import { BlindChecks } from '../../../plugins/rgmanager/agents/blind-checks.js';
import { InstalledAgents } from '../../../plugins/rgmanager/agents/installed.js';
import { LocalRunner } from '../../../plugins/rgmanager/node/runner.js';
import { FakeClock } from '../../support/fake-clock.js';
import { script, serviceOf } from './documents.js';

const KILLED = { signal: 'SIGKILL', last: 'detached' } as const;

interface Status {
  readonly whileStopped: number;
  readonly afterwards: number;
}

/** Starts or adopts a script that was found running. */
function scriptWith(status: Status, action: 'start' | 'adopt' = 'start') {
  const clock = new FakeClock();
  let code = 0;
  let exit: ((end: ProcessEnd) => void) | undefined;
  const start: Processes['start'] = ({ arguments: words, reportsLastExit }, listener) => {
    clock.timer(() => listener({ kind: 'ended', exitCode: words![0] === 'status' ? code : 0 })).start(1);
    if (reportsLastExit === true) exit = (end) => listener({ kind: 'ended', ...end });
    return { signal: () => undefined };
  };
  const agents = new InstalledAgents({ processes: { start } as Processes, files: {}, clock, log: silentLogger });
  const failures: string[] = [];
  const events = { failed: (_name: string, reason: string) => failures.push(reason), partial: () => undefined };
  const lines: string[] = [];
  const log = { ...silentLogger, log: (_severity: string, line: string) => void lines.push(line) };
  const runner = new LocalRunner(new BlindChecks(agents, clock, log), clock, silentLogger, events);
  const service = serviceOf(script('a'));
  runner.probe(service, () => (code = status.whileStopped));
  runner[action](service, () => (code = status.afterwards));
  clock.advance(1000);
  return { clock, failures, lines, exit };
}

/** Ends the script's last process. Returns the failures long before its next regular check. */
function failuresAfter(end: ProcessEnd, status: Status): string {
  const { clock, failures, exit } = scriptWith(status);
  exit!(end);
  clock.advance(3000);
  return failures.join();
}

describe('rgmanager: the end of the last process of a start', () => {
  it('brings the check forward', () => {
    expect(failuresAfter(KILLED, { whileStopped: 3, afterwards: 1 })).to.contain('exited with code 1');
  });

  it('is no failure if an honest status finds the program restarted', () => {
    expect(failuresAfter(KILLED, { whileStopped: 3, afterwards: 0 })).to.equal('');
  });

  for (const [title, whileStopped, action, end, count] of [
    ['once if a status that always succeeds has no process', 0, 'start', { exitCode: 0, last: 'none' }, 1],
    ['once if such a script was adopted', 0, 'adopt', undefined, 1],
    ['not while its process runs', 0, 'start', undefined, 0],
    ['not with an honest status', 3, 'start', { exitCode: 0, last: 'none' }, 0],
  ] as const)
    it(`is logged as not monitored: ${title}`, () => {
      const { clock, failures, lines, exit } = scriptWith({ whileStopped, afterwards: 0 }, action);
      if (end !== undefined) exit!(end);
      clock.advance(200_000);
      expect([failures, lines.length]).to.deep.equal([[], count]);
    });

  it('is a failure if the status always succeeds, unless it was a brief job', () => {
    const always = { whileStopped: 0, afterwards: 0 };
    expect(failuresAfter(KILLED, always)).to.equal('script:a: its last process has ended');
    expect(failuresAfter({ exitCode: 0, last: 'detached' }, always)).to.equal('');
  });
});
