import { ConfigError } from '../../../config/errors.js';
import { CommandError } from '../../../command/context.js';
import { CommandExit } from '../../../command/exit-codes.js';

/** Converts a ConfigError into a CommandError. */
export async function usable<T>(made: Promise<T>, exitCode: number = CommandExit.FAILED): Promise<T> {
  try {
    return await made;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new CommandError(exitCode, `the configuration cannot be used:\n${error.message}`);
  }
}
