import { resolve } from 'node:path';
import type { ProcessCommand } from '../../base/processes.js';
import type { CapabilityUser } from '../../host/capabilities.js';
import type { ProcessHelper } from '../process-helper/helper.js';

/** The shell waits for the end of its input. Fencing may cut the power a moment later, so it flushes the mark at once. */
const SCRIPT = 'umask 077; exec 3>"$1"; sync "$1" "${1%/*}"; read -r _; echo ended >&3; sync "$1"';
const RETRY_MS = 10_000;

/**
 * `ClusterView.markExit`. The process helper cannot write the mark itself, because systemd kills it together with the daemon.
 */
export function exitMarks(stateDir: string, helper: ProcessHelper) {
  return (user: CapabilityUser) =>
    (key: string): void => {
      const name = `exit mark of ${user.service}`;
      const mark = `${helper.mark}/${name}/`;
      const command: ProcessCommand = {
        program: '/bin/sh',
        arguments: ['-c', SCRIPT, 'exit-mark', resolve(stateDir, `${user.service}.${key}`)],
        name,
        directory: '/',
        cleanEnvironment: true,
        input: '',
        holdsInput: true,
        outlives: true,
        ownScope: true,
      };
      let hasEnded = false;
      const watch = (): void => {
        if (hasEnded) return;
        const id = helper.ask({ kind: 'start', command, mark }, (event) => {
          if (event.kind !== 'ended') return;
          helper.forget(id);
          // An expired lease and the helper's death end the input too. This daemon has survived, so the next shell removes the mark.
          setTimeout(watch, event.exitCode === 0 ? 0 : RETRY_MS).unref();
        });
      };
      watch();
      user.onEnd(() => {
        hasEnded = true;
        const id = helper.ask({ kind: 'end', mark }, () => helper.forget(id));
      });
    };
}
