import type { Command } from 'commander';

const exiting = new WeakSet<Command>();

/** Ends the process when this command's action has ended. Other commands run until the event loop is empty. */
export function exitAfterAction(command: Command): Command {
  exiting.add(command);
  return command;
}

export function exitsAfterAction(command: Command): boolean {
  return exiting.has(command);
}
