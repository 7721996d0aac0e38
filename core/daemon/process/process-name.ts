import { writeFileSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';

/** Takes the name in CHORALE_PROCESS_NAME, for tools that use killall. Unlike `process.title`, this keeps the command line. */
export function takeProcessName(environment: NodeJS.ProcessEnv, log: Logger): void {
  const name = environment['CHORALE_PROCESS_NAME'];
  delete environment['CHORALE_PROCESS_NAME'];
  if (!name) return;
  try {
    writeFileSync('/proc/thread-self/comm', name);
  } catch (error) {
    log.log('warning', `Cannot set the process name, so "killall ${name}" will miss the daemon: ${messageOf(error)}`);
  }
}
