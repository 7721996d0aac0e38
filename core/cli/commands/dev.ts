import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { attempt, messageOf } from '../../base/errors.js';
import type { CommandFamily, CommandIo } from '../../command/command-io.js';
import { failed } from '../../command/context.js';
import type { DaemonChoice } from '../../command/context.js';
import { runsOwnDaemon } from '../../client/default-daemon.js';
import { EmbeddedNode } from '../../client/embedded/embedded-node.js';
import { answers } from '../../client/libqb/connect.js';
import { importContained } from '../../coordination/daemon/threads/import.js';
import { locatePlugin } from '../../host/locate-plugin.js';
import { developmentPath, socketName } from '../../protocol/libqb/names.js';
import { instancePath, prepareDirectory } from '../../protocol/socket-path.js';
import { restartService } from './plugin.js';

/** Polling also notices a file that an editor replaces, or that a container shares with its host. */
const POLL_MS = 250;
/** A line of the node's log that is below a warning, and does not come from a handler's `log`. */
const ROUTINE_LINE = /^(notice|info) +\[.*?\] (?![a-z][\w-]*(\.\S+)? on node \d+: )/;
const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*['"](\.\.?\/[^'"]+)['"]/g;

export const devFamily: CommandFamily = (program, { io, daemon }) => {
  program
    .command('dev')
    .summary('run a node for development, and reload its services')
    .description(
      'Runs a cluster of one node until Ctrl-C, without root, a configuration or a network. The programs and commands of this user ' +
        'find it, and those of other users do not. A service is reloaded, and keeps its durable state, when its file or a file that it imports changes.',
    )
    .argument('[file...]', 'the services to load: files, packages or bundled plugins such as chorale/lck')
    .option('--state-dir <directory>', 'keep the state there, instead of in a temporary directory')
    .action((files: string[], options: { stateDir?: string }) => develop(files, options, daemon(), io));
};

async function develop(
  files: string[],
  options: { stateDir?: string },
  choice: DaemonChoice,
  io: CommandIo,
): Promise<void> {
  const path = ownPath(choice, io);
  const directory = process.cwd();
  const places = [...new Set(files.map((file) => locatePlugin(file, { directory })))];
  const services = [];
  for (const place of places) {
    const sources = sourcesOf(place);
    services.push({ place, sources, name: (await importContained(place, { directory })).service.name });
  }
  const interrupted = io.untilInterrupted();
  const log = (line: string): void => void (ROUTINE_LINE.test(line) || io.err(line));
  const node = await EmbeddedNode.start({ ...options, services: places, log, logLevel: 'info' }, path);
  let isRunning = true;
  void node.ended.then(() => (isRunning = false));
  process.once('SIGHUP', () => (isRunning = false));
  const loaded = services.map(({ name }) => name).join(', ');
  io.out(
    `The development node is ready${loaded && `, with ${loaded}`}. Ctrl-C stops it${options.stateDir ? '' : ', and deletes its state'}.`,
  );
  for (; isRunning && !interrupted.aborted; await sleep(POLL_MS)) {
    for (const service of services) {
      const sources = sourcesOf(service.place);
      if (isDeepStrictEqual(sources, service.sources)) continue;
      service.sources = sources;
      await restartService({ ...choice, socket: path }, service.name, true).then(io.out, (error: unknown) =>
        io.err(`service ${service.name} keeps its previous code: ${messageOf(error)}`),
      );
    }
  }
  await node.stop();
  const cause = await node.ended;
  if (cause !== undefined) throw cause;
}

/** The node's control socket. Throws if this user's programs would not find it there. */
function ownPath({ instance, socket: daemon = instancePath(instance) }: DaemonChoice, io: CommandIo): string {
  const path = developmentPath(daemon);
  if (answers(path) || runsOwnDaemon(daemon)) {
    const remedy = 'stop it, or set CHORALE_RUN_DIR to a directory of your own, for this command and for your programs';
    throw failed(`another node already serves the programs of this user: ${remedy}`);
  }
  if (path === daemon) return path;
  try {
    // Both levels are checked, because they may be in /tmp.
    for (const entry of [dirname(path), path]) prepareDirectory(entry);
  } catch (error) {
    throw failed(messageOf(error));
  }
  if (answers(socketName('cpg', { path: daemon })))
    io.err(
      'This host also runs a daemon. The programs that this user starts from now on use the development node instead.',
    );
  return path;
}

/** The texts of a module and of all that it imports by relative paths. A bundled plugin has none. */
function sourcesOf(file: string, found = new Map<string, string>()): Map<string, string> {
  if (found.has(file) || !isAbsolute(file)) return found;
  const text = attempt(() => readFileSync(file, 'utf8')) ?? '';
  found.set(file, text);
  for (const [, path] of text.matchAll(RELATIVE_IMPORT)) sourcesOf(resolve(dirname(file), path!), found);
  return found;
}
