import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the keeper', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('keeper');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const [a, b, ...more] = run.commands;
    expect(more).to.deep.equal([]);
    const first = run.start(a!.command);
    const second = run.start(b!.command);
    await first.says(/sleep runs here, with pid \d+/);
    await first.end('SIGINT');
    await second.says(/non-primary component/);
    expect(second.text).not.to.match(/runs here/);
    const again = run.start(a!.command);
    await again.says(/sleep runs here, with pid \d+/);
    await again.end('SIGINT');
    await second.end('SIGINT');
  });
});
