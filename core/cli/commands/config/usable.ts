import { ConfigError } from '../../../daemon/config/errors.js';
import { CommandError } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';

/** Converts a ConfigError into a CommandError. */
export async function usable<T>(made: Promise<T>, exitCode: number = CommandExit.FAILED): Promise<T> {
  try {
    return await made;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new CommandError(exitCode, `the configuration cannot be used:\n${error.message}`);
  }
}
