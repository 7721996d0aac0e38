import { expect } from 'chai';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Lines } from '../cli/lines.js';
import { TestCluster, start } from '../cli/processes.js';

const ROOT = resolve(import.meta.dirname, '../..');
const SERVICES = ['clm', 'ckpt', 'evt', 'lck', 'msg', 'tmr'];
const EXAMPLES = ['ais', 'ckpt', 'evt', 'lck', 'msg']
  .map((page) => readFileSync(join(ROOT, `docs/programming/${page}.md`), 'utf8'))
  .flatMap((page) => [...page.matchAll(/```ts\n([^]*?)```/g)].map(([, code]) => code!));

/** Runs all examples at once when it is told to, and says of each how it ended. */
const RUNNER = `
  import { once } from 'node:events';
  const names = ${JSON.stringify(SERVICES)};
  for (const name of names) await import('chorale/' + name);
  console.log('ready');
  await once(process.stdin, 'data');
  const run = (name) => import('./' + name + '.ts').then(() => 'done', String).then((end) => console.log(name + ': ' + end));
  await Promise.all(names.map(run));
  process.exit();
`;

describe('the examples of the AIS services’ reference pages', () => {
  let cluster: TestCluster;
  let directory: string;

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, services: SERVICES.map((name) => `chorale/${name}`) });
    // The time that it takes to notice a dead node is that of a file which says nothing of it.
    for (const id of [1, 2, 3]) cluster.configure(id, ['token: 3000', 'token_coefficient: 650']);
    // Inside the checkout, where chorale is found.
    directory = mkdtempSync(join(ROOT, 'spec-tests/long/.readmes-'));
    writeFileSync(join(directory, 'runner.ts'), RUNNER);
    for (const name of SERVICES) {
      const example = EXAMPLES.find((code) => code.includes(`'chorale/${name}'`));
      const library = /new \w+Library\(\)/;
      expect(example).to.match(library);
      writeFileSync(
        join(directory, `${name}.ts`),
        example!.replace(library, (made) => made.replace('()', "({ instance: 'n1' })")),
      );
    }
  });
  after(async () => {
    rmSync(directory, { recursive: true });
    await cluster.close();
  });

  it('work as they stand while the cluster has not noticed yet that a node is dead', async () => {
    const [one, , three] = await cluster.formed();
    const runner = start(join(directory, 'runner.ts'), [], cluster.env);
    const heard = new Lines(runner.stdout);
    const errors = new Lines(runner.stderr);
    await heard.find(/^ready$/);
    const mark = one!.log.all.length;
    await three!.kill();
    expect(one!.log.since(mark)).to.not.contain('A new membership');
    runner.stdin.write('go\n');
    await once(runner, 'close');
    expect(errors.all).to.deep.equal([]);
    expect(heard.all).to.include.members(SERVICES.map((name) => `${name}: done`));
    expect(heard.all).to.include.members(['I lead', 'paint the fence', 'logged out']);
    await one!.log.find(/A new membership \(.*\) was formed\. Members left: 3/, mark);
  });
});
