import { expect } from 'chai';
import { millisecondsOf } from '../../../../plugins/rgmanager/configuration/findings.js';
import { problemText } from '../../../../plugins/rgmanager/configuration/types.js';
import { TreeBench } from './bench.js';
import { app, disk, read, script, serviceOf, valid } from './documents.js';

const errorsOf = (content: string): string => read(content).errors.map(problemText).join('\n');

/** The rules of the `<rm>` section, by title. */
export const MODEL_RULES: Readonly<Record<string, () => void>> = {
  'children start by level, and the others after them in file order'() {
    const others =
      '<ip address="10.0.0.1"/><lvm name="vg" vg_name="vg"/><netfs name="n" host="h" export="/e" mountpoint="/n"/>';
    const service = serviceOf(
      app('a') +
        script('x') +
        disk('f2') +
        others +
        app('b') +
        disk('g', '', '', 'clusterfs') +
        disk('f1') +
        script('y'),
    );
    const bench = new TreeBench();
    bench.start(service);
    expect(bench.take().replaceAll('start ', '')).to.equal('vg, f2, f1, g, n, 10.0.0.1, x, y, a, b');
    bench.stop(service);
    expect(bench.take().replaceAll('stop ', '')).to.equal('b, a, y, x, 10.0.0.1, n, g, f1, f2, vg');
  },
  "a parent starts before its children and stops after them, by its own agent's levels"() {
    const service = serviceOf(app('p', '', script('x') + '<ip address="10.0.0.1"/>' + app('c', '', app('d'))));
    const bench = new TreeBench();
    bench.start(service);
    bench.stop(service);
    expect(bench.take()).to.equal(
      'start p, start 10.0.0.1, start x, start c, start d, stop d, stop c, stop x, stop 10.0.0.1, stop p',
    );
  },
  'a reference names a global resource of its type'() {
    const resources = `<resources>${app('a', 'port="80"')}</resources>`;
    const [resource] = valid(`${resources}<service name="s"><app ref="a"/></service>`).services[0]!.root.children;
    expect(resource).to.deep.include({ id: 'app:a', parameters: { name: 'a', port: '80', mode: 'plain', group: 's' } });
    expect(errorsOf(`${resources}<service name="s">\n<script ref="a"/></service>`)).to.match(
      /^line 2: .* has no script "a"/,
    );
    expect(errorsOf(`<service name="s">${app('i')}<app ref="i"/></service>`)).to.contain('has no app "i"');
  },
  'primary, unique and required attributes are checked'() {
    const inService = (children: string): string => errorsOf(`<service name="s">${children}</service>`);
    expect(inService('<app/>')).to.equal('line 1: <app>: add the attribute name');
    expect(inService('<script name="x"/>')).to.contain('add the attribute file');
    expect(inService(`${app('a')}\n${app('a')}`)).to.match(/^line 2: .* the app in line 1 has the same name/);
    expect(inService(app('a', 'port="1"') + app('b', 'port="1"'))).to.contain('has the same port');
    expect(inService('<ip address="10.0.0.1"/><ip address="10.0.0.1/24"/>')).to.contain('has the same address');
  },
  'an attribute is inherited from the nearest ancestor, unless it is given'() {
    const inner = disk('inner', '', app('a', '', app('b')) + app('c', 'directory="/own" group="g"'));
    const [a, c] = serviceOf(disk('outer', '', inner)).root.children[0]!.children[0]!.children;
    expect(a!.parameters).to.include({ directory: '/srv/inner', group: 's' });
    expect(a!.children[0]!.parameters).to.include({ directory: '/srv/inner', group: 's' });
    expect(c!.parameters).to.include({ directory: '/own', group: 'g' });
  },
  'maxinstances limits the references'() {
    const twice = (type: string): string =>
      `<resources>${disk('d', '', '', type)}</resources>
      <service name="s"><${type} ref="d"/></service>
      <service name="t"><${type} ref="d"/></service>`;
    expect(errorsOf(twice('fs'))).to.equal(
      'line 3: <fs ref="d">: it is already used in line 2, and may be used only once',
    );
    expect(read(twice('fs')).invalidServices).to.deep.equal(['service:t']);
    expect(valid(twice('clusterfs')).services.map(({ root }) => root.children[0]!.isShared)).to.deep.equal([
      true,
      true,
    ]);
  },
  'a forbidden child is refused'() {
    expect(errorsOf(`<service name="s">${app('a', '', disk('d'))}</service>`)).to.contain('cannot be a child of <app>');
  },
  'resource-defaults replace the defaults of an agent'() {
    const defaults = '<app mode="fast" name="no"><action name="stop" timeout="3"/></app><service recovery="relocate"/>';
    const { services } = valid(
      `<resource-defaults>${defaults}</resource-defaults><service name="s">${app('a') + app('b', 'mode="slow"')}</service>`,
    );
    const { recovery, root } = services[0]!;
    expect(root.children.map(({ parameters }) => parameters['mode'])).to.deep.equal(['fast', 'slow']);
    expect(root.children[0]!.actions.find(({ name }) => name === 'stop')!.timeoutMs).to.equal(3000);
    expect(recovery).to.equal('relocate');
  },
  'an action element overrides one depth or all, or adds a check'() {
    const checksOf = (actions: string): string[] =>
      serviceOf(app('a', '', actions))
        .root.children[0]!.actions.filter(({ name }) => name === 'status')
        .map(({ depth, intervalMs, timeoutMs }) => `${depth} ${intervalMs / 1000} ${timeoutMs / 1000}`);
    expect(checksOf('<action name="status" depth="10" interval="2m"/>')).to.deep.equal(['0 10 5', '10 120 8']);
    expect(checksOf('<action name="status" interval="20"/>')).to.deep.equal(['0 20 5', '10 20 8']);
    expect(checksOf('<action name="status" depth="*" timeout="9"/>')).to.deep.equal(['0 10 9', '10 30 9']);
    expect(checksOf('<action name="status" depth="20" interval="1h"/>')).to.deep.equal([
      '0 10 5',
      '10 30 8',
      '20 3600 0',
    ]);
  },
  'a time is a sum of numbers with suffixes'() {
    const seconds = ['45', '1h30m', '2D', '1w1s', '1y', '1m30', '0.5'].map((text) => millisecondsOf(text)! / 1000);
    expect(seconds).to.deep.equal([45, 5400, 172_800, 604_801, 31_536_000, 90, 0.5]);
    for (const text of ['', '5ms', '-1', 'm', '1,5', '1 h']) expect(millisecondsOf(text), text).to.equal(undefined);
  },
  'the top of a tree is no subtree, and a shared resource is never non-critical'() {
    const place = '<app ref="a" __independent_subtree="2"/>';
    const { services, warnings } = valid(
      `<resources>${app('a')}</resources><service name="s" __independent_subtree="1">${place}</service><service name="t">${place}</service>`,
    );
    expect([services[0]!.root.subtree, services[0]!.root.children[0]!.subtree]).to.deep.equal([
      undefined,
      'independent',
    ]);
    expect(warnings).to.have.length(2);
  },
  'S-Lang event scripts are refused'() {
    expect(errorsOf('<events>\n<event name="e" class="node">notice("x");</event></events>')).to.match(
      /^line 2: <event name="e">: S-Lang event scripts are not supported/,
    );
    expect(errorsOf('<events/>')).to.equal('');
  },
  'a service with an error is left out whole, and the others stay'() {
    const { services, invalidServices } = read(
      `<service name="s">${app('a', '', '<ip address="10.0.0.256"/>')}</service><service name="t"/>
      <service name="u" depend="service:s"/><service name="v">${app('b', '__max_failures="x"')}</service>`,
    );
    expect(services.map(({ name }) => name)).to.deep.equal(['service:t']);
    expect(invalidServices).to.have.members(['service:s', 'service:u', 'service:v']);
  },
};
