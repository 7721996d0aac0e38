import { expect } from 'chai';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Lines } from '../../core/cli/lines.js';
import { TestCluster, start } from '../../core/cli/processes.js';
import { AIS_SERVICES as SERVICES, programsOnPage } from '../../system/docs/ais-programs.js';

const ROOT = resolve(import.meta.dirname, '../../..');
const PROGRAMS = new Map(SERVICES.map((name) => [name, programsOnPage(name)[0]!]));

/** Runs all examples at once when it is told to, and says of each how it ended. */
const RUNNER = `
  import { once } from 'node:events';
  const names = ${JSON.stringify(SERVICES)};
  for (const name of names) await import('chorale/' + name);
  console.log('ready');
  await once(process.stdin, 'data');
  const run = (name) => import('./' + name + '.mjs').then(() => 'done', String).then((end) => console.log(name + ': ' + end));
  await Promise.all(names.map(run));
`;

describe('the examples of the AIS services’ reference pages', () => {
  let cluster: TestCluster;
  let directory: string;

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, services: SERVICES.map((name) => `chorale/${name}`) });
    // The time that it takes to notice a dead node is that of a file which says nothing of it.
    for (const id of [1, 2, 3]) cluster.configure(id, ['token: 3000', 'token_coefficient: 650']);
    // Inside the checkout, where chorale is found.
    directory = mkdtempSync(join(ROOT, 'spec-tests/plugins/ais/.readmes-'));
    writeFileSync(join(directory, 'runner.js'), RUNNER);
    for (const [name, { code }] of PROGRAMS) {
      const onNodeOne = code.replace(/(new \w+Library)\(\)/g, "$1({ instance: 'n1' })");
      expect(onNodeOne).to.not.equal(code);
      writeFileSync(join(directory, `${name}.mjs`), onNodeOne);
    }
  });
  after(async () => {
    rmSync(directory, { recursive: true });
    await cluster.close();
  });

  it('work as they stand while the cluster has not noticed yet that a node is dead', async () => {
    const [one, , three] = await cluster.formed();
    const runner = start(join(directory, 'runner.js'), [], cluster.env);
    const heard = new Lines(runner.stdout);
    const errors = new Lines(runner.stderr);
    await heard.find(/^ready$/);
    const mark = one!.log.all.length;
    await three!.kill();
    expect(one!.log.since(mark)).to.not.contain('A new membership');
    runner.stdin.end('go\n');
    await once(runner, 'close');
    expect(errors.all).to.deep.equal([]);
    expect(heard.all).to.include.members(SERVICES.map((name) => `${name}: done`));
    // CLM's page shows a cluster of one node.
    const outputs = [...PROGRAMS].flatMap(([name, { output }]) => (name === 'clm' ? [] : output.trim().split('\n')));
    expect(heard.all).to.include.members([...outputs, 'node 1 is a member']);
    await one!.log.find(/A new membership \(.*\) was formed\. Members left: 3/, mark);
  });
});
