import { createHash } from 'node:crypto';
import type { Command } from 'commander';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { NO_NAMES, nodeList } from '../../../base/node-list.js';
import { printable } from '../../../base/printable.js';
import { ControlClient } from '../../../client/control-client.js';
import { askDeployments } from '../../../client/deployments.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { confirm } from '../../../client/command/input.js';
import { CommandError, answerWithin, followService, timeoutOf } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { done, withJson, type JsonOption } from '../../../client/command/options.js';
import {
  CHUNK_BYTES,
  describeBundle,
  type ChangeResult,
  type DeploymentReply,
  type DeploymentRequest,
} from '../../../client/protocol/deployment.js';
import { bundleService, checkSize, type Bundle } from './bundle.js';

/** Without `--timeout`, a change may wait this long for one step. It is above the default limit of a migration. */
const STEP_MS = 180_000;
const UNKNOWN = 'The change may still take effect: see "chorale service list"';
const RIGHTS = 'It needs root or the daemon\'s user, and "system.manage_config: yes" or a development node.';

type Context = Pick<CommandContext, 'io' | 'daemon'>;

/** `chorale service deploy`, `rollback` and `remove`. */
export function addDeployment(service: Command, context: CommandContext): void {
  const { io } = context;
  withJson(service.command('deploy'))
    .summary('bundle a service, and run it on all nodes')
    .description(
      'Bundles a JavaScript or TypeScript service or plugin with its dependencies, stores it in the cluster, and returns when it serves on all ' +
        'members. It replaces the code of a service with that name, which keeps its state. Every member tries the bundle first, and one ' +
        `that does not load changes nothing. All but a single JavaScript file without dependencies needs the package esbuild. ${RIGHTS}`,
    )
    .argument('<file>', 'a module whose default export is the result of defineService or definePlugin')
    .action(async (file: string, options: JsonOption) => {
      await deploy(context, await bundleService(file), options);
    });
  withJson(service.command('rollback'))
    .summary('return to the previous code of a deployed service')
    .description(
      'Exchanges the current and the previous code of a deployed service. The state stays, so this is refused once a defined service has been migrated ' +
        `to a higher version. ${RIGHTS}`,
    )
    .argument('<service>', 'the name of the service')
    .action(async (name: string, options: JsonOption) =>
      report(context, options, await change(context, { kind: 'rollback', service: name })),
    );
  withJson(service.command('remove'))
    .summary('delete a deployed service and its state')
    .description(
      `Stops a deployed service, and deletes its code, keys and timers on all nodes. A node that is down does so when it returns. ${RIGHTS}`,
    )
    .argument('<service>', 'the name of the service')
    .option('--yes', 'do not ask for confirmation')
    .option('--force', 'the same as --yes')
    .action(async (name: string, options: JsonOption & { yes?: true; force?: true }) => {
      if (!options.yes && !options.force)
        await confirm(io, printable(`Delete service ${name} and all its data on every node?`));
      report(context, options, await change(context, { kind: 'remove', service: name }));
    });
}

/** Resolves when the bundle serves on all members, and prints that. Rejects with the reason if it does not. */
export async function deploy(context: Context, bundle: Bundle, options: JsonOption = {}): Promise<void> {
  for (const warning of bundle.warnings) context.io.err(`Warning: ${warning}`);
  checkSize(bundle);
  const hash = createHash('sha256').update(bundle.code).digest('hex');
  report(context, options, await change(context, { kind: 'deploy', hash }, bundle.code));
}

function change({ io, daemon }: Context, request: DeploymentRequest, code?: Uint8Array): Promise<ChangeResult> {
  const choice = daemon();
  const stepMs = choice.timeout === undefined ? STEP_MS : timeoutOf(choice);
  const connect = ControlClient.connect.bind(ControlClient);
  return followService(choice, connect, async (control) => {
    const ask = (one: DeploymentRequest): Promise<DeploymentReply> =>
      answerWithin(timeoutOf(choice) + 1000, askDeployments(control, one), `the daemon does not answer. ${UNKNOWN}`);
    for (let at = 0; at < (code?.length ?? 0); at += CHUNK_BYTES)
      await ask({ kind: 'upload', base64: Buffer.from(code!.subarray(at, at + CHUNK_BYTES)).toString('base64') });
    let [shown, since] = ['', performance.now()];
    for (let next = request; ; next = { kind: 'progress' }) {
      const { result, waiting = '' } = await ask(next).catch(unknownIfLost);
      if (result !== undefined) return result;
      if (waiting !== shown) {
        [shown, since] = [waiting, performance.now()];
        io.err(printable(`Waiting for ${waiting}`));
      } else if (performance.now() - since > stepMs)
        throw new CommandError(CommandExit.UNKNOWN, `no progress for ${stepMs / 1000} s. ${UNKNOWN}`, 'CS_ERR_TIMEOUT');
    }
  });
}

function unknownIfLost(error: unknown): never {
  if (!(error instanceof CsError) || error.code !== CsErrorCode.ERR_LIBRARY) throw error;
  throw new CommandError(CommandExit.UNKNOWN, `the connection to the daemon has ended. ${UNKNOWN}`, error.spec);
}

function report({ io }: Context, options: JsonOption, { service, release, nodes, notes }: ChangeResult): void {
  const text = release
    ? `Service ${service} serves ${describeBundle(release)} on ${nodeList(nodes, NO_NAMES)}.`
    : `Service ${service} and its state are deleted on ${nodeList(nodes, NO_NAMES)}.`;
  if (options.json) for (const note of notes) if (note.startsWith('Warning: ')) io.err(note);
  done(io, options, [text, ...notes].join('\n'), { service, ...release, nodes });
}
