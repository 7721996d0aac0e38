import { expect } from 'chai';
import { parseClusterDocument } from '../../../../core/base/cluster-document.js';
import { cluster } from './cluster.js';

describe('the document of a cluster', () => {
  it('is read as it was written', () => {
    expect(parseClusterDocument(JSON.stringify(cluster(1)))).to.deep.equal(cluster(1));
  });

  const WRONG: readonly (readonly [json: string, says: RegExp])[] = [
    ['', /is not valid JSON/],
    ['{}', /the root .* is not an element/],
    ['["cluster", {}]', /the root .* is not an element/],
    ['["rm", {}, []]', /"rm", not "cluster"/],
    ['["cluster", [], []]', /"cluster" .* no attributes/],
    ['["cluster", {}, {}]', /"cluster" .* has no list/],
    ['["cluster", {"config_version": 1}, []]', /"config_version" of "cluster" .* is 1: give text/],
    ['["cluster", {"name": "a\\u0000b"}, []]', /"name" of "cluster"/],
    ['["cluster", {}, [["rm", {}, [["", {}, []]]]]]', /an element in "rm" .* no name/],
  ];
  for (const [json, says] of WRONG) {
    it(`is refused with what is wrong: ${json}`, () => {
      expect(() => parseClusterDocument(json)).to.throw(says);
    });
  }
});
