import { isIPv6 } from 'node:net';
import { messageOf } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import { ControlClient } from '../../../client/control-client.js';
import { MAX_MANAGED_BYTES } from '../../../daemon/config/managed.js';
import { namedFile, readStream } from '../../../platform/named-file.js';
import { TooLargeError } from '../../../platform/text/errors.js';
import { readUpTo } from '../../../platform/text/read-file.js';
import { refusalOf } from '../../../client/protocol/refusals.js';
import { DEFAULT_JOIN_PORT } from '../protocol/join-channel.js';
import {
  differenceText,
  type ManageReplies,
  type ManageRequest,
  type PushDifference,
  type PushReply,
} from '../../../client/protocol/management.js';
import { disableAndStopNode } from '../../../client/command/systemd/node-unit.js';
import { nodeIdOf } from '../../../services/cmap/cli/cluster-nodes.js';
import type { ReversalOptions } from '../../../client/command/change-source.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { CommandError, failed, followService, userName, withControl } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { done, show, type JsonOption } from '../../../client/command/options.js';
import { tableLines } from '../../../client/command/table.js';
import { isUnitOf, untilStopped } from './local-daemon.js';
import { readNodeRows } from './node-rows.js';
import { manageWithProgress } from './progress.js';

/** The daemon to ask, and the output for its progress. */
export type Caller = Pick<CommandContext, 'daemon'> & { readonly io: Pick<CommandContext['io'], 'err'> };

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
  const { version, isLocal, notes = [] } = await ask({ kind: 'remove', nodeId }, context);
  if (isLocal) await untilStopped(daemon());
  if (isLocal && isUnitOf(daemon())) await disableUnit(context);
  const rest = isLocal ? '' : ' On that host, keep the daemon from starting at boot.';
  const text = `Removed node ${nodeId} from the cluster.${rest}\nThe host still has the key: replace it with "chorale key rotate".`;
  done(io, options, [text, ...notes.map((note) => `Note: ${note}`)].join('\n'), { nodeId, version, notes });
}

async function disableUnit({ io }: CommandContext): Promise<void> {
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

export interface PushOptions extends ReversalOptions {
  /** See `PushRequest`. */
  readonly reverses?: string;
}

export async function requestPush(
  kind: 'push' | 'rollback',
  file: string | undefined,
  options: Pick<PushOptions, 'allowDown' | 'force' | 'dryRun' | 'reverses'>,
  context: Caller,
): Promise<PushReply> {
  const { allowDown = false, force = false, dryRun, reverses } = options;
  const { COROSYNC_LDAP_BINDDN: name, COROSYNC_LDAP_BINDPWD: password = '' } = process.env;
  const sent = file === undefined ? {} : { name: file, text: (await readEdited(file)).toString('base64') };
  const request = { allowDown, force, previous: kind === 'rollback', ...sent, ...(reverses && { reverses }) };
  return ask({ kind: dryRun ? 'check' : kind, ...request, ...(name && { bind: { name, password } }) }, context);
}

export async function pushConfig(
  kind: 'push' | 'rollback',
  file: string | undefined,
  options: PushOptions,
  context: CommandContext,
): Promise<void> {
  const { allowDown, dryRun } = options;
  const reply = await requestPush(kind, file, options, context);
  const { version, notes, refusal, differences } = reply;
  const verdict = refusal === undefined ? 'accepted.' : `refused:\n${refusal}`;
  const lines = [
    ...(differences?.length === 0 && refusal === undefined
      ? ['No setting differs.']
      : (differences ?? []).map(differenceLine)),
    dryRun
      ? `No node was changed. The change would be ${verdict}`
      : `All ${allowDown ? 'running ' : ''}nodes use version ${version} of the configuration.`,
    ...notes.map((note) => `Note: ${note}`),
  ];
  done(context.io, options, lines.join('\n'), { ...reply, done: !dryRun });
  if (refusal !== undefined) context.finish(CommandExit.FAILED);
}

function differenceLine(difference: PushDifference): string {
  return printable(`${differenceText(difference)} (${difference.needsRestart ? 'needs a restart' : 'at once'})`);
}

async function readEdited(file: string): Promise<Buffer> {
  try {
    return Buffer.from(await readUpTo(readStream(namedFile(file, 0)), MAX_MANAGED_BYTES));
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw failed(`${file} cannot be read: ${messageOf(error)}`);
    throw failed(`${file} has more than the ${MAX_MANAGED_BYTES} bytes of a managed file: shorten it`);
  }
}

/** The daemon waits for a catch-up or a handover for as long as that takes, so only --timeout limits a change. */
export async function ask<Request extends ManageRequest>(request: Request, { io, daemon }: Caller) {
  const choice = daemon();
  const work = (control: ControlClient) =>
    manageWithProgress(control, { ...request, user: userName() }, choice, io.err);
  try {
    if (choice.timeout !== undefined) return await withControl(choice, work);
    return await followService(choice, (where) => ControlClient.connect(where), work);
  } catch (error) {
    throw error instanceof CommandError ? withResult(error, request) : error;
  }
}

/** Gives a failed change the exit code of its result. */
function withResult(error: CommandError, { kind }: ManageRequest): CommandError {
  const { exitCode, code, message } = error;
  const refusal = refusalOf(error);
  const isPush = kind === 'push' || kind === 'rollback';
  if (isPush && refusal === 'change-reverted') return new CommandError(CommandExit.REVERTED, message, code, refusal);
  if (isPush && refusal === 'change-unconfirmed') return new CommandError(CommandExit.UNKNOWN, message, code, refusal);
  if (!isPush && kind !== 'remove') return error;
  // The other nodes can complete a change that the daemon has not answered.
  if (exitCode !== CommandExit.FAILED || (code !== 'CS_ERR_LIBRARY' && code !== 'CS_ERR_TIMEOUT')) return error;
  const cause = code === 'CS_ERR_LIBRARY' ? 'the connection to the daemon was lost' : message;
  const remedy = 'The change may still take effect on all nodes: see "chorale node list" before you repeat the command';
  return new CommandError(kind === 'remove' ? exitCode : CommandExit.UNKNOWN, `${cause}.\n${remedy}`, code);
}
