import { randomBytes } from 'node:crypto';
import { messageOf } from '../../../base/errors.js';
import { ConfigText } from '../../../daemon/config/config-text.js';
import { findDirective, type DirectivePath } from '../../../base/directives/index.js';
import { HOST_DIRECTIVES } from '../../../daemon/config/managed.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { failed, usage, withControl, withService } from '../../../client/command/context.js';
import { done } from '../../../client/command/options.js';
import { openQuorum } from '../../../services/quorum/client/index.js';
import { localAddressOf, onlyAddress } from './addresses.js';
import { initialConfig } from './initial-config.js';
import { LocalNode, checkName, type HostOptions, type Restore } from './local-node.js';
import { invitationOf, invitationText } from './manage.js';

const KEY_BYTES = 256;
const MAX_LINKS = 8;

export interface InitOptions extends HostOptions {
  readonly tokens: number;
  readonly ttl: number;
  readonly set?: readonly string[];
  readonly fromBackup?: string;
}

/** Rejects if the backup is damaged. */
export type OpenBackup = (
  file: string,
  say: (line: string) => void,
) => Promise<{ readonly plugins: readonly string[]; readonly restore: Restore }>;

export async function init(
  cluster: string,
  options: InitOptions,
  context: CommandContext,
  openBackup: OpenBackup,
): Promise<void> {
  checkName(cluster, "the cluster's name");
  const node = new LocalNode(options, context);
  const links = options.link === undefined ? [onlyAddress()] : await Promise.all(options.link.map(localAddressOf));
  if (links.length > MAX_LINKS) throw usage(`a cluster has at most ${MAX_LINKS} links`);
  const settings = (options.set ?? []).map(directiveOf);
  const backup = options.fromBackup === undefined ? undefined : await openBackup(options.fromBackup, node.say);
  const own = new ConfigText(Buffer.from(initialConfig(cluster, node.name, links)), node.file);
  for (const setting of settings) own.set(...setting);
  const plugins = (backup?.plugins ?? []).filter((name) => name !== own.get('service.name'));
  const sections = plugins.map((name) => Buffer.from(`\nservice {\n  name: ${name}\n}\n`));
  const text = new ConfigText(Buffer.concat([own.bytes, ...sections]), node.file);
  await node.check('init');
  try {
    const config = await node.write(text, randomBytes(KEY_BYTES), 1);
    if (backup !== undefined) await node.restore(config, backup.restore);
    await node.start(config);
    const invitation = options.start ? await invite(node, options) : undefined;
    const created = `Created the cluster ${cluster}, with ${node.name} (${links.join(', ')}) as node 1.`;
    const next = invitation === undefined ? '"chorale node token" prints a join command.' : invitationText(invitation);
    const lines = [created, ...leaseNotice(config.totem.hostTimeoutMs, node.file), next];
    done(context.io, options, lines.join('\n'), { cluster, nodeId: 1, name: node.name, links, ...invitation });
  } catch (error) {
    await node.undo();
    throw failed(`${messageOf(error)}\nNo cluster was created.`);
  }
}

/** Leases turn outages that Corosync would tolerate into failures, so the operator must know that they are on. */
function leaseNotice(hostTimeoutMs: number, file: string): string[] {
  if (hostTimeoutMs === 0) return [];
  return [
    `Leases are on (host_timeout: ${hostTimeoutMs}): a node that is cut off or paused for over ${hostTimeoutMs / 2} ms can be excluded.`,
    'Do not use them with VM snapshots, spanning tree, switch restarts or an LACP bond as the only link. Live migration',
    `needs 1000 or more. To turn them off, delete that line from ${file}, and run "chorale config push".`,
  ];
}

async function invite({ daemon }: LocalNode, { tokens: count, ttl }: InitOptions) {
  // The services accept clients once the node is on its ring.
  await withService(daemon, openQuorum, async () => undefined);
  if (count === 0) return undefined;
  const reply = await withControl(daemon, (control) =>
    control.manage({ kind: 'tokens', count, lifetimeMs: ttl * 1000 }),
  );
  return invitationOf(reply, ttl);
}

function directiveOf(setting: string): [path: DirectivePath, value: string] {
  const [, path, value] = /^([\w.]+)=([^\n\r{]+)$/.exec(setting) ?? [];
  const isOwn = path?.startsWith('nodelist.') || path === 'totem.key' || HOST_DIRECTIVES.some((one) => one === path);
  if (path !== undefined && !isOwn && findDirective(path) !== undefined) return [path as DirectivePath, value!.trim()];
  const problem = isOwn ? 'is set by this command' : 'is not KEY=VALUE with a directive of choraled.conf(5)';
  throw usage(`--set ${setting.split('=')[0]!} ${problem}`);
}
