import { spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { MAX_COMPONENTS } from '../../plugins/amf/configuration/limits.js';
import { Operations as Amf } from '../../plugins/amf/operations.js';
import { AdminOperation } from '../../plugins/amf/states.js';
import type { Caller } from './caller.js';
import { DUMP, MEMBERSHIP, STATUS, atOnce, drainAndLeave, fill, ignored, range, row, times } from './row.js';
import type { Scenario } from './row.js';

/** The others are on absent nodes, so that the machine need not run thousands of processes. */
const RUNNING = 50;

function source(seconds: number): { file: string; text: string } {
  const applications = range(MAX_COMPONENTS / 2).map((i) => [
    `a${i}`,
    {
      nodes: i < RUNNING ? ['n1', 'n2'] : ['x1', 'x2'],
      components: { w: { command: `/bin/sleep ${i < RUNNING && i > 0 ? 900 : seconds}` } },
    },
  ]);
  return {
    file: 'amf.json',
    text: JSON.stringify({ startupTimeout: 0, applications: Object.fromEntries(applications) }),
  };
}

export const amf: Scenario = {
  name: 'amf',
  service: 'amf',
  plugins: ['chorale/amf'],
  rows() {
    let one: Caller;
    let components: string[];
    const component = (i: number) => ({ component: components[i]!, recovery: 2 });
    return [
      fill('configure, checked, serving, reported, follow; 5000 components', async (rig) => {
        [one] = (await rig.callers(1)) as [Caller];
        await atOnce(() => one.call(Amf.follow));
        await one.call(Amf.configure, source(900));
        components = range(MAX_COMPONENTS / 2).map((i) => `safComp=w,safSu=n1,safSg=a${i},safApp=a${i}`);
      }),
      row('preview; all components change', () => one.call(Amf.preview, source(901))),
      row('configure; all components change', () => one.call(Amf.configure, source(901))),
      row('administer, progress; 30 locks', () =>
        times(30, async (i) => {
          const request = { operation: AdminOperation.LOCK, name: `safApp=a${RUNNING - 10 + i}` };
          await one.call(Amf.administer, request);
          await one.call(Amf.progress, request);
        }),
      ),
      row('editable, settled, inspect, inspected, move; the requests of a command, 10 times', () =>
        times(10, async (i) => {
          await ignored(one.call(Amf.editable));
          await one.call(Amf.inspect, { agents: [] });
          const unit = `safSu=n2,safSg=a${i},safApp=a${i}`;
          await ignored(one.call(Amf.move, { instance: `safSi=a${i},safApp=a${i}`, unit }));
          await one.call(Amf.settled, { application: `safApp=a${i}` });
        }),
      ),
      row('failed; a process that 40 components monitor exits', async () => {
        const child = spawn('/bin/sleep', ['60']);
        await times(RUNNING - 10, (i) => one.call(Amf.pmStart, { ...component(i), pid: child.pid!, errors: 3 }));
        child.kill();
        await delay(2000);
      }),
      row('errorReport, errorClear, pmStart, pmStop; 300 of each', () =>
        atOnce(async (i) => {
          const monitor = { ...component(i % RUNNING), pid: process.pid, errors: 1, qualifier: 1 };
          await one.call(Amf.pmStart, monitor);
          await ignored(one.call(Amf.pmStop, monitor));
          await ignored(one.call(Amf.errorReport, component(i % RUNNING)));
          await one.call(Amf.errorClear, component(i % RUNNING));
        }),
      ),
      row('track, haStateGet, trackStop; 300 protection groups', () =>
        atOnce(async (i) => {
          const work = `safCsi=w,safSi=a${i},safApp=a${i}`;
          await one.call(Amf.track, { work, changes: true });
          await ignored(one.call(Amf.haStateGet, { ...component(i), work }));
          await one.call(Amf.trackStop, { work });
        }),
      ),
      row('respond, quiescingComplete, register, unregister; 300 of each, refused after their search', () =>
        atOnce(async (i) => {
          for (const operation of [Amf.respond, Amf.quiescingComplete]) await ignored(one.call(operation));
          for (const operation of [Amf.register, Amf.unregister]) await ignored(one.call(operation, component(i)));
        }),
      ),
      row('healthcheckStart, healthcheckConfirm, healthcheckAnswer, healthcheckStop; 300 of each, refused', () =>
        atOnce(async (i) => {
          for (const operation of [Amf.healthcheckStart, Amf.healthcheckConfirm, Amf.healthcheckStop])
            await ignored(one.call(operation, component(i)));
          await ignored(one.call(Amf.healthcheckAnswer));
        }),
      ),
      STATUS,
      DUMP,
      MEMBERSHIP,
      row('departing, control.MAINTAIN, control.LEAVE; a node is drained, resumes, and leaves', drainAndLeave),
      row('tree; 30 of all components', () => times(30, () => one.call(Amf.tree))),
    ];
  },
};
