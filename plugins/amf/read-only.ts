import type { Processes } from 'chorale/sdk/engine';

/** No agent exits with it. */
export const NOT_ISOLATED = 125;

// A bind remount changes only this namespace's view. A mount that another one hides cannot be remounted, nor written to.
const REMOUNT = `places() { cut -d ' ' -f 5 /proc/self/mountinfo | sed 's/\\\\/\\\\0/g' | while read -r one; do printf '%b\\n' "$one"; done; }
[ -r /proc/self/mountinfo ] || exit ${NOT_ISOLATED}
places | while read -r one; do [ ! -w "$one" ] || mount -n -o remount,bind,ro "$one" 2>/dev/null; done
places | while read -r one; do [ ! -w "$one" ] || { [ ! -d "$one" ] && [ ! -f "$one" ]; } || exit 1; done || exit ${NOT_ISOLATED}
exec "$@"`;
// A probe has to see the host's network. A validation is only asked for missing programs.
const UNSHARE = `case $2 in validate-all) also='--net --ipc' ;; *) also= ;; esac
unshare --mount $also true 2>/dev/null || exit ${NOT_ISOLATED}
exec unshare --mount $also --propagation private /bin/sh -c "$0" probe "$@"`;

/** A command that runs with all file systems read-only, or not at all. Some agents edit files even in a probe. */
function readOnly(program: string, words: readonly string[] = []): { program: string; arguments: string[] } {
  return { program: '/bin/sh', arguments: ['-c', UNSHARE, REMOUNT, program, ...words] };
}

/** Runs one agent that way. The runner's own queries change nothing. */
export function withReadOnly(agent: string, processes: Processes): Processes {
  const start: Processes['start'] = (command, listener) =>
    processes.start(
      command.program === agent ? { ...command, ...readOnly(agent, command.arguments) } : command,
      listener,
    );
  return { start, end: processes.end.bind(processes), watch: processes.watch.bind(processes) };
}
