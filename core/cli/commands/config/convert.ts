import { fchmodSync, fstatSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../base/errors.js';
import { convertConfig } from '../../../config/convert/convert.js';
import { modeFor } from '../../../config/file-mode.js';
import { thisHost } from '../../../config/host.js';
import { parseClusterXml } from '../../../config/cluster-conf/xml.js';
import type { Environment } from '../../../config/environment.js';
import { ConfigError, formatProblem } from '../../../config/errors.js';
import { loadConfig } from '../../../config/load.js';
import { parseCorosyncConf } from '../../../config/parser.js';
import type { ConfigSource } from '../../../config/sources/source.js';
import { Source, isWarning, textsOf } from '../../../config/validation/faults.js';
import { runValidator } from '../../../config/validation/validator-process.js';
import type { CommandContext } from '../../../command/command-io.js';
import { usable } from './usable.js';

/** Prints a configuration in the other format. */
export async function printConverted(file: string, { io, daemon }: CommandContext): Promise<void> {
  const host = { ...thisHost(daemon().instance), anyHost: true };
  const { text, remarks } = await usable(convertConfig(file, host));
  for (const remark of remarks) io.err(remark);
  for (const fault of await faultsOf(text, file, host))
    io.err(`on this host, the converted file has a fault: ${fault}`);
  attempt(() => restrictOutput(text));
  io.out(text.trimEnd());
}

/** The file may be meant for another host, so this one's directories and keys do not count. */
async function faultsOf(text: string, original: string, host: Environment): Promise<string[]> {
  const name = join(dirname(original), text.startsWith('<') ? 'cluster.conf' : 'corosync.conf');
  const read: ConfigSource['read'] = async (report) =>
    text.startsWith('<')
      ? { cluster: parseClusterXml(text, name, report) }
      : { root: parseCorosyncConf(text, name, report) };
  try {
    const { config } = await loadConfig({ name, read }, host);
    const faults = await runValidator({ config, text });
    return textsOf(faults.filter((one) => !isWarning(one) && one.source !== Source.HOST && one.code !== 'key-file'));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map(formatProblem);
  }
}

/** A file that the shell has created for the output is usually readable by all users. */
function restrictOutput(text: string): void {
  const { fd } = process.stdout;
  const stats = fstatSync(fd);
  if (stats.isFile()) fchmodSync(fd, modeFor(Buffer.from(text), stats.mode));
}
