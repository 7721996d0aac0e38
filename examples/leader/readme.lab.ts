import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the leader', function () {
  this.timeout(300_000);
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('leader');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const nodes = run.commands.slice(0, 3).map(({ command }) => run.start(command));
    for (const node of nodes) await node.says(/Sync members\[3\]: 1 2 3[^]*Completed service synchronization/);
    const [before, anna, bert, during, carla, ...more] = run.commands.slice(3);
    expect(more).to.deep.equal([]);
    expect(await run.start(before!.command).output()).to.equal(before!.output);
    const first = run.start(anna!.command);
    await first.says(new RegExp(`^${anna!.output!}$`, 'm'));
    const second = run.start(bert!.command);
    await second.says(new RegExp(`^${bert!.output!}$`, 'm'));
    expect(await run.start(during!.command).output()).to.equal(during!.output);
    // "Kill anna's process."
    await first.end('SIGKILL');
    await second.says(/^bert leads$/m);
    const third = run.start(carla!.command);
    await third.says(new RegExp(`^${carla!.output!}$`, 'm'));
    // "Kill node b."
    await nodes[1]!.end('SIGKILL');
    await third.says(/^carla leads$/m);
    expect(second.text).to.equal('bert stands\nbert leads\nbert leads no more\n');
    // "Bert stands again when node b is back."
    run.start(run.commands[1]!.command);
    await third.end('SIGKILL');
    await second.says(/no more\nbert leads\n$/);
  });
});
