import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MAX_COMPONENTS } from '../../plugins/amf/configuration/limits.js';
import { Operations as Amf, change } from '../../plugins/amf/protocol.js';
import { AdminOperation } from '../../plugins/amf/states.js';
import type { Caller } from './caller.js';
import { fenceDevice } from './fence.js';
import {
  DUMP,
  MEMBERSHIP,
  STATUS,
  atOnce,
  drainAndLeave,
  fill,
  ignored,
  range,
  row,
  succeeds,
  times,
  until,
  type Scenario,
} from './row.js';

/** The others are on absent nodes, so that the machine need not run thousands of processes. */
const RUNNING = 50;

const workOf = (i: number): string => `safCsi=w,safSi=a${i},safApp=a${i}`;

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

/** Puts these applications in the place of the last ones, with the requests of `chorale amf add`. */
async function replaceLast(caller: Caller, added: readonly [name: string, application: object][]): Promise<void> {
  const { file, text, version } = await caller.call(Amf.editable);
  const document = JSON.parse(text) as { applications: object };
  const kept = Object.entries(document.applications).slice(0, -added.length);
  document.applications = Object.fromEntries([...kept, ...added]);
  const { notStored } = await caller.call(Amf.configure, { file, text: JSON.stringify(document), base: version });
  if (notStored !== undefined) throw new Error(notStored);
  await until(async () => (await caller.call(Amf.settled, { application: `safApp=${added[0]![0]}` })).done);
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
          await one.call(Amf.editable);
          await one.call(Amf.inspect, { agents: [], checks: [] });
          const unit = `safSu=n2,safSg=a${i},safApp=a${i}`;
          await ignored(one.call(Amf.move, { instance: `safSi=a${i},safApp=a${i}`, unit }));
          await one.call(Amf.settled, { application: `safApp=a${i}` });
        }),
      ),
      row('editable, configure, settled; an application is added and stored', () =>
        replaceLast(one, [['added', { nodes: ['n1', 'n2'], components: { w: { command: '/bin/sleep 900' } } }]]),
      ),
      row(
        'configure, probed, trials, freeze, history, changes; an agent is probed outside its nodes, and frozen',
        async (rig) => {
          const w = { agent: 'ocf:heartbeat:Dummy', parameters: { state: join(rig.directory, 'dummy.state') } };
          await rig.start(2);
          await replaceLast(one, [['probed', { nodes: ['n1'], components: { w } }]]);
          await until(() => succeeds(one.call(Amf.freeze, { application: 'safApp=probed', on: true })));
          await one.call(Amf.freeze, { application: 'safApp=probed', on: false });
          await times(30, () => Promise.all([one.call(Amf.trials), one.call(Amf.history), one.call(Amf.changes)]));
          await rig.keepLongestTurn();
          await rig.stop(2);
        },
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
          const work = workOf(i);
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
      row('restore; AMF restarts, and takes its configuration from the store', async (rig) => {
        await (await rig.control()).restart('amf');
        [one] = (await rig.callers(1)) as [Caller];
        await until(() => succeeds(one.call(Amf.haStateGet, { ...component(0), work: workOf(0) })));
      }),
      row('register, late; 30 components do not answer their callbacks', async () => {
        const names = range(30).map((i) => `silent${i}`);
        const w = { command: '/bin/sleep 900', category: 'sa_aware', callbackTimeout: 500, commandTimeout: 60_000 };
        await replaceLast(
          one,
          names.map((name) => [name, { nodes: ['n1', 'n2'], components: { w } }]),
        );
        let late = 0;
        one.onNotice = (id, body) => {
          if (id === change.id && change.body.decode(body).text.includes('callback failed or timed out')) late++;
        };
        await one.call(Amf.follow);
        for (const name of names) {
          const registration = { component: `safComp=w,safSu=n1,safSg=${name},safApp=${name}` };
          await until(() => succeeds(one.call(Amf.register, registration)));
        }
        await until(async () => late >= names.length);
      }),
    ];
  },
};

export const amfWithFencing: Scenario = {
  name: 'amf with fencing',
  service: 'amf',
  plugins: ['chorale/amf'],
  clusterConf: (directory) => `${fenceDevice(directory, 0)}<fence_daemon clean_start="1"/>`,
  rows() {
    let one: Caller;
    const isAssignedOnNode2 = () =>
      succeeds(one.call(Amf.haStateGet, { component: 'safComp=w,safSu=n2,safSg=a0,safApp=a0', work: workOf(0) }));
    return [
      fill('configure; 5000 components on two nodes', async (rig) => {
        await rig.start(2);
        [one] = (await rig.callers(1)) as [Caller];
        await one.call(Amf.configure, source(900));
        await until(isAssignedOnNode2);
      }),
      row('fenced, fence.demand; a node outside the fence domain is lost with its components', async (rig) => {
        await (await rig.control(2)).unload('fence', { force: true });
        await rig.keepLongestTurn();
        await rig.stop(2);
        await until(async () => !(await isAssignedOnNode2()));
      }),
    ];
  },
};
