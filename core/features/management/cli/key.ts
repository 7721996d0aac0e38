import { Option } from 'commander';
import type { CommandFamily } from '../../../client/command/command-io.js';
import { CommandError, failed, usage, withControl } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { done, withExamples, withJson, type JsonOption } from '../../../client/command/options.js';
import type { RotationReply } from '../../../client/protocol/management.js';

/** Longer than the daemon takes to give up. */
const TIMEOUT_S = 180;

type RotateOptions = JsonOption & Partial<Record<'cancel' | 'satellites' | 'finish', true>>;

/** `chorale key`. */
export const keyFamily: CommandFamily = (program, { io, daemon }) => {
  const key = program
    .command('key')
    .summary('replace the key on all nodes')
    .description('Manages the keys of a running cluster. "chorale keygen" only writes a file.');
  withExamples(key, [['Shut out a host:', ['chorale node remove n3', 'chorale key rotate']]]);
  withJson(
    key
      .command('rotate')
      .summary('give all nodes a new key')
      .description(
        'Generates a key, sends it to every listed node over TLS, and waits until all use it and have erased the old one. ' +
          'All nodes must be up. To resume an interrupted rotation, repeat the command on any node.',
      )
      .option('--cancel', 'withdraw the key of an unfinished rotation')
      .option('--satellites', "rotate the satellites' master key; the old one is also accepted until --finish")
      .addOption(new Option('--finish', 'drop the old master key, and disconnect its satellites').conflicts('cancel')),
  ).action(async (options: RotateOptions) => {
    const { cancel, finish, satellites = false } = options;
    if (finish && !satellites) throw usage('--finish needs --satellites');
    const action = cancel ? 'cancel' : finish ? 'finish' : 'begin';
    const reply = await withControl({ timeout: TIMEOUT_S, ...daemon() }, (control) =>
      control.rotateKey({ action, satellites }),
    ).catch(explainInterruption);
    done(io, options, textOf(reply), { ...reply });
  });
};

function explainInterruption(error: unknown): never {
  if (!(error instanceof CommandError) || error.exitCode !== CommandExit.FAILED) throw error;
  if (error.code !== 'CS_ERR_LIBRARY' && error.code !== 'CS_ERR_TIMEOUT') throw error;
  throw failed('the daemon has not answered, so the rotation may be unfinished: repeat the command, or add --cancel');
}

function textOf({ result, keyId, file }: RotationReply): string {
  if (result === 'rotated') return `All nodes use the new key ${keyId}, and have erased the old one.`;
  if (result === 'cancelled') return `The rotation is cancelled. Key ${keyId} stays in use.`;
  if (result === 'unchanged') return `No rotation is under way. Key ${keyId} is in use.`;
  return [
    `All parents accept the new master key ${keyId} beside the old one. Next:`,
    `  1. chorale keygen -k ${file}.next --satellites IDS --out DIRECTORY`,
    '  2. Restart each satellite with its new key.',
    '  3. chorale key rotate --satellites --finish',
  ].join('\n');
}
