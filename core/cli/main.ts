import { CommanderError } from 'commander';
import type { CommandIo } from '../client/command/command-io.js';
import { CommandError } from '../client/command/context.js';
import { CommandExit } from '../client/command/exit-codes.js';
import { flushAndExit } from '../platform/process-end.js';
import { refusalOf } from '../client/protocol/refusals.js';
import { exitsAfterAction } from './commands/exit-after-action.js';
import { checkPlatform, loadFamilies } from './commands/families.js';
import { choraleProgram } from './commands/program.js';
import { styleFor } from '../client/command/style.js';
import { messageOf } from '../base/errors.js';

export { needsModules } from './commands/families.js';

/** Runs `chorale`, and sets the exit code. */
export async function main(args: readonly string[]): Promise<void> {
  const { stdout, stderr, stdin } = process;
  const io: CommandIo = {
    out: (text) => void stdout.write(`${text}\n`),
    err: (text) => void stderr.write(`${text}\n`),
    write: (text) => void stdout.write(text),
    style: styleFor(stdout),
    stdin,
    ...(stdout.isTTY ? { terminal: stdout } : {}),
    untilInterrupted,
    demo: async (options) => (await import('./demo/demo.js')).runDemo(options),
  };
  // A closed pipe (chorale ... | head) is not an error.
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(CommandExit.OK);
    throw error;
  });

  let mustExit = false;
  try {
    const program = choraleProgram(io, (exitCode) => (process.exitCode = exitCode), await loadFamilies(args));
    program.hook('preAction', (_program, action) => void (mustExit = exitsAfterAction(action)));
    await program.hook('preAction', () => checkPlatform(args)).parseAsync(args, { from: 'user' });
  } catch (error) {
    process.exitCode = endWith(error, args);
  }
  if (mustExit) await flushAndExit();
}

/** The first signal asks the command to stop; the second exits at once. */
function untilInterrupted(): AbortSignal {
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => (stop.signal.aborted ? process.exit(CommandExit.FAILED) : stop.abort()));
  }
  return stop.signal;
}

/** Prints the error, as JSON with --json, and returns the exit code. */
function endWith(error: unknown, args: readonly string[]): number {
  // Commander has already printed its own errors.
  if (error instanceof CommanderError) return error.exitCode === 0 ? CommandExit.OK : CommandExit.USAGE;
  const message = messageOf(error);
  const exitCode = error instanceof CommandError ? error.exitCode : CommandExit.FAILED;
  const code = error instanceof CommandError ? error.code : undefined;
  const refusalCode = refusalOf(error);
  const json = (args.includes('--') ? args.slice(0, args.indexOf('--')) : args).includes('--json');
  process.stderr.write(
    json ? `${JSON.stringify({ error: { exitCode, code, message, refusalCode } })}\n` : `chorale: ${message}\n`,
  );
  return exitCode;
}
