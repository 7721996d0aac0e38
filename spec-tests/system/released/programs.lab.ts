import { expect } from 'chai';
import { ReleasedPrograms } from './programs.js';
import { SUPPORTED_RELEASES } from './releases.js';

describe("the examples of each supported release, compiled with today's package", function () {
  this.timeout(600_000);
  let project: ReleasedPrograms;
  before(() => (project = new ReleasedPrograms()).compile());
  after(() => project.close());

  it('their counter plugins heal a partition', async () => {
    const output = await project.test(/counter\.test\.js$/, '--grep', 'both halves of a partition');
    expect(output).to.include(` ${SUPPORTED_RELEASES.length} passing`);
  });
});
