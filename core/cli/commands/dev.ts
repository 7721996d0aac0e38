import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../base/errors.js';
import { FROM_FILE } from '../../base/passwords.js';
import type { CommandFamily, CommandIo } from '../../client/command/command-io.js';
import { failed, usage, withControl, type DaemonChoice } from '../../client/command/context.js';
import { between } from '../../client/command/options.js';
import { runsOwnDaemon } from '../../client/default-daemon.js';
import { askDeployments } from '../../client/deployments.js';
import { EmbeddedNode } from '../../client/embedded/embedded-node.js';
import { answers } from '../../client/libqb/connect.js';
import { reachStream } from '../../client/stream/connect.js';
import { deploy } from '../../features/coordination/cli/deploy.js';
import { locatePlugin } from '../../host/loading/locate-plugin.js';
import { optionalNative } from '../../platform/native.js';
import { developmentPath, socketName } from '../../client/protocol/libqb/names.js';
import { instancePath, prepareDirectory } from '../../client/protocol/socket-path.js';
import { openServices } from './dev-service.js';
import { restartService } from './plugin.js';

/** Polling also notices a file that an editor replaces, or that a container shares with its host. */
const POLL_MS = 250;
const GREETING_MS = 5000;

interface DevOptions {
  readonly stateDir?: string;
  readonly http?: number;
  readonly set?: Record<string, string>;
}

export const devFamily: CommandFamily = (program, { io, daemon }) => {
  program
    .command('dev')
    .summary('run a node for development, and reload its services')
    .description(
      'Runs a cluster of one node until Ctrl-C, without root, a configuration or a network. The programs and commands of this user ' +
        'find it, and those of other users do not. A service is deployed again, and keeps its durable state, when its file or a file that it imports changes.',
    )
    .argument(
      '[file...]',
      'the services to load: JavaScript or TypeScript files, packages, or bundled plugins such as chorale/lck',
    )
    .option('--state-dir <directory>', 'keep the state there, instead of in a temporary directory')
    .option('--http <port>', 'serve the JSON routes and the status page on this port of 127.0.0.1', between(1, 65_535))
    .option('--set <key=value>', 'give the services this setting; may be repeated', addSetting)
    .action((files: string[], options: DevOptions) => develop(files, options, daemon(), io));
};

async function develop(
  files: string[],
  { http: port, set = {}, ...options }: DevOptions,
  choice: DaemonChoice,
  io: CommandIo,
): Promise<void> {
  const path = await ownPath(choice, io);
  const directory = process.cwd();
  const places = [...new Set(files.map((file) => locatePlugin(file, { directory })))];
  const own = { ...choice, socket: path };
  const services = await openServices(places, {
    deploy: (bundle) => deploy({ io, daemon: () => own }, bundle),
    hasDeployment: async (name) => {
      const { deployments = [] } = await withControl(own, (control) => askDeployments(control, { kind: 'list' }));
      return deployments.some(({ service }) => service === name);
    },
    restart: async (name) => io.out(await restartService(own, name, true, false)),
    warn: (text) => io.err(text),
    temporaryDirectory,
  });
  const update = async (consequence: string): Promise<void> => {
    for (const service of services)
      await service.update().catch((error) => io.err(`service ${service.name} ${consequence}: ${messageOf(error)}`));
  };
  const interrupted = io.untilInterrupted();
  const log = (line: string): void => io.err(line);
  const names = services.map(({ name }) => name);
  const settings = Object.fromEntries(names.map((name) => [name, set]));
  const http =
    port === undefined ? undefined : { port, tokenFile: tokenFileBeside(path), services: ['coordination', ...names] };
  const node = await EmbeddedNode.start(
    { ...options, settings, services: services.flatMap(({ place }) => place ?? []), log },
    path,
    http,
    services.flatMap(({ name, place }) => (place === undefined ? name : [])),
  );
  let isRunning = true;
  void node.ended.then(() => (isRunning = false));
  process.once('SIGHUP', () => (isRunning = false));
  await update('is not deployed');
  if (http) io.out(`The token for http://127.0.0.1:${port} is in ${http.tokenFile}.`);
  const loaded = names.join(', ');
  io.out(
    `The development node is ready${loaded && `, with ${loaded}`}. Ctrl-C stops it${options.stateDir ? '' : ', and deletes its state'}.`,
  );
  for (; isRunning && !interrupted.aborted; await sleep(POLL_MS)) await update('keeps its previous code');
  await node.stop();
  const cause = await node.ended;
  if (cause !== undefined) throw cause;
}

function addSetting(text: string, earlier: Record<string, string> = {}): Record<string, string> {
  const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (key === undefined) throw usage('give --set as KEY=VALUE');
  return { ...earlier, [key]: key.endsWith(FROM_FILE) ? resolve(value!) : value! };
}

/** The token stays the same from one start to the next. */
function tokenFileBeside(path: string): string {
  prepareDirectory(path);
  const file = path.replace(/(\.sock)?$/, '.token');
  if (!existsSync(file)) writeFileSync(file, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600, flag: 'wx' });
  return file;
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-dev-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** The node's control socket. Throws if this user's programs would not find it there. */
async function ownPath(
  { instance, socket: daemon = instancePath(instance) }: DaemonChoice,
  io: CommandIo,
): Promise<string> {
  if (process.getuid === undefined) throw failed('the development node needs Linux or macOS: on Windows, use WSL 2');
  const hasAddon = optionalNative() !== undefined;
  const path = developmentPath(daemon);
  const isServed = hasAddon ? answers(path) || runsOwnDaemon(daemon) : await hasStream(daemon);
  if (isServed || (await hasStream(path))) {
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
  if (hasAddon && answers(socketName('cpg', { path: daemon })))
    io.err(
      'This host also runs a daemon. The programs that this user starts from now on use the development node instead.',
    );
  return path;
}

/** A node without the addon has no other socket. */
async function hasStream(daemon: string): Promise<boolean> {
  const wire = await reachStream({ daemon, timeoutMs: GREETING_MS }).catch(() => undefined);
  wire?.close();
  return wire !== undefined;
}
