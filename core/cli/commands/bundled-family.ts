import type { CommandFamily } from '../../client/command/command-io.js';
import type { Plugin } from '../../host/contract/plugin.js';

/** In the bundle of the commands, esbuild.config.js replaces this module with a table of its results. */
export async function bundledFamily(specifier: string, command: string): Promise<CommandFamily> {
  const { default: plugin } = (await import(specifier)) as { default: Plugin };
  return ((await import(plugin.commands![command]!.href)) as { default: CommandFamily }).default;
}
