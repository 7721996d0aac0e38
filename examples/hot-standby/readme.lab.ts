import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the hot standby', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('hot-standby');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const [a, b, c, put, status, get] = run.commands;
    const nodes = [a!, b!, c!].map(({ command }) => run.start(command));
    await nodes[2]!.says(/Completed service synchronization/);
    await Promise.all(nodes.slice(0, 2).map((node) => node.says(/is active|stands by/)));
    expect(await run.start(put!.command).output()).to.equal(put!.output);
    const pid = /^process (\d+) has 1 sessions$/.exec(await run.start(status!.command).output())![1];
    process.kill(Number(pid), 'SIGKILL');
    expect(await run.start(get!.command).output()).to.equal(get!.output);
  });
});
