import type { ServiceDisk } from '../../base/service-disk.js';
import type { Steps } from '../../replication/storage/steps.js';
import { CommandError } from '../commands/context.js';
import { CommandExit } from '../commands/exit-codes.js';

export async function perform<T>(disk: ServiceDisk, steps: Steps<T>): Promise<T> {
  let step = steps.next({});
  while (step.done !== true) {
    const request = step.value;
    step = steps.next(await new Promise((resolve) => disk.submit(request, resolve)));
  }
  return step.value;
}

export function failed(text: string): CommandError {
  return new CommandError(CommandExit.FAILED, text);
}

/** Converts an error of the file system. */
export function explainedAs(what: string, error: unknown): unknown {
  return error instanceof Error && 'syscall' in error ? failed(`${what}: ${error.message}`) : error;
}

/** Reports the bytes done so far, once a second. */
export function progressOf(say: (line: string) => void): (bytes: number) => void {
  let saidAt = performance.now();
  return (bytes) => {
    if (performance.now() - saidAt < 1000) return;
    saidAt = performance.now();
    say(`${Math.round(bytes / 2 ** 20)} MiB ...`);
  };
}
