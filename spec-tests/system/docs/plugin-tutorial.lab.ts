import { Project } from '../install/project.js';
import { scriptsOf } from './page-scripts.js';

describe('the plugin tutorial', () => {
  let project: Project;
  before(() => (project = new Project()));
  after(() => project.close());

  it('compiles, passes its test and runs as the page says', async () => {
    project.link('protobufjs', '@types/node');
    const programs = ['chorale', 'tsc'].map((name) => `${name}() { '${project.programs[name]!.join("' '")}' "$@"; }`);
    const [, script] = scriptsOf('docs/guides/engines/first-plugin.md');
    // The shell leads its own process group, which includes the node in the background.
    const setUp = ['npx() { "$@"; }', ...programs, "trap '[ $? = 0 ] || kill 0' EXIT"];
    await project.output('bash', '-exc', [...setUp, script].join('\n'));
  });
});
