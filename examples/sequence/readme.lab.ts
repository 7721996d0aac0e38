import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the sequence', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('sequence');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const [a, b, ...calls] = run.commands;
    expect(calls).to.have.length(4);
    for (const phase of [calls.slice(0, 2), calls.slice(2)]) {
      const daemons = [a!, b!].map(({ command }) => run.start(command));
      for (const daemon of daemons) await daemon.says(/Sync members\[2\]: 1 2[^]*Completed service synchronization/);
      for (const { command, output } of phase) expect(await run.start(command).output()).to.equal(output);
      await Promise.all(daemons.map((daemon) => daemon.end('SIGKILL')));
    }
  });
});
