import { convertConfig } from '../../../config/convert/convert.js';
import { thisHost } from '../../../config/host.js';
import type { CommandContext } from '../command-io.js';
import { usable } from './usable.js';

/** Prints a configuration in the other format. */
export async function printConverted(file: string, { io, daemon }: CommandContext): Promise<void> {
  const host = { ...thisHost(daemon().instance), anyHost: true };
  const { text, remarks } = await usable(convertConfig(file, host));
  for (const remark of remarks) io.err(remark);
  io.out(text.trimEnd());
}
