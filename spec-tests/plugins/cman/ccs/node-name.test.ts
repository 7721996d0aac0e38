import { expect } from 'chai';
import { nodeCalled } from '../../../../plugins/cman/ccs/node-name.js';
import { cluster, element } from './cluster.js';

/** A cluster with these nodes: each name is followed by its `altname`s. */
function called(name: string, ...nodes: readonly string[][]): string | undefined {
  const elements = nodes.map(([own, ...others]) =>
    element('clusternode', { name: own }, ...others.map((other) => element('altname', { name: other }))),
  );
  return nodeCalled(element('cluster', {}, element('clusternodes', {}, ...elements)), name);
}

describe('names of nodes', () => {
  it('are found exactly, without the domain, and by a name in another network', () => {
    const root = cluster(1);
    for (const name of ['one.example.com', 'one', 'ONE', 'one.other.example.com']) {
      expect(nodeCalled(root, name), name).to.equal('one.example.com');
    }
    for (const name of ['two', 'two.example.com', 'two-storage', 'two-storage.example.com']) {
      expect(nodeCalled(root, name), name).to.equal('two');
    }
    expect(nodeCalled(root, 'three')).to.equal(undefined);
  });

  it('prefer the exact one to one of the same host name', () => {
    const nodes = [['db.east'], ['db.west'], ['db']];
    expect(called('db.west', ...nodes)).to.equal('db.west');
    expect(called('db.north', ...nodes)).to.equal('db');
  });

  it('that could be two nodes are none, lest the wrong one be fenced', () => {
    expect(called('db.north', ['db.east'], ['db.west'])).to.equal(undefined);
    expect(called('storage.b', ['a', 'storage.a'], ['b', 'storage.b'])).to.equal('b');
  });

  it('have no domain in an address', () => {
    expect(called('192.0.2.2', ['a', '192.0.2.1'], ['b', '192.0.2.2'])).to.equal('b');
    expect(called('192.0.2.3', ['a', '192.0.2.1'])).to.equal(undefined);
  });
});
