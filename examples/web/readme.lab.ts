import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the web service', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('web');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const [a, b, c, status, page] = run.commands;
    const nodes = [a!, b!, c!].map(({ command }) => run.start(command));
    const port = run.port('8080');
    const served = async (): Promise<string | undefined> => {
      try {
        const response = await fetch(`http://localhost:${port}`);
        return await response.text();
      } catch {
        return undefined;
      }
    };
    const servedBy = async (pattern: RegExp): Promise<string> => {
      for (;;) {
        const text = await served();
        if (text !== undefined && pattern.test(text)) return text;
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    };
    expect(page!.command).to.equal('curl -s localhost:8080');
    const first = await servedBy(/^node \w serves this/);
    const [, name, pid] = /^node (\w) .*process (\d+)/.exec(first)!;
    const tree = await run.start(status!.command).output();
    expect(tree).to.match(new RegExp(`page +fully assigned +${name} +\\w`));
    process.kill(Number(pid), 'SIGKILL');
    const second = await servedBy(new RegExp(`^node [^${name}] serves this`));
    const next = /^node (\w)/.exec(second)![1]!;
    await nodes['abc'.indexOf(next)]!.end('SIGKILL');
    await servedBy(new RegExp(`^node [^${next}] serves this`));
  });
});
