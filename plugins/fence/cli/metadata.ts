import { execFile } from 'node:child_process';
import { accessSync, constants, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { ClusterElement } from 'chorale/sdk/engine';
import { childrenOf } from 'chorale/sdk/engine';
import { attempt, messageOf } from 'chorale/sdk/library';

const TIMEOUT_MS = 30_000;
/** An ordinary user's PATH lacks them, but the daemon's has them. */
const SYSTEM_DIRECTORIES = ['/usr/local/sbin', '/usr/sbin', '/sbin'];
/** Programs with an agent's prefix that are tools or daemons. They are never run to ask for metadata. */
const NOT_AGENTS =
  /^fence_(?:ack_manual|check|legacy|node|tool|virtd|xvmd|kdump_send|sanlockd|watchdog|.*_check(?:_\w+)?)$/;

export interface AgentParameter {
  readonly name: string;
  /** string, boolean, integer, second or select. */
  readonly type: string;
  readonly required: boolean;
  readonly default?: string;
  /** The choices of a `select`. */
  readonly values: readonly string[];
  /** The old name that this one replaces. */
  readonly obsoletes?: string;
  readonly deprecated: boolean;
  readonly description: string;
}

export interface AgentMetadata {
  readonly name: string;
  readonly summary: string;
  readonly description: string;
  readonly parameters: readonly AgentParameter[];
  readonly actions: readonly string[];
  /** It is a fabric agent, whose nodes must be unfenced at their start. */
  readonly needsUnfencing: boolean;
}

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
  const xml = await new Promise<string>((resolve, reject) => {
    const options = {
      timeout: TIMEOUT_MS,
      killSignal: 'SIGKILL',
      env: { PATH: directories().join(delimiter) },
    } as const;
    // The arguments serve the standard agents, and the input serves scripts that read nothing else.
    const child = execFile(path, ['-o', 'metadata'], options, (error, stdout) => {
      if (stdout.includes('<resource-agent')) resolve(stdout);
      else reject(new Error(`${agent} gives no metadata${error?.killed ? ` within ${TIMEOUT_MS / 1000} s` : ''}`));
    });
    child.stdin!.on('error', () => undefined).end('action=metadata\n');
  });
  return parseMetadata(agent, xml);
}

async function parseMetadata(name: string, xml: string): Promise<AgentMetadata> {
  const { parseAgentMetadata } = await import('chorale/sdk/agents');
  let parsed;
  try {
    parsed = parseAgentMetadata(xml);
  } catch (error) {
    throw new Error(
      messageOf(error).replace('the metadata', () => `the metadata of ${name}`),
      { cause: error },
    );
  }
  const { root, texts } = parsed;
  const textOf = (element: ClusterElement, child: string): string =>
    (texts.get(inside(element, child)[0]!) ?? '').replace(/\s+/g, ' ').trim();
  const actions = inside(root, 'actions', 'action').map(([, attributes]) => attributes);
  return {
    name,
    summary: root[1]['shortdesc'] ?? '',
    description: textOf(root, 'longdesc'),
    parameters: inside(root, 'parameters', 'parameter').map((one) => parameterOf(one, textOf(one, 'shortdesc'))),
    actions: actions.map((action) => action['name'] ?? ''),
    needsUnfencing: actions.some((action) => action['name'] === 'on' && action['automatic'] === '1'),
  };
}

function parameterOf(element: ClusterElement, description: string): AgentParameter {
  const { name = '', required, obsoletes, deprecated } = element[1];
  const { type = 'string', default: usual } = inside(element, 'content')[0]?.[1] ?? {};
  return {
    name,
    type,
    required: required === '1',
    ...(usual !== undefined && { default: usual }),
    values: inside(element, 'content', 'option').map(([, { value = '' }]) => value),
    ...(obsoletes !== undefined && { obsoletes }),
    deprecated: deprecated === '1',
    description,
  };
}

function inside(root: ClusterElement, ...path: string[]): readonly ClusterElement[] {
  return path.reduce(childrenOf, [root]);
}
