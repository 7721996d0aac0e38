import { fchmodSync, fstatSync } from 'node:fs';
import { attempt } from '../../../base/errors.js';
import { convertConfig } from '../../../config/convert/convert.js';
import { modeFor } from '../../../config/file-mode.js';
import { thisHost } from '../../../config/host.js';
import type { CommandContext } from '../../../command/command-io.js';
import { usable } from './usable.js';

/** Prints a configuration in the other format. */
export async function printConverted(file: string, { io, daemon }: CommandContext): Promise<void> {
  const host = { ...thisHost(daemon().instance), anyHost: true };
  const { text, remarks } = await usable(convertConfig(file, host));
  for (const remark of remarks) io.err(remark);
  attempt(() => restrictOutput(text));
  io.out(text.trimEnd());
}

/** A file that the shell has created for the output is usually readable by all users. */
function restrictOutput(text: string): void {
  const { fd } = process.stdout;
  const stats = fstatSync(fd);
  if (stats.isFile()) fchmodSync(fd, modeFor(Buffer.from(text), stats.mode));
}
