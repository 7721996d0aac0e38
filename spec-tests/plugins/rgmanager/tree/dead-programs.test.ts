import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import type { Processes, ProgramState } from '../../../../core/base/processes.js';
import { FollowedAgents } from '../../../../plugins/rgmanager/agents/followed-agents.js';
import { InstalledAgents } from '../../../../plugins/rgmanager/agents/installed.js';
import { LocalRunner } from '../../../../plugins/rgmanager/node/runner.js';
import { FakeClock } from '../../../support/fake-clock.js';
import { script, serviceOf } from './documents.js';

const [RUNNING, NONE, ENDED, MISSING, STOPPED] = (['running', 'none', 'ended', 'missing', 'dead'] as const).map(
  (kind): ProgramState => ({ kind, text: 'it has ended' }),
);
const KILLED = { kind: 'dead', text: 'it was killed', hasCrashed: true } as const;

interface Status {
  readonly whileStopped: number;
  readonly afterwards: number;
}

/** Starts or adopts a script that was found running. */
function scriptWith(status: Status, action: 'start' | 'adopt' = 'start') {
  const clock = new FakeClock();
  let code = 0;
  let report: (state: ProgramState) => void;
  const start: Processes['start'] = ({ arguments: words }, listener) => {
    clock.timer(() => listener({ kind: 'ended', exitCode: words![0] === 'status' ? code : 0 })).start(1);
    return { signal: () => undefined };
  };
  const follow: Processes['follow'] = (_program, changed) => {
    report = changed;
    return { stop: () => undefined };
  };
  const processes = { start, follow } as Processes;
  const agents = new InstalledAgents({ processes, files: {}, clock, log: silentLogger });
  const failures: string[] = [];
  const events = { failed: (_name: string, reason: string) => failures.push(reason), partial: () => undefined };
  const runner = new LocalRunner(new FollowedAgents(agents, processes), clock, silentLogger, events);
  const service = serviceOf(script('a'));
  runner.probe(service, () => (code = status.whileStopped));
  runner[action](service, () => (code = status.afterwards));
  clock.advance(1000);
  return { clock, failures, runner, report: report! };
}

const HONEST = { whileStopped: 3, afterwards: 1 };
const LOCK_FILE = { whileStopped: 3, afterwards: 0 };
const BLIND = { whileStopped: 0, afterwards: 0 };

describe('rgmanager: the end of the last process of a start', () => {
  for (const [title, status, action, states, outcome] of [
    ['brings the check forward after a crash', HONEST, 'start', [KILLED], /^failed .*exited with code 1$/],
    ['leaves an orderly stop to the regular check', HONEST, 'start', [STOPPED], /^shown .*has ended$/],
    ['is ignored for a job beside an honest status', HONEST, 'start', [ENDED], /^$/],
    ['is shown if the status overlooks it', LOCK_FILE, 'start', [KILLED], /^shown .*was killed$/],
    ['is a failure if the status always succeeds', BLIND, 'start', [STOPPED], /^failed .*has ended$/],
    ['is one for an adopted script too', BLIND, 'adopt', [STOPPED], /^failed .*has ended$/],
    ['is none after a restart from outside', BLIND, 'start', [MISSING, RUNNING], /^$/],
    ['is only shown for what may be a job', BLIND, 'start', [ENDED], /^shown .*background job$/],
    ['leaves such a script unmonitored', BLIND, 'adopt', [NONE], /^shown script:a: not monitored/],
  ] as const)
    it(title, () => {
      const { clock, failures, runner, report } = scriptWith(status, action);
      for (const state of states) {
        report(state!);
        clock.advance(3000);
      }
      const shown = runner.doubts.map(([, { text }]) => `shown ${text}`);
      expect([...failures.map((text) => `failed ${text}`), ...shown].join()).to.match(outcome);
    });
});
