import { setTimeout as sleep } from 'node:timers/promises';
import { outageCondition, printedConditions } from 'chorale/sdk/internal';
import {
  CommandError,
  CommandExit,
  countOption,
  plainJson,
  show,
  withExamples,
  withJson,
  type Command,
  type CommandContext,
  type CommandFamily,
  type CountOption,
  type JsonOption,
} from 'chorale/sdk/cli';
import { problemText } from '../configuration/types.js';
import { fullNameOf, type ManagerEvent, type ManagerStatus, type Preview } from '../types.js';
import { follow, query } from './connection.js';
import { eventLine, explanationText, previewText, statusText } from './lines.js';
import { addRequests } from './requests.js';

/** `watch` asks for the status this often, to notice that the daemon has ended. */
const POLL_MS = 1000;

const rgmanagerFamily: CommandFamily = (program, context) => {
  const family = program
    .command('rgmanager')
    .summary('the resource manager')
    .description(
      'Shows and controls the services of <rm> in cluster.conf, as clustat and clusvcadm do. It needs the service chorale/rgmanager.',
    );
  withExamples(family, [
    [
      'Move a service, and see why it runs there:',
      ['chorale rgmanager relocate web n2', 'chorale rgmanager explain web'],
    ],
    ['See what a new configuration would stop and start:', ['chorale rgmanager preview cluster.conf.new']],
  ]);
  addStatus(family, context);
  addEvents(family, context);
  addRequests(family, context);
  addPreview(family, context);
};

export default rgmanagerFamily;

function addStatus(family: Command, context: CommandContext): void {
  const { io, finish } = context;
  withJson(family.command('status', { isDefault: true }))
    .summary('nodes and services (the default)')
    .description(
      'Shows the state of each node and service. It exits with 4 without quorum, if there is a warning, or if the named service does not run.',
    )
    .argument('[service]', 'show only this service')
    .action(async (name: string | undefined, json: JsonOption) => {
      const all = await query(context, (client) => client.status());
      const services = name === undefined ? all.services : [serviceOf(all, name)];
      const outages = services.flatMap((one) => (one.outage ? outageCondition(one.name, one.outage) : []));
      const { conditions = [], ...rest } = all;
      const status = { ...rest, services, ...printedConditions([...outages, ...conditions]) };
      show(io, json, status, () => statusText(status, io.style));
      const isWell =
        name === undefined
          ? status.warnings.length === 0
          : ['started', 'migrating'].includes(status.services[0]!.state);
      if (!isWell || !status.quorate) finish(CommandExit.UNHEALTHY);
    });
  withJson(family.command('explain'))
    .summary('why a service is where it is')
    .description("Shows the reason for a service's state, whether each node may run it, and its latest events.")
    .argument('<service>', 'its name; a virtual machine is vm:NAME')
    .action(async (name: string, json: JsonOption) => {
      const [status, explanation] = await query(context, async (client) => {
        const all = await client.status();
        return [all, await client.explain(serviceOf(all, name).name)] as const;
      });
      show(io, json, explanation, () => explanationText(explanation, status, io.style));
    });
}

function serviceOf({ services }: ManagerStatus, name: string): ManagerStatus['services'][number] {
  const found = services.find((service) => service.name === fullNameOf(name));
  if (found !== undefined) return found;
  const text = `there is no ${fullNameOf(name)}: "chorale rgmanager status" lists the services`;
  throw new CommandError(CommandExit.FAILED, text, 'CS_ERR_NOT_EXIST');
}

function addEvents(family: Command, context: CommandContext): void {
  const { io } = context;
  withJson(family.command('history'))
    .summary('past events')
    .description('Shows up to 500 past events of the cluster, oldest first.')
    .action(async (json: JsonOption) => {
      const events = await query(context, (client) => client.history());
      show(io, json, events, () => events.map((event) => eventLine(event, io.style)).join('\n') || 'no events');
    });
  withJson(family.command('watch'), 'print each event as JSON on one line')
    .summary('follow the events')
    .description('Prints each event when it happens, until Ctrl-C.')
    .addOption(countOption('end after this many events'))
    .action(async ({ json, count = Infinity }: JsonOption & CountOption) => {
      const counted = new AbortController();
      const signal = AbortSignal.any([io.untilInterrupted(), counted.signal]);
      let left = count;
      const print = (event: ManagerEvent): void => {
        if (left-- > 0) io.out(json ? plainJson(event) : eventLine(event, io.style));
        if (left === 0) counted.abort();
      };
      await follow(context, async (client) => {
        await client.subscribe(print);
        while (!signal.aborted) {
          await sleep(POLL_MS, undefined, { signal }).catch(() => undefined);
          await client.status();
        }
      });
    });
}

function addPreview(family: Command, context: CommandContext): void {
  const { io, finish } = context;
  withJson(family.command('preview'))
    .summary('what a new cluster.conf would do')
    .description(
      'Shows what an update would stop and start, and changes nothing. It exits with 1 if the update would be refused.',
    )
    .argument('<file>', 'the new cluster.conf')
    .action(async (file: string, json: JsonOption) => {
      const { readConfigurationFile } = await import('./read-file.js');
      const status = await query(context, (client) => client.status());
      const { document, configuration } = await readConfigurationFile(file, status.nodeId);
      // The daemon's findings have no line numbers, so those of the file come first.
      const [errors, warnings] = [configuration.errors.map(problemText), configuration.warnings.map(problemText)];
      const planned = errors.length > 0 ? undefined : await follow(context, (client) => client.preview(document));
      const further = planned?.warnings.filter(
        (text) => !configuration.warnings.some((one) => text.endsWith(one.text)),
      );
      const preview: Preview = { errors, changes: [], ...planned, warnings: [...warnings, ...(further ?? [])] };
      show(io, json, preview, () => previewText(preview, status, io.style));
      if (preview.errors.length > 0) finish(CommandExit.FAILED);
    });
}
