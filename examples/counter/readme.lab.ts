import { expect } from 'chai';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the counter', () => {
  let run: ExampleRun;
  before(() => (run = new ExampleRun('counter')));
  after(() => run.close());

  it('does what it says', async () => {
    const [a, b, c, first, second, get, watch, ...more] = run.commands;
    expect(more).to.deep.equal([]);
    const nodes = [a!, b!, c!].map(({ command }) => run.start(command));
    for (const node of nodes) await node.says(/Sync members\[3\]: 1 2 3[^]*Completed service synchronization/);
    for (const { command, output } of [first!, second!, get!]) {
      expect(await run.start(command).output(), command).to.equal(output);
    }
    const watcher = run.start(watch!.command);
    // It sees the first addition after it has connected.
    let value = 42;
    while (watcher.text === '') {
      value += 41;
      expect(await run.start(second!.command).output()).to.equal(`${value}`);
    }
    expect(watcher.text).to.match(/^hits \d+\n/);

    // "Stop a node with Ctrl-C, count on the others, start it again: it has their counts."
    await nodes[2]!.end('SIGINT');
    expect(await run.start(second!.command).output()).to.equal(`${value + 41}`);
    const again = run.start(c!.command);
    await again.says(/Sync members\[3\]: 1 2 3[^]*Completed service synchronization/);
    expect(await run.start(get!.command).output()).to.equal(`${value + 41}`);
  });
});
