import { Argument, type Command } from 'commander';
import { openCmap } from '../../services/cmap/client/index.js';
import { openCpg } from '../../services/cpg/client/index.js';
import { bashCompletion } from '../completion/bash.js';
import { fishCompletion } from '../completion/fish.js';
import { commandTree, LIVE_NAMES, type LiveName } from '../completion/tree.js';
import { zshCompletion } from '../completion/zsh.js';
import { readNodes } from '../../services/cmap/cli/cluster-nodes.js';
import { withControl, withService, type DaemonChoice } from '../../client/command/context.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import { keysBelow } from '../../services/cmap/cli/remove.js';

const SHELLS = { bash: bashCompletion, zsh: zshCompletion, fish: fishCompletion } as const;
type Shell = keyof typeof SHELLS;

/** Timeout for the daemon's response while the user waits after Tab, in seconds. */
const TIMEOUT_S = 2;

/** `chorale completion`, and the hidden `chorale complete`, which the scripts call to query the daemon. */
export const completionFamily: CommandFamily = (program, { io, daemon }) => {
  program
    .command('completion')
    .summary('print a shell completion script')
    .description(
      'Prints a shell completion script. For bash: source <(chorale completion bash), or write it to ' +
        '/etc/bash_completion.d/chorale. For zsh: write it to a file _chorale in a directory of fpath, or source it after ' +
        'compinit. For fish: write it to ~/.config/fish/completions/chorale.fish. If a daemon is running, the script also ' +
        'completes cmap keys, services, groups and nodes.',
    )
    .addArgument(new Argument('<shell>').choices(Object.keys(SHELLS)))
    .action((shell: Shell) => io.write(completionScript(program, shell)));
  program
    .command('complete', { hidden: true })
    .addArgument(new Argument('<what>').choices(LIVE_NAMES))
    .argument('[beginning]')
    .action(async (what: LiveName, beginning = '') => {
      try {
        const names = await LIVE[what]({ timeout: TIMEOUT_S, ...daemon() }, beginning);
        for (const name of names) if (name.startsWith(beginning)) io.out(name);
      } catch {
        // An error message would garble the user's command line.
      }
    });
};

export function completionScript(program: Command, shell: Shell): string {
  return SHELLS[shell](program.name(), commandTree(program));
}

type Lister = (choice: DaemonChoice, beginning: string) => Promise<string[]>;

const LIVE: Readonly<Record<LiveName, Lister>> = {
  keys: (choice, beginning) => keys(choice, 'icmap', beginning),
  stats: (choice, beginning) => keys(choice, 'stats', beginning),
  services: async (choice) => {
    const { services } = await withControl(choice, (control) => control.status());
    return services.map(({ service }) => service);
  },
  groups: async (choice) => {
    const groups = await withService(choice, openCpg, (client) => client.groups());
    return groups.map(({ name }) => new TextDecoder().decode(name)).filter((name) => /^[\w.:/-]+$/.test(name));
  },
  nodes: async (choice) => {
    const nodes = [...(await readNodes(choice)).values()];
    return nodes.flatMap(({ nodeId, name }) => (name === undefined ? [`${nodeId}`] : [name, `${nodeId}`]));
  },
};

function keys(choice: DaemonChoice, map: 'icmap' | 'stats', beginning: string): Promise<string[]> {
  return withService(
    choice,
    (where) => openCmap({ ...where, map }),
    (client) => keysBelow(client, beginning, () => undefined),
  );
}
