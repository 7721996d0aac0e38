import { fchmodSync, fstatSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathOfSource } from '../../../base/config-source-name.js';
import { attempt } from '../../../base/errors.js';
import { convertConfig, type ConfigFormat } from '../../../daemon/config/convert/convert.js';
import { modeFor } from '../../../daemon/config/file-mode.js';
import { thisHost } from '../../../daemon/config/host.js';
import { parseClusterXml } from '../../../daemon/config/cluster-conf/xml.js';
import type { Environment } from '../../../daemon/config/environment.js';
import { ConfigError, formatProblem } from '../../../daemon/config/errors.js';
import { loadConfig } from '../../../daemon/config/load.js';
import type { ListedNode } from '../../../daemon/config/openais/rings.js';
import { parseCorosyncConf } from '../../../daemon/config/parser.js';
import type { ConfigSource } from '../../../daemon/config/sources/source.js';
import { Source, isWarning, textsOf } from '../../../daemon/config/validation/faults.js';
import { runValidator } from '../../../daemon/config/validation/validator-process.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { usage } from '../../../client/command/context.js';
import { usable } from './usable.js';

export interface ConvertFlags {
  readonly to?: ConfigFormat;
  readonly base?: string;
  readonly node?: readonly string[];
}

/** Prints a configuration in another format. */
export async function printConverted(file: string, flags: ConvertFlags, { io, daemon }: CommandContext): Promise<void> {
  const host = { ...thisHost(daemon().instance), anyHost: true };
  const { base, to = base === undefined ? undefined : 'ldif', node = [] } = flags;
  if (to === 'ldif' && !/^[\w.-]+ *=.*[^,]$/.test(base ?? ''))
    throw usage('LDIF needs the distinguished name of an existing entry, such as --base dc=example,dc=com');
  if (to !== 'ldif' && base !== undefined) throw usage('--base is only for --to ldif');
  const { text, ldif, remarks } = await usable(convertConfig(file, host, { to, base, nodes: node.map(nodeOf) }));
  for (const remark of remarks) io.err(remark);
  for (const fault of await faultsOf(text, file, host))
    io.err(`on this host, the converted file has a fault: ${fault}`);
  attempt(() => restrictOutput(text));
  io.out((ldif ?? text).trimEnd());
}

function nodeOf(text: string): ListedNode {
  const [, name, addresses] = /^(?:([\w.-]+)=)?([\w.:%-]+(?:,[\w.:%-]+)*)$/.exec(text) ?? [];
  if (addresses === undefined)
    throw usage(`--node is "${text}": give NAME=ADDRESS, or NAME=ADDRESS0,ADDRESS1 for two rings`);
  return { name, addresses: addresses.split(',').map((value) => ({ value, origin: { file: '--node', line: 0 } })) };
}

/** The file may be meant for another host, so this one's directories and keys do not count. */
async function faultsOf(text: string, original: string, host: Environment): Promise<string[]> {
  const name = join(dirname(pathOfSource(original)), text.startsWith('<') ? 'cluster.conf' : 'corosync.conf');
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
