import { Option } from 'commander';
import { MAX_LOOPBACK_RINGS } from '../../platform/loopback-layout.js';
import { CommandExit } from '../../client/command/exit-codes.js';
import { between, positive } from '../../client/command/options.js';
import { exitAfterAction } from './exit-after-action.js';
import type { ReplayOptions } from './replay.js';
import type { CommandFamily } from '../../client/command/command-io.js';

/** Commands that need no daemon: `demo`, `replay` and `proto`. */
export const offlineFamily: CommandFamily = (program, { io, finish }) => {
  program
    .command('demo')
    .summary('run a three-node cluster on this machine')
    .description(
      'Runs a three-node cluster on this machine, with a plugin and an application that holds a lock and a checkpoint. ' +
        'You can watch the total order and a failover, and kill and restart nodes. It ' +
        'needs neither root nor a configuration, and removes its files on exit.',
    )
    .option('--plain', 'run non-interactively for a limited time (the default without a terminal)')
    .addOption(new Option('--seconds <n>', 'how long the plain run sends').argParser(positive).default(15))
    .addOption(new Option('--rate <n>', 'messages per second per node').argParser(positive).default(100))
    .option(
      '--rings <n>',
      `run this many rings of three nodes, with one wide group (at most ${MAX_LOOPBACK_RINGS})`,
      between(1, MAX_LOOPBACK_RINGS),
    )
    .action(async ({ plain, ...numbers }: { plain?: true; seconds: number; rate: number; rings?: number }) => {
      const good = await io.demo({ plain: plain === true, ...numbers });
      if (!good) finish(CommandExit.FAILED);
    });
  // A replayed plugin may keep the event loop alive.
  exitAfterAction(program.command('replay'))
    .summary('replay a flight recorder file')
    .description(
      'Replays a flight recorder file in this process, and prints the log, the membership changes and the final state of the ' +
        'recorded node.',
    )
    .argument('<file>', 'the recording, as configured by system.flight_recorder')
    .option('--until <time>', 'stop at this point: seconds since the start, or a date and time')
    .option('--verify', 'compare with what the recorded node sent, answered and stored')
    .option('--plugins', 'import the service engines that the recording names, and run them')
    .addOption(new Option('--inputs', 'list every frame, request and command, and replay nothing').conflicts('verify'))
    .option('--json', 'one JSON object per event')
    .action(async (file: string, options: ReplayOptions) => (await import('./replay.js')).replay(file, options, io));
  program
    .command('proto')
    .summary("generate a plugin's codecs and clients from .proto files")
    .description(
      'Writes FILE.ts beside each .proto file, with the codecs of its messages. For a service it adds the operations and a client.',
    )
    .argument('<file...>', 'messages.proto, for example')
    .option(
      '--c <path>',
      'generate the structures and the client in C instead, in PATH.h and PATH.c, for the runtime in native/ais/rpc',
    )
    .option(
      '-I, --proto-path <directory>',
      'also look for imports there; can be repeated',
      (one, all: string[] = []) => [...all, one],
    )
    .action(async (files: string[], options: { c?: string; protoPath?: string[] }) =>
      (await import('./proto.js')).makeCodecs(files, options, io),
    );
};
