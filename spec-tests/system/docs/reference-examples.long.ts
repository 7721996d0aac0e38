import { expect } from 'chai';
import { readExamples } from '../../../packaging/docs/texts.js';
import { Project } from '../install/project.js';

/** The tests of their pages run the examples that name a file, and that of cfg, because a development node has no link. */
const EXAMPLES = readExamples().filter(({ call, code }) => !code.startsWith('// ') && call !== 'openCfg');

describe('the examples of the API reference', function () {
  this.timeout(600_000);
  let project: Project;
  before('compile', async () => {
    project = new Project();
    project.link('@types/node');
    for (const { call, code } of EXAMPLES) project.write(`${call}.ts`, code);
    const compilerOptions = { target: 'es2022', module: 'nodenext', types: ['node'], skipLibCheck: true };
    project.write('tsconfig.json', JSON.stringify({ compilerOptions }));
    // Examples that run may lack type arguments. The others need more than a development node, and are only compiled.
    const { stdout } = await project.run('tsc');
    for (const { call, output } of EXAMPLES)
      if (output === undefined) expect(stdout, stdout).not.to.include(`${call}.ts(`);
    await project.develop();
  });
  after(() => project.close());

  for (const { call, output } of EXAMPLES.filter(({ output }) => output !== undefined))
    it(`${call} prints its output`, async () =>
      expect(await project.output('node', `${call}.js`)).to.equal(output!.trim()));
});
