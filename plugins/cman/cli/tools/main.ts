import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readSync } from 'node:fs';
import { attempt, flushAndExit } from 'chorale/sdk/library';
import { runTool, type ToolName } from './run.js';

/** The entry of the programs in packaging/cman. */
export async function main(name: ToolName): Promise<void> {
  const { stdout, stderr } = process;
  const args = process.argv.slice(2);
  // npm's directory precedes the original's in PATH, and the old cluster may still depend on the original.
  const original = `/usr/sbin/${name}`;
  if (isCompiled(original)) return flushAndExit(spawnSync(original, args, { stdio: 'inherit' }).status ?? 1);
  // The operation goes on if the reader of its output has gone.
  for (const stream of [stdout, stderr]) stream.on('error', () => undefined);
  const exitCode = await runTool(name, args, {
    out: (text) => void stdout.write(text),
    err: (text) => void stderr.write(text),
    columns: stdout.isTTY ? stdout.columns : undefined,
    daemon: {},
  });
  await flushAndExit(exitCode);
}

/** The originals are C programs. Any script at their path may lead back to Chorale's. */
function isCompiled(file: string): boolean {
  const descriptor = attempt(() => openSync(file, 'r'));
  if (descriptor === undefined) return false;
  const magic = Buffer.alloc(4);
  attempt(() => readSync(descriptor, magic));
  closeSync(descriptor);
  return magic.toString('latin1') === '\x7fELF';
}
