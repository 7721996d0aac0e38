import { expect } from 'chai';
import { valuesOf, type Language, type Mode } from '../../../../plugins/cman/ccs/query.js';
import { cluster, element } from './cluster.js';

const NODE = '/cluster/clusternodes/clusternode';
const root = cluster(
  7,
  element('rm', {}, element('service', { name: 'web' }, element('ip', { address: '192.0.2.1' })), element('vm')),
);

function ask(mode: Mode, language: Language = 'simple') {
  return (query: string): readonly string[] | undefined => valuesOf(root, query, { language, mode });
}

describe('queries of ccs', () => {
  const one = ask('one');
  const list = ask('list');

  it('the simple language: a path of names, numbers and attributes leads to one value', () => {
    expect(one('/cluster/@name')).to.deep.equal(['alpha']);
    expect(one(`${NODE}/@name`)).to.deep.equal(['one.example.com']);
    expect(one(`${NODE}[2]/@name`)).to.deep.equal(['two']);
    expect(one(`${NODE}[@name="two"]/@votes`)).to.deep.equal(['3']);
    expect(one('/cluster/clusternodes/child::*[2]/@nodeid')).to.deep.equal(['2']);
    expect(one('/cluster/rm/service[1]/child::*[1]')).to.deep.equal(['ip=']);
  });

  it('the simple language: lists have attributes in stored order, or the names of children', () => {
    expect(list('/cluster/@*')).to.deep.equal(['name=alpha', 'config_version=7']);
    expect(list('/cluster/rm/child::*')).to.deep.equal(['service=', 'vm=']);
    expect(list(`${NODE}[@name="one.example.com"]/fence/method[@name="power"]/device[1]/@*`)).to.deep.equal([
      'name=apc',
      'port=1',
      'option=a/b]c',
    ]);
  });

  it('the simple language takes the first element of a name, also where only another has the value', () => {
    expect(one(`${NODE}/@votes`)).to.deep.equal([]);
    expect(one(`${NODE}/altname/@name`)).to.deep.equal([]);
    expect(one(`${NODE}/fence/method/device[@option="a/b]c"]/@port`)).to.deep.equal(['1']);
  });

  it('lead to nothing where there is nothing', () => {
    for (const query of ['/cluster/@no', '/cluster/no/@name', `${NODE}[3]/@name`, `${NODE}[0]/@name`, '/no/@name']) {
      expect(one(query), query).to.deep.equal([]);
    }
    expect(one('/cluster/@constructor')).to.deep.equal([]);
    expect(list('/cluster/rm/@*')).to.deep.equal([]);
  });

  it('the simple language has nothing else, and each mode its own endings', () => {
    const neither = ['', '/', 'cluster/@name', '/cluster', '/cluster/', '//cluster/@name', '/cluster//@name', '/@name'];
    neither.push(`${NODE}[@name='two']/@votes`, `${NODE}[@votes]/@name`, `${NODE}[2`, '/cluster/*/@name', 'child::*');
    for (const query of neither) {
      expect(one(query), query).to.equal(undefined);
      expect(list(query), query).to.equal(undefined);
    }
    for (const query of ['/cluster/@*', '/cluster/child::*']) expect(one(query), query).to.equal(undefined);
    for (const query of ['/cluster/@name', '/cluster/child::*[1]']) expect(list(query), query).to.equal(undefined);
  });

  it('of XPath: every way to a value, at any depth, with the usual conditions', () => {
    for (const xpath of [ask('one', 'xpath'), ask('list', 'xpath')]) {
      expect(xpath('/cluster/@name')).to.deep.equal(['alpha']);
      expect(xpath(`${NODE}/@name`)).to.deep.equal(['one.example.com', 'two']);
      expect(xpath('//clusternode/@name')).to.deep.equal(['one.example.com', 'two']);
      expect(xpath(`//clusternode[@name='two']/@votes`)).to.deep.equal(['3']);
      expect(xpath('//clusternode[@votes]/@nodeid')).to.deep.equal(['2']);
      expect(xpath('//clusternode[last()]/@nodeid')).to.deep.equal(['2']);
      expect(xpath('/cluster/*/*[@nodeid][2]/@name')).to.deep.equal(['two']);
      expect(xpath('/cluster/cman/@*')).to.deep.equal(['two_node=1', 'expected_votes=1']);
      expect(xpath('/cluster/rm/child::*')).to.deep.equal(['service=', 'vm=']);
      expect(xpath('/cluster//@address')).to.deep.equal(['192.0.2.1']);
      expect(xpath('//@config_version')).to.deep.equal(['7']);
    }
  });

  it('of XPath: an element is found, with an empty value', () => {
    expect(ask('one', 'xpath')('/cluster/clusternodes')).to.deep.equal(['']);
    expect(ask('one', 'xpath')('/cluster/nothing')).to.deep.equal([]);
  });

  it('refuse the rest of XPath', () => {
    const rest = [
      'count(//clusternode)',
      '/cluster/cman/text()',
      '/cluster/cman/..',
      '/cluster/@name | /cluster/@votes',
    ];
    for (const query of [...rest, '//clusternode[@votes > 1]/@name', '/cluster/parent::*', 'cluster/@name', '']) {
      expect(ask('one', 'xpath')(query), query).to.equal(undefined);
    }
  });

  it('of XPath: what several ways lead to is there once', () => {
    expect(ask('list', 'xpath')('//*//@address')).to.deep.equal(['192.0.2.1']);
  });
});
