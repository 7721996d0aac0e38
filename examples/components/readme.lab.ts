import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the components', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('components');
  });
  after(() => run?.close());

  it('fails over from a process that has stopped confirming its health check', async () => {
    const nodes = run.commands.slice(0, 3).map(({ command }) => run.start(command));
    await Promise.all(
      nodes.slice(0, 2).map((node) => node.says(/(is active|stands by) for safCsi=worker,safSi=shop,/)),
    );
    const [active, standby] = nodes[0]!.text.includes('is active for safCsi') ? nodes : [nodes[1], nodes[0]];
    process.kill(Number(/process (\d+) is active/.exec(active!.text)![1]), 'SIGSTOP');
    await standby!.says(/process \d+ is active/);
    await active!.says(/process \d+ stands by/);
    expect(active!.text).to.match(/did not confirm a health check/);
  });
});
