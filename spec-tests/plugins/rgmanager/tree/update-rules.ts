import { expect } from 'chai';
import { builtInTypes } from '../../../../plugins/rgmanager/configuration/built-in-types.js';
import { changesOf } from '../../../../plugins/rgmanager/configuration/diff.js';
import { readConfiguration } from '../../../../plugins/rgmanager/configuration/read.js';
import { rgmanagerType } from '../../../../plugins/rgmanager/configuration/resource-type.js';
import { TreeBench } from './bench.js';
import { APP_METADATA, app, serviceOf, sourceOf, valid } from './documents.js';

/** The calls of an update. The preview must list the same. */
function update(before: string, after: string, attributes = ''): string {
  const [bench, old] = TreeBench.started(before);
  const next = serviceOf(after, attributes);
  const calls = bench.update(next);
  const [change] = changesOf({ services: [old] }, { services: [next] });
  const ids = (action: string): string[] =>
    [...calls.matchAll(new RegExp(`${action} (\\w+)`, 'g'))].map(([, id]) => id!);
  const names = (list: readonly string[] = []): string[] =>
    list.filter((id) => id !== 'service:s').map((id) => id.split(':')[1]!);
  expect([change?.stop, change?.start, change?.reconfigure].map(names)).to.deep.equal(
    ['stop', 'start', 'reconfig'].map(ids),
  );
  return calls;
}

/** The rules of a configuration update, by title. */
export const UPDATE_RULES: Readonly<Record<string, () => void>> = {
  'an update starts a new resource and stops a removed one'() {
    expect(update(app('a') + app('b', '', app('c')) + app('d'), app('a', '', app('e')) + app('d'))).to.equal(
      'stop c, stop b | start e',
    );
  },
  'an update restarts a changed resource with its children'() {
    const tree = (mode: string): string => app('a') + app('b', `mode="${mode}"`, app('c') + app('d')) + app('e');
    expect(update(tree('old'), tree('new'))).to.equal('stop d, stop c, stop b | start b, start c, start d');
  },
  'an update restarts a resource that has moved or inherits another value'() {
    expect(update(app('a', '', app('b')) + app('c'), app('a') + app('c', '', app('b')))).to.equal('stop b | start b');
    const heir = rgmanagerType('/agents/app.sh', APP_METADATA.replace('service%name', 'service%nfslock'));
    const types = builtInTypes().set('app', heir);
    const nfslock = (value: string) =>
      readConfiguration(sourceOf(`<service name="s" nfslock="${value}">${app('a')}</service>`), types);
    expect(changesOf(nfslock('0'), nfslock('1'))[0]!.stop).to.deep.equal(['app:a']);
  },
  'an update reconfigures a resource whose reconfig attributes changed'() {
    expect(update(app('a', 'weight="1"', app('b')), app('a', 'weight="2"', app('b')))).to.equal('| reconfig a');
  },
  'an update that removes attributes without effect restarts nothing'() {
    const service = (attributes: string) =>
      valid(`<service name="s"><ip address="192.0.2.1" ${attributes}/></service>`);
    expect(changesOf(service('family="inet" sleeptime="10"'), service(''))[0]!.stop).to.deep.equal([]);
    expect(changesOf(service('prefer_interface="eth1"'), service(''))[0]!.stop).to.deep.equal(['ip:192.0.2.1']);
  },
  'an update of policies, order or intervals restarts nothing, and applies'() {
    const policies = 'recovery="disable" max_restarts="3" priority="2" autostart="0"';
    expect(update(app('a') + app('b'), app('b') + app('a', '__independent_subtree="1"'), policies)).to.equal('|');
    const [bench] = TreeBench.started(app('a'));
    bench.update(serviceOf(app('a', '', '<action name="status" depth="*" interval="1m"/>')));
    expect([bench.during(55), bench.during(10)]).to.deep.equal(['', 'status a 10']);
  },
  'no check runs between the phases of an update'() {
    const [bench] = TreeBench.started(app('a'));
    bench.runner.stopChanged(serviceOf(app('b')), () => undefined);
    expect([bench.during(100), bench.events]).to.deep.equal(['stop a', []]);
  },
  'an update whose stop fails starts nothing, and the old tree is stopped'() {
    const [bench] = TreeBench.started(app('a') + app('b'));
    const next = serviceOf(app('a') + app('c'));
    bench.faults.set('stop b', 1);
    expect(bench.update(next)).to.equal('stop b |  (failed)');
    expect([bench.stop(next).ok, bench.take()]).to.deep.equal([false, 'stop b, stop a']);
  },
  'an update starts a subtree that was given up only if it has changed'() {
    const tree = (inner: string, outer: string): string =>
      app('a', '__independent_subtree="2"', app('b', '', app('c', `mode="${inner}"`))) + app('d', `mode="${outer}"`);
    const [bench] = TreeBench.started(tree('old', 'old'));
    bench.running.delete('app:a');
    bench.during(11);
    expect(bench.update(serviceOf(tree('old', 'new')))).to.equal('stop d | start d');
    expect(bench.update(serviceOf(tree('new', 'new')))).to.equal('stop c | start a, start b, start c');
    expect(bench.events).to.deep.equal(['service:s partial', 'service:s whole']);
  },
  'a removed service stops, but a removed virtual machine keeps running'() {
    const before = valid(`<service name="s">${app('a')}</service><vm name="guest"/><service name="same"/>`);
    const changes = changesOf(before, valid('<service name="same"/><vm name="new"/>'));
    expect(changes.map(({ service, kind, stop }) => [service, kind, stop])).to.deep.equal([
      ['service:s', 'removed', ['app:a', 'service:s']],
      ['vm:guest', 'removed', []],
      ['vm:new', 'added', []],
    ]);
    expect(before.services.map(({ initOnAdd }) => initOnAdd)).to.deep.equal([true, false, true]);
  },
  'a preview lists a service whose password or domain has changed, and no value'() {
    const version = (password: string, node: string) =>
      valid(`<failoverdomains><failoverdomain name="d"><failoverdomainnode name="${node}"/></failoverdomain></failoverdomains>
        <service name="s" domain="d">${app('a', `password="${password}"`)}</service>`);
    const before = version('one', 'n1');
    const change = { service: 'service:s', kind: 'changed', stop: [], start: [], reconfigure: [] };
    expect(changesOf(before, version('one', 'n2'))).to.deep.equal([change]);
    expect(changesOf(before, version('two', 'n1'))).to.deep.equal([{ ...change, stop: ['app:a'], start: ['app:a'] }]);
  },
};
