import { expect } from 'chai';
import type { ProcessEvent } from 'chorale/sdk';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../../core/daemon/capabilities/local-processes.js';
import { ProcessHelper } from '../../../core/daemon/process-helper/helper.js';
import {
  AdminOperation,
  HealthCheckInvocation,
  PmErrors,
  PmStopQualifier,
  RecommendedRecovery,
  type Amf,
} from '../../../plugins/amf/index.js';
import { Monitors } from '../../../plugins/amf/node/monitors.js';
import { EngineUser } from '../../core/daemon/engine-user.js';
import { AmfCluster, component, unit } from './cluster.js';
import type { ComponentProgram } from './machine.js';
import type { ConformanceTable } from '../ais/rows.js';

const C1 = component('C1');
const { AMF_INVOKED, COMPONENT_INVOKED } = HealthCheckInvocation;
const { COMPONENT_RESTART, COMPONENT_FAILOVER } = RecommendedRecovery;
const odd = (value: unknown): never => value as never;

/** Health checks and passive monitoring. */
export function monitoringRows(table: ConformanceTable): void {
  const checks = (one: ComponentProgram): number[] =>
    one.told.filter(({ name }) => name === 'healthcheck').map(({ at }) => at);
  const start = (at: AmfCluster, amf: Amf, type: HealthCheckInvocation = AMF_INVOKED, key = 'k'): Promise<string> =>
    at.outcome(() => amf.healthcheckStart(C1, key, type, COMPONENT_RESTART));

  table.row(['AMF-HC-01', 'AMF-HC-14', 'AMF-HC-30'], 'a callback each period, the first after one', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    const began = at.ais.cluster.now;
    expect(await start(at, one.amf)).to.equal('OK');
    await at.quiet(350);
    const times = checks(one).map((time) => Math.round((time - began) / 10));
    expect(times).to.deep.equal([10, 20, 30]);
    const [first] = one.told.filter(({ name }) => name === 'healthcheck');
    expect(first!.arguments.slice(0, 2)).to.deep.equal([C1, 'k']);
    expect(at.process('C1')).to.equal(one);
  });
  for (const type of [AMF_INVOKED, COMPONENT_INVOKED])
    it(`leaves a terminating component its time, with a health check of type ${type}`, async () => {
      const healthChecks = { k: { period: 300, maxDuration: 100 } };
      const at = await AmfCluster.of({ component: { healthChecks, terminateCallbackTimeout: 5000 } });
      const one = at.process('C1');
      await at.administer(AdminOperation.LOCK, unit('U1'));
      one.delayMs = () => 2000;
      expect(await start(at, one.amf, type)).to.equal('OK');
      const answered: string[] = [];
      one.answers = (callback) => (answered.push(callback), 'OK');
      await at.administer(AdminOperation.LOCK_INSTANTIATION, unit('U1'));
      await at.quiet(2500);
      expect(answered).to.deep.equal(['componentTerminate']);
      expect(await at.unit('U1')).to.include({ presence: 'UNINSTANTIATED', operational: 'ENABLED' });
    });
  table.row(['AMF-HC-02', 'AMF-HC-11', 'AMF-HC-18'], 'a component that tells by itself', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    expect(await start(at, one.amf, COMPONENT_INVOKED)).to.equal('OK');
    for (let i = 0; i < 10; i++) {
      await at.quiet(80);
      expect(await at.outcome(() => one.amf.healthcheckConfirm(C1, 'k', 'OK'))).to.equal('OK');
    }
    expect(checks(one)).to.deep.equal([]);
    expect(at.process('C1')).to.equal(one);
  });
  table.row(['AMF-HC-03', 'AMF-HC-29'], 'before it registers; both kinds beside each other', async () => {
    const healthChecks = { k: { period: 100, maxDuration: 350 }, other: { period: 100, maxDuration: 350 } };
    const at = await AmfCluster.of(
      { component: { healthChecks } },
      { prepare: ({ machines }) => (machines.get(1)!.behaves = () => 'silent') },
    );
    const one = at.process('C1');
    await at.ais.settled(one.begin(false));
    expect(await start(at, one.amf)).to.equal('OK');
    expect(await start(at, one.amf, COMPONENT_INVOKED, 'other')).to.equal('OK');
    await at.ais.settled(one.amf.componentRegister(C1));
    await at.quiet(60);
    await at.ais.settled(one.amf.healthcheckConfirm(C1, 'other', 'OK'));
    await at.quiet(60);
    expect(checks(one)).to.have.length(1);
    expect(at.process('C1')).to.equal(one);
    // The one that is not confirmed any more fails alone.
    await at.quiet(60);
    expect(at.find('C1')).not.to.equal(one);
  });
  table.row(
    [
      'AMF-HC-04',
      'AMF-HC-05',
      'AMF-HC-06',
      'AMF-HC-07',
      'AMF-HC-08',
      'AMF-HC-09',
      'AMF-HC-10',
      'AMF-HC-12',
      'AMF-HC-13',
    ],
    'what cannot be checked',
    async () => {
      const at = await AmfCluster.of();
      const { amf } = at.process('C1');
      const outcome = (...words: readonly unknown[]): Promise<string> =>
        at.outcome(() => amf.healthcheckStart(...(words as Parameters<Amf['healthcheckStart']>)));
      expect(await start(at, amf)).to.equal('OK');
      expect(await start(at, amf)).to.equal('EXIST');
      expect(await start(at, amf, AMF_INVOKED, 'other')).to.equal('NOT_EXIST');
      expect(await outcome('safComp=none', 'k', 1, 2)).to.equal('NOT_EXIST');
      expect(await outcome(component('C2'), 'k', 1, 2)).to.equal('NOT_EXIST');
      for (const words of [
        [null, 'k', 1, 2],
        [C1, null, 1, 2],
        [C1, '', 1, 2],
        [C1, 'k'.repeat(33), 1, 2],
        [C1, 'k', 0, 2],
        [C1, 'k', 3, 2],
        [C1, 'k', 1, 0],
        [C1, 'k', 1, 8],
      ]) {
        expect(await outcome(...words), JSON.stringify(words)).to.equal('INVALID_PARAM');
      }
      expect(await start(at, at.amf)).to.equal('INIT');
      await at.ais.settled(at.amf.finalize());
      expect(await start(at, at.amf)).to.equal('BAD_HANDLE');
    },
  );
  table.row('AMF-HC-15', 'it answers that it is not well', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    await start(at, one.amf);
    one.answers = (callback) => (callback === 'healthcheck' ? 'ERR_FAILED_OPERATION' : 'OK');
    await at.quiet(150);
    expect(at.process('C1')).not.to.equal(one);
    expect((await at.unit('U1')).assignments[0]!.ha).to.equal('ACTIVE');
  });
  table.row(['AMF-HC-16', 'AMF-HC-17'], 'it does not answer', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    one.answers = (callback) => (callback === 'healthcheck' ? undefined : 'OK');
    await start(at, one.amf);
    await at.quiet(440);
    expect(checks(one)).to.have.length(1);
    expect(at.process('C1')).to.equal(one);
    await at.quiet(20);
    expect(at.find('C1')).not.to.equal(one);
  });
  table.row(['AMF-HC-19', 'AMF-HC-20'], 'it says that it is not well, or nothing', async () => {
    for (const says of [true, false]) {
      const at = await AmfCluster.of();
      const one = at.process('C1');
      await start(at, one.amf, COMPONENT_INVOKED);
      if (says)
        expect(await at.outcome(() => one.amf.healthcheckConfirm(C1, 'k', 'ERR_FAILED_OPERATION'))).to.equal('OK');
      await at.quiet(says ? 20 : 120);
      expect(at.find('C1')).not.to.equal(one);
    }
  });
  table.row(
    ['AMF-HC-21', 'AMF-HC-22', 'AMF-HC-23', 'AMF-HC-24', 'AMF-HC-25', 'AMF-HC-26', 'AMF-HC-27'],
    'confirm and stop',
    async () => {
      const at = await AmfCluster.of();
      const one = at.process('C1');
      const { amf } = one;
      const confirm = (name: unknown, key: unknown, result: unknown = 'OK'): Promise<string> =>
        at.outcome(() => amf.healthcheckConfirm(odd(name), odd(key), odd(result)));
      const stop = (name: unknown, key: unknown): Promise<string> =>
        at.outcome(() => amf.healthcheckStop(odd(name), odd(key)));
      expect(await confirm(C1, 'k', 'ERR_BUSY')).to.equal('INVALID_PARAM');
      expect(await confirm(C1, 'k')).to.equal('NOT_EXIST');
      expect(await stop(C1, 'k')).to.equal('NOT_EXIST');
      await start(at, amf);
      expect(await confirm(C1, 'k')).to.equal('NOT_EXIST');
      for (const call of [confirm, stop]) {
        expect([await call(null, 'k'), await call(C1, null)]).to.deep.equal(['INVALID_PARAM', 'INVALID_PARAM']);
      }
      expect([await stop(C1, 'k'), await stop(C1, 'k'), await stop(C1, 'other')]).to.deep.equal([
        'OK',
        'NOT_EXIST',
        'NOT_EXIST',
      ]);
      await at.quiet(600);
      expect(checks(one)).to.deep.equal([]);
      expect(at.process('C1')).to.equal(one);
    },
  );
  table.row('AMF-HC-28', 'a late answer to a check that was stopped', async () => {
    const at = await AmfCluster.of();
    const one = at.process('C1');
    one.answers = (callback) => (callback === 'healthcheck' ? undefined : 'OK');
    await start(at, one.amf);
    await at.quiet(110);
    await at.ais.settled(one.amf.healthcheckStop(C1, 'k'));
    const asked = one.told.at(-1)!.arguments.at(-1) as bigint;
    expect(await at.outcome(() => one.amf.response(asked, 'ERR_FAILED_OPERATION'))).to.equal('OK');
    await at.quiet();
    expect(at.process('C1')).to.equal(one);
  });
  table.row('AMF-HC-31', 'nobody fails while the cluster finds itself', async () => {
    const at = await AmfCluster.of({ units: 3 });
    const one = at.process('C1');
    await start(at, one.amf);
    at.ais.cluster.crash(3);
    await at.quiet(20_000);
    expect(at.process('C1')).to.equal(one);
  });

  // Monitors a process beside that of the component.
  const monitor = async (at: AmfCluster, errors: number, recovery = COMPONENT_FAILOVER) => {
    const machine = at.machines.get(1)!;
    const { amf } = at.process('C1');
    const process = machine.bystander();
    const outcome = await at.outcome(() => amf.pmStart(C1, process.pid, 0, errors, recovery));
    return { amf, process, outcome };
  };
  const { ZERO_EXIT, NON_ZERO_EXIT, ABNORMAL_END } = PmErrors;
  table.row(
    ['AMF-PM-01', 'AMF-PM-02', 'AMF-PM-03', 'AMF-PM-04', 'AMF-PM-05'],
    'a process ends as was asked for, or otherwise',
    async () => {
      for (const [errors, end, isError] of [
        [NON_ZERO_EXIT, 1, true],
        [NON_ZERO_EXIT, 0, false],
        [ZERO_EXIT, 0, true],
        [ZERO_EXIT, 1, false],
        [ABNORMAL_END, 'SIGKILL', true],
        [ZERO_EXIT | NON_ZERO_EXIT, 'SIGKILL', false],
      ] as const) {
        const at = await AmfCluster.of();
        const { process, outcome } = await monitor(at, errors);
        expect(outcome).to.equal('OK');
        if (typeof end === 'number') process.exit(end);
        else process.signal(end);
        await at.quiet();
        const { ha } = (await at.unit('U2')).assignments[0]!;
        expect(ha, `${errors} and ${end}`).to.equal(isError ? 'ACTIVE' : 'STANDBY');
      }
    },
  );
  table.row('AMF-PM-06', 'a child of a process ends, on a real machine', async () => {
    const user = new EngineUser();
    const helper = new ProcessHelper(`test-${process.pid}`);
    const processes = new LocalProcesses(user, new EventPorts((_event, happen) => happen()), helper);
    const failures: string[] = [];
    const monitors = new Monitors(processes, (_component, _recovery, cause) => failures.push(cause));
    const { listener, next } = user.follow<ProcessEvent>();
    processes.start(
      { program: 'sh', arguments: ['-c', 'sleep 1000 & echo $!; wait; sleep 1000'], output: true },
      listener,
    );
    const { pid } = await next('started');
    const child = Number(new TextDecoder().decode((await next('output')).bytes));
    monitors.start({ component: C1, pid, depth: 1, errors: ABNORMAL_END, recovery: 2, qualifier: 0 });
    // The helper handles requests in order: when it has answered a later one, it has seen the child.
    await new Promise<void>((resolve) => processes.end('nothing', resolve));
    process.kill(child, 'SIGKILL');
    await user.until(() => failures.find((cause) => cause.includes(`process ${child} has ended`)));
    user.end();
  });
  table.row(
    ['AMF-PM-07', 'AMF-PM-08', 'AMF-PM-09', 'AMF-PM-10', 'AMF-PM-11', 'AMF-PM-12'],
    'what can be monitored',
    async () => {
      const at = await AmfCluster.of();
      const { amf } = at.process('C1');
      const { pid } = at.process('C1').process;
      const outcome = (...words: readonly unknown[]): Promise<string> =>
        at.outcome(() => amf.pmStart(...(words as Parameters<Amf['pmStart']>)));
      expect(await outcome(C1, pid, -1, 7, 2)).to.equal('OK');
      expect(await outcome(C1, 99_999, 0, 7, 2)).to.equal('NOT_EXIST');
      expect(await outcome('safComp=none', pid, 0, 7, 2)).to.equal('NOT_EXIST');
      for (const words of [
        [C1, pid, -2, 7, 2],
        [C1, pid, 0, 0, 2],
        [C1, pid, 0, 8, 2],
        [C1, 0, 0, 7, 2],
        [C1, pid, 0, 7, 0],
        [C1, pid, 0, 7, 8],
        [null, pid, 0, 7, 2],
      ]) {
        expect(await outcome(...words), JSON.stringify(words)).to.equal('INVALID_PARAM');
      }
    },
  );
  table.row(['AMF-PM-13', 'AMF-PM-14', 'AMF-PM-15', 'AMF-PM-16'], 'an end of monitoring', async () => {
    const { PROC, ALL_PROCESSES } = PmStopQualifier;
    for (const qualifier of [PROC, ALL_PROCESSES]) {
      const at = await AmfCluster.of();
      const { amf, process } = await monitor(at, NON_ZERO_EXIT);
      const stop = (how: number): Promise<string> =>
        at.outcome(() => amf.pmStop(C1, how as never, process.pid, NON_ZERO_EXIT));
      expect([await stop(0), await stop(4)]).to.deep.equal(['INVALID_PARAM', 'INVALID_PARAM']);
      expect([await stop(qualifier), await stop(qualifier)]).to.deep.equal(['OK', 'NOT_EXIST']);
      process.exit(1);
      await at.quiet();
      expect((await at.unit('U1')).assignments[0]!.ha).to.equal('ACTIVE');
    }
  });
}
