import { createReadStream } from 'node:fs';
import { isIPv6 } from 'node:net';
import { messageOf } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import { MAX_MANAGED_BYTES } from '../../config/managed.js';
import { DEFAULT_JOIN_PORT } from '../protocol/join-channel.js';
import type { ManageReplies, ManageRequest } from '../../protocol/management.js';
import { disableAndStopNode } from '../../command/systemd/node-unit.js';
import { nodeIdOf } from '../../command/cluster-nodes.js';
import type { CommandContext } from '../../command/command-io.js';
import { CommandError, failed, withControl } from '../../command/context.js';
import { CommandExit } from '../../command/exit-codes.js';
import { done, show } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import { tableLines } from '../../command/table.js';
import { isUnitOf, untilStopped } from './local-daemon.js';
import { readNodeRows } from './node-rows.js';

/** Longer than the daemon takes to give up, so that the command reports a definite result. */
const CHANGE_TIMEOUT_S = 90;
const PROGRESS_MS = 3000;

export interface TokenOptions extends JsonOption {
  readonly count: number;
  readonly ttl: number;
  readonly revoke?: true;
}

interface Invitation {
  readonly tokens: readonly string[];
  readonly commands: readonly string[];
  readonly host: string;
  readonly ttl: number;
}

export async function listNodes(options: JsonOption, { io, daemon }: CommandContext): Promise<void> {
  const rows = await readNodeRows(daemon());
  const columns = ['ID', 'NAME', 'STATE', 'VOTES', 'VERSION', 'ADDRESSES'].map((title) => ({ title }));
  const cells = rows.map(({ nodeId, name = '-', local, state, votes, version, addresses }) =>
    [nodeId, local ? `${name} (local)` : name, state, votes, version ?? '-', addresses.join(' ')].map((cell) =>
      printable(`${cell}`),
    ),
  );
  show(io, options, rows, () => tableLines(columns, cells, io.style).join('\n'));
}

export async function removeNode(name: string, options: JsonOption, context: CommandContext): Promise<void> {
  const { io, daemon } = context;
  const nodeId = await nodeIdOf(daemon(), name);
  const { version, isLocal } = await ask({ kind: 'remove', nodeId }, context);
  if (isLocal && isUnitOf(daemon())) await disableUnit(context);
  const rest = isLocal ? '' : ' On that host, keep the daemon from starting at boot.';
  const text = `Removed node ${nodeId} from the cluster.${rest}\nThe host still has the key: see "Key rotation" in docs/operating/encryption.md.`;
  done(io, options, text, { nodeId, version });
}

/** Waits for the daemon's own exit first, so that it can rename its file. */
async function disableUnit({ io, daemon }: CommandContext): Promise<void> {
  await untilStopped(daemon());
  await disableAndStopNode(io.err).catch((error: unknown) => io.err(`Cannot disable the unit: ${messageOf(error)}`));
}

export async function issueTokens(options: TokenOptions, context: CommandContext): Promise<void> {
  const { count, ttl } = options;
  if (options.revoke) {
    const revoked = await ask({ kind: 'revoke' }, context);
    return done(
      context.io,
      options,
      `Tokens revoked: ${revoked.count}. The join port of this node is closed.`,
      revoked,
    );
  }
  const invitation = invitationOf(await ask({ kind: 'tokens', count, lifetimeMs: ttl * 1000 }, context), ttl);
  show(context.io, options, invitation, () => invitationText(invitation));
}

export function invitationOf({ tokens, address, port }: ManageReplies['tokens'], ttl: number): Invitation {
  const host = port === DEFAULT_JOIN_PORT ? address : isIPv6(address) ? `[${address}]:${port}` : `${address}:${port}`;
  // A shell would expand the brackets.
  const word = host.startsWith('[') ? `'${host}'` : host;
  return { tokens, commands: tokens.map((token) => `chorale join ${word} --token ${token}`), host, ttl };
}

export function invitationText({ commands, ttl }: Invitation): string {
  const time = ttl % 60 === 0 && ttl > 60 ? `${ttl / 60} minutes` : `${ttl} s`;
  const head =
    commands.length === 1
      ? `To add a host, run this there within ${time}. The token works once:`
      : `To add hosts, run one of these on each within ${time}. Each token works once:`;
  return [head, '', ...commands.map((command) => `  ${command}`)].join('\n');
}

export async function pushConfig(
  file: string | undefined,
  options: JsonOption & { readonly allowDown?: true },
  context: CommandContext,
): Promise<void> {
  const sent = file === undefined ? {} : { name: file, text: (await readEdited(file)).toString('base64') };
  const { version, notes } = await ask({ kind: 'push', allowDown: options.allowDown === true, ...sent }, context);
  const lines = [`All ${options.allowDown ? 'running ' : ''}nodes use version ${version} of the configuration.`];
  done(context.io, options, [...lines, ...notes.map((note) => `Note: ${note}`)].join('\n'), { version, notes });
}

async function readEdited(file: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of createReadStream(file, { end: MAX_MANAGED_BYTES })) chunks.push(chunk as Buffer);
  } catch (error) {
    throw failed(`${file} cannot be read: ${messageOf(error)}`);
  }
  const bytes = Buffer.concat(chunks);
  if (bytes.length > MAX_MANAGED_BYTES)
    throw failed(`${file} has more than the ${MAX_MANAGED_BYTES} bytes of a managed file: shorten it`);
  return bytes;
}

async function ask<Request extends ManageRequest>(request: Request, { io, daemon }: CommandContext) {
  const progress = setTimeout(() => io.err('Waiting for the other nodes.'), PROGRESS_MS);
  const choice = { timeout: CHANGE_TIMEOUT_S, ...daemon() };
  try {
    return await withControl(choice, (control) => control.manage(request));
  } catch (error) {
    const isChange = request.kind === 'push' || request.kind === 'remove';
    throw isChange && error instanceof CommandError ? withUnknownResult(error) : error;
  } finally {
    clearTimeout(progress);
  }
}

/** The other nodes can complete a change that the daemon has not answered. */
function withUnknownResult(error: CommandError): CommandError {
  const { exitCode, code, message } = error;
  if (exitCode !== CommandExit.FAILED || (code !== 'CS_ERR_LIBRARY' && code !== 'CS_ERR_TIMEOUT')) return error;
  const cause = code === 'CS_ERR_LIBRARY' ? 'the connection to the daemon was lost' : message;
  const remedy = 'The change may still take effect on all nodes: see "chorale node list" before you repeat the command';
  return new CommandError(exitCode, `${cause}.\n${remedy}`, code);
}
