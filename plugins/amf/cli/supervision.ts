import {
  done,
  followService,
  printable,
  show,
  withJson,
  withService,
  type Command,
  type CommandContext,
  type JsonOption,
  type Style,
} from 'chorale/sdk/cli';
import type { AmfTree } from '../index.js';
import { Operations } from '../protocol.js';
import type { ApplicationEvent } from '../supervision/history.js';
import { notStored } from './edit.js';
import { entityOf, shortOf } from './names.js';
import { openAmf, retried } from './open.js';
import { applicationIn, reasonOf, unitsOf, until } from './outcome.js';
import { failed } from './stack.js';

export function addSupervisionCommands(amf: Command, context: CommandContext): void {
  withJson(amf.command('freeze').summary('leave an application alone, for maintenance'))
    .description(
      'Suspends the checks, recovery and failover of an application, so that you can stop and start its parts by hand.',
    )
    .argument('<name>', 'the application')
    .action((name: string, options: JsonOption) => setFrozen(name, true, options, context));
  withJson(amf.command('unfreeze').summary('supervise a frozen application again'))
    .description('Stops any copy on its other nodes, checks the application at once, and restarts what does not run.')
    .argument('<name>', 'the application')
    .action((name: string, options: JsonOption) => setFrozen(name, false, options, context));
  withJson(amf.command('history').summary('when and why applications have failed and moved'))
    .description(
      'Shows up to 500 past events of the cluster, oldest first. "chorale config history" shows who has changed what.',
    )
    .argument('[name]', 'only this application')
    .action((name: string | undefined, options: JsonOption) => showHistory(name, options, context));
}

async function setFrozen(text: string, on: boolean, options: JsonOption, context: CommandContext): Promise<void> {
  const { io, daemon } = context;
  await followService(daemon(), openAmf, async (amf) => {
    const application = entityOf(await amf.tree(), text, 'safApp=');
    const name = shortOf(application);
    const outcome = await retried(() => amf.perform(Operations.freeze, { application, on }));
    for (const warning of notStored(outcome)) io.err(`Warning: ${warning}`);
    const result = on
      ? `${name} is frozen: it has no checks, recovery or failover until "chorale amf unfreeze ${name}".`
      : await until(amf, name, context, (tree) => unfrozenIn(tree, name));
    done(io, options, result, { name, frozen: on, stored: outcome.notStored === undefined });
  });
}

function unfrozenIn(tree: Partial<AmfTree>, name: string): string | undefined {
  const application = applicationIn(tree, name);
  if (!application?.frozen) return `${name} is supervised again.`;
  if (unitsOf(application).some(({ presence }) => presence === 'TERMINATION_FAILED'))
    throw failed(`${name} stays frozen until its copy has stopped: ${reasonOf(application)}`);
  return undefined;
}

async function showHistory(
  name: string | undefined,
  options: JsonOption,
  { io, daemon }: CommandContext,
): Promise<void> {
  const events = await withService(daemon(), openAmf, async (amf) => {
    const tree = await amf.tree();
    const all = JSON.parse((await amf.perform(Operations.history, {})).json) as ApplicationEvent[];
    if (name === undefined) return all;
    const own = all.filter(({ application }) => application === shortOf(name));
    // A removed application keeps its history, so only a name without any has to exist.
    if (own.length === 0) entityOf(tree, name, 'safApp=');
    return own;
  });
  show(io, options, events, () => events.map((event) => lineOf(event, io.style)).join('\n') || 'no events');
}

function lineOf({ timeMs, kind, text }: ApplicationEvent, style: Style): string {
  const line = printable(text);
  return `${style.dim(new Date(timeMs).toLocaleString('sv-SE'))}  ${kind === 'failed' ? style.red(line) : line}`;
}
