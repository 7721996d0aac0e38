import { withControl } from '../../command/context.js';
import { done, show, withJson } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import { pluginTable } from './status/plugin-table.js';
import type { CommandFamily } from '../../command/command-io.js';

export const pluginFamily: CommandFamily = (program, { io, daemon }) => {
  const plugin = program
    .command('plugin')
    .summary('manage the services of the running node')
    .description('Shows, loads, unloads and restarts the services of the running node.');
  withJson(plugin.command('list').description('list the services with their state, clients and message counts')).action(
    async (json: JsonOption) => {
      const { services } = await withControl(daemon(), (control) => control.status());
      show(io, json, services, () => pluginTable(services, io.style).join('\n'));
    },
  );
  withJson(
    plugin
      .command('load')
      .description('load a plugin into the running node')
      .argument('<plugin>', 'a file, a directory or a package name'),
  ).action(async (name: string, json: JsonOption) => {
    done(io, json, await withControl(daemon(), (control) => control.load(name, process.cwd())));
  });
  withJson(
    plugin
      .command('unload')
      .description('unload a service from the running node')
      .argument('<service>', 'service name'),
  ).action(async (name: string, json: JsonOption) => {
    done(io, json, await withControl(daemon(), (control) => control.unload(name)));
  });
  withJson(
    plugin
      .command('restart')
      .description('restart a service, which gets its state from the other nodes')
      .argument('<service>', 'service name')
      .option('--fresh', 'reload the plugin from disk, to upgrade it'),
  ).action(async (name: string, { fresh, json }: JsonOption & { fresh?: true }) => {
    done(
      io,
      { ...(json && { json }) },
      await withControl(daemon(), (control) => control.restart(name, fresh === true)),
    );
  });
};
