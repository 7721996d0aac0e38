import type { Command } from 'commander';
import { BUNDLED_COMMANDS } from '../../base/service-table.js';

/** The commands by task, in the order of the help text. */
const GROUPS = Object.entries({
  'Set up and change a cluster:': 'init join node config key satellites rings',
  'Watch and diagnose:': 'status top doctor log list dump replay',
  'Control this node:': 'reload plugin leave',
  'Back up and recover:': 'backup restore recover accept-loss',
  'Manage failover:': BUNDLED_COMMANDS.map(([command]) => command).join(' '),
  'Use and deploy services:': 'map lock queue service',
  'Develop:': 'demo dev proto',
  'Equivalents of the Corosync tools:': 'quorum cmap cfg cpg keygen notify blackbox',
  'Install:': 'systemd build-addon completion',
}).flatMap(([heading, names]) => names.split(' ').map((name) => ({ name, heading })));

/** A command without a group, such as a plugin's, comes last. */
export function groupByTask(program: Command): void {
  const positionOf = (command: Command): number => {
    const position = GROUPS.findIndex(({ name }) => name === command.name());
    return position < 0 ? GROUPS.length : position;
  };
  for (const command of program.commands) command.helpGroup(GROUPS[positionOf(command)]?.heading ?? 'Commands:');
  // Commander prints the groups and their commands in the order of this list.
  (program.commands as Command[]).sort((a, b) => positionOf(a) - positionOf(b));
}
