// @slow
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ReleasedPrograms } from './programs.js';
import { RELEASES } from './releases.js';

describe("the programs of each release, compiled with today's package", function () {
  this.timeout(600_000);
  let project: ReleasedPrograms;
  before(() => (project = new ReleasedPrograms()).compile());
  after(() => project.close());

  for (const commit of readdirSync(join(import.meta.dirname, 'programs')))
    it(`${commit}: its services behave as they did`, () => project.output('node', `${commit}/main.js`));

  it('their counter plugins heal a partition', async () => {
    const output = await project.test('counter.test.js', '--grep', 'both halves of a partition');
    expect(output).to.include(` ${RELEASES.length} passing`);
  });
});
