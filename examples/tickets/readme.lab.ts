import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the ticket machine', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('tickets');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const nodes = run.commands.slice(0, 3).map(({ command }) => run.start(command));
    for (const node of nodes) await node.says(/Sync members\[3\]: 1 2 3[^]*Completed service synchronization/);
    const machines = run.commands.slice(3).map(({ command }) => run.start(command));
    expect(machines).to.have.length(2);
    const tickets = (text: string): number[] =>
      [...text.matchAll(/^ticket (\d+)$/gm)].map(([, ticket]) => Number(ticket));
    const fiveMore = async (): Promise<void> => {
      for (const machine of machines)
        await machine.says(new RegExp(`^(ticket \\d+\n){${tickets(machine.text).length + 5}}`));
    };
    await fiveMore();
    // "Kill all three daemons, and start them again."
    await Promise.all(nodes.map((node) => node.end('SIGKILL')));
    for (const { command } of run.commands.slice(0, 3)) run.start(command);
    await fiveMore();
    const given = machines.flatMap(({ text }) => tickets(text));
    expect(given).to.include(1);
    expect(new Set(given).size, 'no number twice').to.equal(given.length);
  });
});
