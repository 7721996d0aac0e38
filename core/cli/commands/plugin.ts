import { Option } from 'commander';
import { timeoutOf, withControl, type DaemonChoice } from '../../client/command/context.js';
import { done, positive, revision, show, withJson, type JsonOption } from '../../client/command/options.js';
import { pluginTable } from './status/plugin-table.js';
import type { CommandFamily } from '../../client/command/command-io.js';

/** A large state takes long to read, and the operator restarts the next node when the command ends. */
const RESTART_TIMEOUT_S = 120;

export const pluginFamily: CommandFamily = (program, { io, daemon }) => {
  const plugin = program
    .command('plugin')
    .summary('manage the services of the running node')
    .description('Shows, loads, unloads, restarts and repairs the services of the running node.');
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
    const choice = { ...daemon(), timeout: daemon().timeout ?? RESTART_TIMEOUT_S };
    done(io, json, await withControl(choice, (control) => control.load(name, process.cwd())));
  });
  withJson(
    plugin
      .command('unload')
      .description('unload a service from the running node')
      .argument('<service>', 'service name')
      .option('--force', 'go on although work stops or data is lost'),
  ).action(async (name: string, options: JsonOption & { force?: true }) => {
    const choice = { ...daemon(), timeout: daemon().timeout ?? RESTART_TIMEOUT_S };
    done(io, options, await withControl(choice, (control) => control.unload(name, options)));
  });
  withJson(
    plugin
      .command('restart')
      .description('restart a service, which gets its state from the other nodes')
      .argument('<service>', 'service name')
      .option('--fresh', 'read the plugin from disk again; the members switch to new code when all have it')
      .option('--keep-state', "go on with this node's state in memory, although another node has had a later one")
      .addOption(
        new Option('--discard-state', 'start empty if no other member serves the state').conflicts('keepState'),
      ),
  ).action(async (name: string, options: JsonOption & { fresh?: true; keepState?: true; discardState?: true }) => {
    const keepsState = options.discardState ? false : options.keepState;
    done(io, options, await restartService(daemon(), name, options.fresh === true, keepsState));
  });
  withJson(
    plugin
      .command('skip')
      .description('have all nodes skip the log entry on which a durable service has failed')
      .argument('<service>', 'service name')
      .argument('<revision>', 'the revision that "chorale status" names', revision),
  ).action(async (name: string, revision: number, json: JsonOption) => {
    done(io, json, await withControl(daemon(), (control) => control.skip(name, revision)));
  });
  withJson(
    plugin
      .command('repair')
      .description("replace this node's diverged state of a service with that of the majority")
      .argument('<service>', 'service name')
      .option('--from <node>', 'take the state of the node with this id', positive)
      .addOption(new Option('--keep', "accept this node's state as it is").conflicts('from')),
  ).action(async (name: string, options: JsonOption & { from?: number; keep?: true }) => {
    done(io, options, await withControl(daemon(), (control) => control.repair(name, options)));
  });
};

export function restartService(
  daemon: DaemonChoice,
  service: string,
  fresh: boolean,
  keepsState?: boolean,
): Promise<string> {
  const choice = { ...daemon, timeout: daemon.timeout ?? RESTART_TIMEOUT_S };
  // The answer has to come before the command's own timeout.
  const waitMs = Math.min(Math.ceil(0.8 * timeoutOf(choice)), 2 ** 30);
  return withControl(choice, (control) => control.restart(service, fresh, waitMs, keepsState));
}
