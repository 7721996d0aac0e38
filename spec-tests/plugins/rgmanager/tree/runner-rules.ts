import { expect } from 'chai';
import type { Migration, Outcome } from '../../../../plugins/rgmanager/node/types.js';
import { TreeBench } from './bench.js';
import { app, disk, serviceOf, valid } from './documents.js';

const INDEPENDENT = '__independent_subtree="1"';
const NON_CRITICAL = '__independent_subtree="non-critical"';
const SHALLOW = '<action name="status" depth="10" interval="0"/>';
const SHARED = `<resources>${disk('g', '', '', 'clusterfs')}</resources>
  <service name="s"><clusterfs ref="g"/>${app('a')}</service><service name="t"><clusterfs ref="g"/>${app('b')}</service>`;

const changes = (calls: string): string => calls.replace(/status \w+( \d+)?(, |$)/g, '').replace(/, $/, '');

/** Ends a resource, and gives the calls that are not checks until the next poll has ended. */
function afterDeath(bench: TreeBench, name: string): string {
  bench.running.delete(`app:${name}`);
  return changes(bench.during(10.1));
}

/** The rules by which a node runs a service, by title. */
export const RUNNER_RULES: Readonly<Record<string, () => void>> = {
  'a start ends at the first failure'() {
    const bench = new TreeBench();
    bench.faults.set('start b', 1);
    expect(bench.start(serviceOf(app('a') + app('b', '', app('c')) + app('d')))).to.deep.equal({
      ok: false,
      reason: 'app:b: start gave 1',
    });
    expect(bench.during(60)).to.equal('start a, start b');
  },
  'a stop continues after a failure, and reports it'() {
    const [bench, service] = TreeBench.started(app('a') + app('b', '', app('c', NON_CRITICAL)));
    bench.faults.set('stop c', 1);
    expect(bench.stop(service)).to.deep.equal({ ok: false, reason: 'app:c: stop gave 1' });
    expect(bench.during(60)).to.equal('stop c, stop b, stop a');
  },
  '"not installed" is a successful stop only of a resource that was not running'() {
    const [bench, service] = TreeBench.started(app('a'));
    bench.faults.set('stop a', 5);
    expect([bench.stop(service).ok, bench.stop(service).ok]).to.deep.equal([false, true]);
  },
  'an urgent stop kills a start or a check that hangs, and waits for a stop'() {
    const [bench, service] = TreeBench.started(app('a') + app('b'));
    bench.faults.set('status a', 'hangs').set('start a', 'hangs');
    bench.during(11);
    expect(bench.stop(service).ok).to.equal(true);
    const outcomes: boolean[] = [];
    bench.runner.start(service, ({ ok }) => outcomes.push(ok));
    expect(bench.during(1)).to.equal('stop b, stop a, start a');
    for (let count = 0; count < 2; count++) bench.runner.stop(service, ({ ok }) => outcomes.push(ok), count > 0);
    expect(bench.during(1)).to.equal('stop b, stop a');
    expect([outcomes, bench.events, bench.active.size]).to.deep.equal([[false, true, true], [], 0]);
  },
  'an orderly stop waits for a start, up to its timeout'() {
    for (const [startMs, waitMs] of [
      [4000, 4000],
      [100_000, 30_000],
    ] as const) {
      const bench = new TreeBench();
      const service = serviceOf(app('a', '', '<action name="start" timeout="30"/>') + app('b'));
      bench.durationMs = () => startMs;
      bench.runner.start(service, () => undefined);
      expect(bench.during(1)).to.equal('start a');
      bench.durationMs = () => 1;
      bench.runner.stop(service, () => undefined);
      expect([bench.during(waitMs / 1000 - 1.1), bench.during(0.2)]).to.deep.equal(['', 'stop b, stop a']);
    }
  },
  'a degraded resource keeps running, with one warning'() {
    const [bench, service] = TreeBench.started(app('a'));
    bench.faults.set('status a', 190);
    expect([changes(bench.during(60)), bench.events, bench.probe(service)]).to.deep.equal(['', [], 'running']);
    expect(bench.logged).to.deep.equal(['service:s: app:a is degraded: status gave 190']);
  },
  'an agent may refuse the stop only if it has refused the start'() {
    const [bench, service] = TreeBench.started(app('a'));
    bench.faults.set('start a', 2).set('stop a', 2);
    expect([bench.stop(service).ok, bench.start(service).ok, bench.stop(service).ok]).to.deep.equal([
      false,
      false,
      true,
    ]);
  },
  'each poll runs the deepest check that is due'() {
    const [bench] = TreeBench.started(app('a') + app('b', '', `${SHALLOW}<action name="status" interval="25"/>`));
    const polls = [9.9, 0.2, 10, 10, 10, 10, 10].map((seconds) => bench.during(seconds));
    const deep = 'status a 10, status b';
    expect(polls).to.deep.equal(['', 'status a', 'status a', deep, 'status a', 'status a', deep]);
  },
  'status_poll_interval and status_child_max apply'() {
    const bench = new TreeBench();
    const services = [...'abcdefgh'].map((name) => `<service name="${name}">${app(name)}</service>`);
    const configuration = valid(services.join(''), 'status_poll_interval="20" status_child_max="3"');
    bench.runner.configure(configuration);
    for (const service of configuration.services) bench.start(service);
    bench.take();
    bench.durationMs = () => 500;
    expect(bench.during(19)).to.equal('');
    expect(bench.during(5).split(', ')).to.have.length(8);
    expect(bench.mostActive).to.equal(3);
  },
  'checks that hang do not keep the others from running'() {
    const bench = new TreeBench();
    bench.runner.configure({ statusPollMs: 10_000, statusChildMax: 1 });
    bench.faults.set('status a', 'hangs');
    for (const service of valid(`<service name="s">${app('a')}</service><service name="t">${app('b')}</service>`)
      .services)
      bench.start(service);
    expect(bench.during(75)).to.contain('status b');
    expect(bench.logged.join()).to.contain('status of app:a is still running after 60 s');
  },
  'a failed check fails the service once'() {
    const [bench] = TreeBench.started(app('a') + app('b') + app('c'));
    bench.running.delete('app:b');
    expect(bench.during(100)).to.equal('status a, status b');
    expect(bench.events).to.deep.equal(['service:s failed: app:b: status gave 7']);
  },
  'an agent with a recover action repairs its resource first'() {
    const [bench] = TreeBench.started(app('a', '', '<action name="recover"/>'));
    expect([afterDeath(bench, 'a'), bench.events]).to.deep.equal(['recover a', []]);
    bench.faults.set('recover a', 1);
    expect([afterDeath(bench, 'a'), bench.events.length]).to.deep.equal(['recover a', 1]);
  },
  '__max_failures ignores failures until they are too many within the time'() {
    const [bench] = TreeBench.started(app('a', '__max_failures="2" __failure_expire_time="1m"'));
    bench.running.clear();
    bench.during(21);
    bench.running.add('app:a');
    bench.during(60);
    bench.running.clear();
    bench.during(20);
    expect(bench.events).to.deep.equal([]);
    bench.during(10);
    expect(bench.events).to.have.length(1);
  },
  'a timeout is enforced only with __enforce_timeouts'() {
    for (const isEnforced of [false, true]) {
      const [bench] = TreeBench.started(app('a', `__enforce_timeouts="${Number(isEnforced)}"`));
      bench.faults.set('status a', 'hangs');
      bench.during(14.9);
      expect(bench.events).to.deep.equal([]);
      bench.during(isEnforced ? 0.2 : 200);
      expect(bench.events).to.deep.equal(isEnforced ? ['service:s failed: app:a: status timed out after 5 s'] : []);
      expect(bench.active.size).to.equal(isEnforced ? 0 : 1);
    }
  },
  'an independent subtree restarts alone'() {
    const [bench] = TreeBench.started(app('a') + app('b', INDEPENDENT, app('c') + app('d', INDEPENDENT)) + app('e'));
    expect(afterDeath(bench, 'c')).to.equal('stop d, stop c, stop b, start b, start c, start d');
    expect(afterDeath(bench, 'd')).to.equal('stop d, start d');
    expect(bench.events).to.deep.equal([]);
  },
  'an independent subtree fails the service beyond its restart limit'() {
    const [bench] = TreeBench.started(app('a', `${INDEPENDENT} __max_restarts="1" __restart_expire_time="30"`));
    expect(afterDeath(bench, 'a')).to.equal('stop a, start a');
    bench.during(40);
    expect(afterDeath(bench, 'a')).to.equal('stop a, start a');
    expect([afterDeath(bench, 'a'), bench.events.length]).to.deep.equal(['', 1]);
  },
  'a subtree that does not stop is not started again'() {
    for (const attributes of [INDEPENDENT, NON_CRITICAL]) {
      const [bench] = TreeBench.started(app('a', attributes, app('b')));
      bench.faults.set('stop b', 1);
      expect(afterDeath(bench, 'a')).to.equal('stop b, stop a');
      expect(bench.events).to.deep.equal(['service:s failed: app:b: stop gave 1']);
    }
  },
  'a non-critical subtree is given up, and convalesces'() {
    const [bench] = TreeBench.started(app('a', '', SHALLOW) + app('b', `${NON_CRITICAL} __max_restarts="1"`, app('c')));
    const convalesce = (): boolean => bench.result<Outcome>((done) => bench.runner.convalesce('service:s', done)).ok;
    expect(afterDeath(bench, 'c')).to.equal('stop c, stop b, start b, start c');
    expect(afterDeath(bench, 'c')).to.equal('stop c, stop b');
    expect([bench.during(20), bench.events]).to.deep.equal(['status a, status a', ['service:s partial']]);
    bench.faults.set('start c', 1);
    expect([convalesce(), bench.take()]).to.deep.equal([false, 'start b, start c, stop c, stop b']);
    bench.faults.clear();
    expect([convalesce(), bench.take()]).to.deep.equal([true, 'start b, start c']);
    expect(bench.events).to.deep.equal(['service:s partial', 'service:s whole']);
    bench.during(10);
    expect(afterDeath(bench, 'c')).to.contain('start c');
  },
  'a non-critical subtree without a restart limit, or that does not start, is given up at once'() {
    const [bench, service] = TreeBench.started(app('a', NON_CRITICAL) + app('b'));
    expect(afterDeath(bench, 'a')).to.equal('stop a');
    bench.stop(service);
    bench.take();
    bench.faults.set('start a', 1);
    expect([bench.start(service).ok, bench.take()]).to.deep.equal([true, 'start a, stop a, start b']);
    expect(bench.events).to.deep.equal(['service:s partial', 'service:s partial']);
  },
  'a subtree that was given up may fail its second stop, unless it runs again'() {
    const stops = (meanwhile: (bench: TreeBench) => void): boolean => {
      const [bench, service] = TreeBench.started(app('a', NON_CRITICAL, app('b')) + app('c'));
      expect(afterDeath(bench, 'a')).to.equal('stop b, stop a');
      bench.faults.set('stop b', 1);
      meanwhile(bench);
      return bench.stop(service).ok;
    };
    expect(stops(() => undefined)).to.equal(true);
    expect(stops((bench) => bench.running.add('app:b'))).to.equal(false);
    expect(stops((bench) => bench.faults.set('status b', 1))).to.equal(false);
    expect(
      stops((bench) => {
        bench.result((done) => bench.runner.convalesce('service:s', done));
        bench.running.clear();
      }),
    ).to.equal(false);
  },
  'a frozen service is not checked, even if a check has begun'() {
    const [bench] = TreeBench.started(app('a', INDEPENDENT));
    bench.durationMs = () => 2000;
    bench.running.clear();
    expect(bench.during(11)).to.equal('status a');
    bench.runner.freeze('service:s', true);
    expect(bench.during(100)).to.equal('');
    bench.runner.freeze('service:s', false);
    expect(changes(bench.during(15))).to.equal('stop a, start a');
  },
  'a shared resource knows its other users, also when they stop at once'() {
    const bench = new TreeBench();
    const { services } = valid(SHARED);
    for (const service of services) bench.start(service);
    for (const service of services) bench.runner.stop(service, () => undefined);
    bench.clock.advance(100);
    const counts = bench.calls.filter(({ resource }) => resource.isShared).map(({ references }) => references);
    expect([counts, bench.running.size]).to.deep.equal([[0, 1, 1, 0], 0]);
  },
  'a probe tells running from stopped and mixed, and changes nothing'() {
    const bench = new TreeBench();
    const service = serviceOf(app('a') + app('b'));
    expect(bench.probe(service)).to.equal('stopped');
    bench.faults.set('status a', 1);
    expect(bench.probe(service)).to.equal('unclear');
    bench.faults.clear();
    bench.running.add('app:b');
    expect(bench.probe(service)).to.equal('mixed');
    bench.running.add('app:a');
    expect([bench.probe(service), changes(bench.take()), bench.during(60)]).to.deep.equal(['running', '', '']);
    bench.runner.adopt(service);
    expect(bench.during(11)).to.equal('status a, status b');
    bench.runner.release(service.name);
    expect(bench.during(60)).to.equal('');
  },
  'a probe that hangs ends as unclear'() {
    const bench = new TreeBench();
    bench.faults.set('status a', 'hangs');
    bench.runner.probe(serviceOf(app('a')), (presence) => bench.events.push(presence));
    bench.during(61);
    expect(bench.events).to.deep.equal(['unclear']);
  },
  'a probe counts a shared resource for the service that runs'() {
    const bench = new TreeBench();
    const { services } = valid(SHARED);
    bench.running.add('clusterfs:g').add('app:a');
    expect(services.map((service) => bench.probe(service))).to.deep.equal(['running', 'stopped']);
    bench.take();
    expect([bench.stop(services[1]!).ok, bench.take()]).to.deep.equal([true, 'stop b']);
    expect([bench.stop(services[0]!).ok, bench.take()]).to.deep.equal([true, 'stop a, stop g']);
  },
  'a probe finds a service partial'() {
    const bench = new TreeBench();
    const service = serviceOf(app('a') + app('b', NON_CRITICAL));
    bench.running.add('app:a');
    expect([bench.probe(service), bench.take()]).to.deep.equal(['running', 'status a, status b']);
    bench.runner.adopt(service);
    expect([bench.during(11), bench.events]).to.deep.equal(['status a', ['service:s partial']]);
  },
  'a migration reports whether the machine still runs'() {
    const bench = new TreeBench();
    const [guest] = valid('<vm name="guest"/>').services;
    const migrate = (): Migration => bench.result((done) => bench.runner.migrate('vm:guest', 'n2', done));
    bench.start(guest!);
    for (const code of [150, 6, 1]) {
      bench.faults.set('migrate guest', code);
      expect(migrate()).to.include({ ok: false, isStillRunning: true });
    }
    bench.running.clear();
    expect(migrate()).to.include({ ok: false, isStillRunning: false });
    bench.faults.clear();
    bench.start(guest!);
    expect([migrate().ok, bench.calls.at(-1)!.target]).to.deep.equal([true, 'n2']);
    bench.take();
    expect(bench.during(100)).to.equal('');
  },
};
