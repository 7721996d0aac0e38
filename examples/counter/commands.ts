import { positive, printable, show, withJson, withService } from 'chorale/sdk/cli';
import type { CommandFamily, JsonOption } from 'chorale/sdk/cli';
import { CounterClient } from './client.js';

/** `chorale counter`. The `chorale` command loads this file on demand; the daemon never does. */
const commands: CommandFamily = (program, { io, daemon }) => {
  const counter = program.command('counter').description('Reads and increments replicated counters.');
  const run = async (name: string, json: JsonOption, work: (client: CounterClient) => Promise<number>) => {
    const value = await withService(daemon(), CounterClient.connect, work);
    show(io, json, { name, value }, () => `${printable(name)} ${value}`);
  };
  withJson(counter.command('get').description('print the value of a counter').argument('<name>')).action(
    (name: string, json: JsonOption) => run(name, json, (client) => client.get(name)),
  );
  withJson(counter.command('add').description('add to a counter').argument('<name>'))
    .argument('[amount]', 'a whole number', positive, 1)
    .action((name: string, amount: number, json: JsonOption) => run(name, json, (client) => client.add(name, amount)));
};

export default commands;
