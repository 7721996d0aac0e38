import { execFile } from 'node:child_process';
import { accessSync, constants, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { attempt } from 'chorale/sdk/library';
import type { AgentMetadata } from '../agents/metadata.js';

const TIMEOUT_MS = 30_000;
/** An ordinary user's PATH lacks them, but the daemon's has them. */
const SYSTEM_DIRECTORIES = ['/usr/local/sbin', '/usr/sbin', '/sbin'];
/** Programs with an agent's prefix that are tools or daemons. They are never run to ask for metadata. */
const NOT_AGENTS =
  /^fence_(?:ack_manual|check|legacy|node|tool|virtd|xvmd|kdump_send|sanlockd|watchdog|.*_check(?:_\w+)?)$/;

function directories(): string[] {
  return [...(process.env['PATH'] ?? '').split(delimiter).filter((one) => one !== ''), ...SYSTEM_DIRECTORIES];
}

/** The file of an agent; undefined if it is not installed. */
export function findAgent(agent: string): string | undefined {
  const candidates = agent.includes('/') ? [agent] : directories().map((directory) => join(directory, agent));
  return candidates.find((path) => attempt(() => (accessSync(path, constants.X_OK), true)));
}

/** The names of the installed agents, in order. */
export function installedAgents(): string[] {
  const names = new Set(directories().flatMap((directory) => attempt(() => readdirSync(directory)) ?? []));
  return [...names].filter((name) => name.startsWith('fence_') && !NOT_AGENTS.test(name) && findAgent(name)).sort();
}

/** Asks an agent for its metadata. It gets no device's parameters, so it cannot switch anything. Rejects with the reason. */
export async function readMetadata(agent: string): Promise<AgentMetadata> {
  const path = findAgent(agent);
  if (path === undefined) throw new Error(`the agent ${agent} is not installed: see "chorale fence agents"`);
  if (NOT_AGENTS.test(path.slice(path.lastIndexOf('/') + 1))) throw new Error(`${agent} is not a fence agent`);
  // The arguments serve the standard agents, and the input serves scripts that read nothing else.
  const { stdout, hasTimedOut } = await runAgent(path, ['-o', 'metadata'], 'action=metadata\n');
  if (!stdout.includes('<resource-agent'))
    throw new Error(`${agent} gives no metadata${hasTimedOut ? ` within ${TIMEOUT_MS / 1000} s` : ''}`);
  const { parseMetadata } = await import('../agents/metadata.js');
  return parseMetadata(agent, stdout);
}

interface AgentEnd {
  readonly ok: boolean;
  readonly hasTimedOut: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

export function runAgent(path: string, args: readonly string[], input: string): Promise<AgentEnd> {
  const options = { timeout: TIMEOUT_MS, killSignal: 'SIGKILL', env: { PATH: directories().join(delimiter) } } as const;
  return new Promise((resolve) => {
    const child = execFile(path, args, options, (error, stdout, stderr) =>
      resolve({ ok: error === null, hasTimedOut: error?.killed === true, stdout, stderr }),
    );
    child.stdin!.on('error', () => undefined).end(input);
  });
}
