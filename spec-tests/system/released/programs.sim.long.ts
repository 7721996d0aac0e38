import { ReleasedPrograms } from './programs.js';

describe("the examples of each supported release, compiled with today's package", function () {
  this.timeout(1_800_000);
  let project: ReleasedPrograms;
  before(() => (project = new ReleasedPrograms()).compile());
  after(() => project.close());

  it('pass all their own tests', () => project.test(/\.(test|sim|lab)\.js$/));
});
