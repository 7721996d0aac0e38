import { readFile } from 'node:fs/promises';
import {
  CommandError,
  CommandExit,
  countOption,
  done,
  followService,
  messageOf,
  show,
  withExamples,
  withJson,
  withService,
} from 'chorale/sdk/cli';
import type { Command, CommandContext, CommandFamily, CountOption, JsonOption } from 'chorale/sdk/cli';
import { AdminOperation, configurationSchema, readConfiguration } from '../index.js';
import { entityOf } from './names.js';
import { openAmf } from './open.js';
import { operate } from './operate.js';
import { treeLines } from './tree-lines.js';
import { watchAmf } from './watch.js';

const NAME = 'as "safSu=a,safSg=web,safApp=shop", or the end of its path: "web/a" or "a"';

const OPERATIONS = [
  ['lock', AdminOperation.LOCK, 'take work away at once, and give none', 'is locked'],
  ['unlock', AdminOperation.UNLOCK, 'give work again', 'is unlocked'],
  ['shutdown', AdminOperation.SHUTDOWN, 'have accepted work finished, then lock', 'is shut down'],
  ['lock-instantiation', AdminOperation.LOCK_INSTANTIATION, 'end the programs of what is locked', 'has ended'],
  ['unlock-instantiation', AdminOperation.UNLOCK_INSTANTIATION, 'start them again', 'runs again'],
  ['restart', AdminOperation.RESTART, 'end a component, or all of a unit, and start it again', 'is restarted'],
  [
    'swap',
    AdminOperation.SI_SWAP,
    'have active and standby of an instance exchange their roles',
    'has changed places',
    'safSi=',
  ],
  ['adjust', AdminOperation.SG_ADJUST, 'give the work of a group to its best units again', 'is adjusted', 'safSg='],
  ['repaired', AdminOperation.REPAIRED, 'use a unit or node again that has failed', 'is used again'],
] as const;

/** Commands about the availability management framework. */
const amfFamily: CommandFamily = (program, context) => {
  const amf = program
    .command('amf')
    .summary('applications that are kept up')
    .description(
      'Shows and commands what the service chorale/amf keeps up: applications, their units on the nodes, and who does which work.',
    );
  withExamples(amf, [
    [
      'Take a machine out of use, and put it back:',
      ['chorale amf lock safAmfNode=n2', 'chorale amf unlock safAmfNode=n2'],
    ],
    [
      'What a changed file will do, and then do it:',
      ['chorale amf load --preview amf.json', 'chorale amf load amf.json'],
    ],
    [
      'Have an editor know the configuration: name the schema in its first line, "$schema": "amf.schema.json":',
      ['chorale amf schema >amf.schema.json'],
    ],
  ]);
  addShowing(amf, context);
  addOperations(amf, context);
  addConfiguration(amf, context);
};

export default amfFamily;

function addShowing(amf: Command, { io, daemon }: CommandContext): void {
  withJson(
    amf
      .command('status', { isDefault: true })
      .summary('applications, units and their work (also without "status")')
      .description('Shows applications, their units on the nodes, and who does which work.'),
  ).action(async (json: JsonOption) => {
    const tree = await withService(daemon(), openAmf, ({ amf }) => amf.tree());
    show(io, json, tree, () => treeLines(tree, io.style).join('\n'));
  });
  withJson(amf.command('watch'), 'one JSON object a change')
    .summary('the same live, or each change as it happens')
    .description(
      'On a terminal: the tree, live, with the last changes below it. Elsewhere, or with --plain, a line for each change. Until Ctrl-C.',
    )
    .option('--plain', 'a line for each change, also on a terminal')
    .addOption(countOption('end after so many changes'))
    .action((options: JsonOption & CountOption & { readonly plain?: true }) =>
      followService(daemon(), openAmf, (open) => watchAmf(open, options, io)),
    );
}

function addOperations(amf: Command, { io, daemon }: CommandContext): void {
  for (const [name, operation, summary, result, kind] of OPERATIONS) {
    withJson(amf.command(name).description(summary).argument('<name>', NAME)).action(
      async (text: string, json: JsonOption) => {
        const entity = await withService(daemon(), openAmf, async (open) => {
          const found = entityOf(await open.amf.tree(), text, kind);
          await operate(open, operation, found, (line) => {
            if (!json.json) io.out(io.style.dim(line));
          });
          return found;
        });
        done(io, json, `${entity} ${result}`, { name: entity });
      },
    );
  }
}

function addConfiguration(amf: Command, { io, daemon }: CommandContext): void {
  withJson(
    amf
      .command('load')
      .summary('change what is kept up, while it runs')
      .description(
        'Has the cluster keep up what a file says: openais\'s amf.conf, JSON, or a corosync.conf with a section "amf". Units that have to be ' +
          'restarted are, one after the other. Each node should have the same file where AMF looks at its start.',
      )
      .argument('<file>', 'the configuration')
      .option('--preview', 'only say what would happen'),
  ).action(async (file: string, { preview, json }: JsonOption & { readonly preview?: true }) => {
    const text = await readText(file);
    const lines = await withService(daemon(), openAmf, ({ amf }) =>
      amf.load(text, file, { preview: preview === true }),
    );
    show(io, { ...(json && { json }) }, { done: !preview, changes: lines }, () => lines.join('\n'));
  });
  withJson(
    amf
      .command('check')
      .summary('is a configuration right? (without a daemon)')
      .description('Reads a configuration and says what is wrong with it, and where.')
      .argument('<file>', 'openais\'s amf.conf, JSON, or a corosync.conf with a section "amf"'),
  ).action(async (file: string, json: JsonOption) => {
    const { applications, nodes } = checked(await readText(file), file);
    const groups = applications.flatMap((one) => one.groups);
    const units = groups.flatMap((one) => one.units);
    const counts = {
      nodes: nodes.length,
      applications: applications.length,
      groups: groups.length,
      units: units.length,
    };
    const words = Object.entries(counts).map(([what, count]) => `${count} ${count === 1 ? what.slice(0, -1) : what}`);
    done(io, json, `${file} is right: ${words.join(', ')}`, { file, ...counts });
  });
  amf
    .command('schema')
    .description('the JSON Schema of the configuration, for editors')
    .action(() => io.out(JSON.stringify(configurationSchema(), undefined, 2)));
}

async function readText(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8');
  } catch (error) {
    throw new CommandError(CommandExit.FAILED, messageOf(error));
  }
}

function checked(text: string, file: string): ReturnType<typeof readConfiguration> {
  try {
    return readConfiguration(text, file);
  } catch (error) {
    throw new CommandError(CommandExit.FAILED, messageOf(error));
  }
}
