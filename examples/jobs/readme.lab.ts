import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the jobs', function () {
  this.timeout(180_000);
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('jobs');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const nodes = run.commands.slice(0, 3).map(({ command }) => run.start(command));
    for (const node of nodes) await node.says(/Sync members\[3\]: 1 2 3[^]*Completed service synchronization/);
    const [yard, fence, status, first, second, ...more] = run.commands.slice(3);
    expect(more).to.deep.equal([]);
    for (const { command, output } of [yard!, fence!]) expect(await run.start(command).output()).to.equal(output);
    // "Kill node a."
    await nodes[0]!.end('SIGKILL');
    expect(await run.start(status!.command).output()).to.equal(status!.output);
    const killed = run.start(first!.command);
    await killed.says(/\n/);
    await killed.end('SIGKILL');
    expect(await killed.output()).to.equal(first!.output);
    const worker = run.start(second!.command);
    for (const done of [/^done: sweep the yard$/m, /^done: paint the fence$/m]) await worker.says(done);
    expect(worker.text.split('\n')).to.include(second!.output);
  });
});
