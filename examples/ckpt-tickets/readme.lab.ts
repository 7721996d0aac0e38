import { expect } from 'chai';
import { onlyWhereAllIsRun } from '../../spec-tests/support/effort.js';
import { ExampleRun } from '../../spec-tests/support/example-run.js';

describe('the README of the ticket machine with CKPT', () => {
  let run: ExampleRun;
  before(function () {
    onlyWhereAllIsRun(this);
    run = new ExampleRun('ckpt-tickets');
  });
  after(() => run?.close());

  it('does what it says', async () => {
    const [a, b, ...machines] = run.commands;
    expect(machines).to.have.length(3);
    const daemons = [a!, b!].map(({ command }) => run.start(command));
    for (const daemon of daemons) await daemon.says(/Sync members\[2\]: 1 2[^]*Completed service synchronization/);
    const given: number[] = [];
    for (const [i, { command }] of machines.entries()) {
      const machine = run.start(command);
      await machine.says(/^the last ticket was \d+\n(ticket \d+\n){4}/m);
      await machine.end('SIGKILL');
      const begin = Number(/^the last ticket was (\d+)$/m.exec(machine.text)![1]);
      // One that was written, but not given, is skipped.
      const last = given.at(-1) ?? 0;
      expect(begin).to.be.within(last, last === 0 ? 0 : last + 1);
      given.push(...[...machine.text.matchAll(/^ticket (\d+)$/gm)].map(([, ticket]) => Number(ticket)));
      if (i === 1) await daemons[0]!.end('SIGKILL');
    }
    expect(given.length).to.be.greaterThan(0);
    expect(new Set(given).size, 'no number twice').to.equal(given.length);
  });
});
