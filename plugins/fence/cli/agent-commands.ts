import {
  printable,
  show,
  tableLines,
  withJson,
  type Command,
  type CommandContext,
  type JsonOption,
  type Style,
} from 'chorale/sdk/cli';
import type { AgentMetadata } from '../agents/metadata.js';
import { installedAgents, readMetadata } from './metadata.js';

/** The commands about this host's agents. They need no daemon. */
export function addAgents(fence: Command, { io }: CommandContext): void {
  withJson(fence.command('agents'))
    .summary('the installed fence agents')
    .description('Lists the fence agents of this host. It needs no daemon.')
    .action((json: JsonOption) => {
      const agents = installedAgents();
      show(io, json, agents, () => agents.map(printable).join('\n') || 'no agent is installed: install fence-agents');
    });
  withJson(fence.command('describe'))
    .summary("an agent's parameters and actions")
    .description('Shows the metadata of a fence agent. It needs no daemon.')
    .argument('<agent>', 'its name, such as fence_ipmilan')
    .action(async (agent: string, json: JsonOption) => {
      // Any other name could be that of a program such as reboot.
      const name = agent.startsWith('fence_') || agent.includes('/') ? agent : `fence_${agent}`;
      const metadata = await readMetadata(name);
      show(io, json, metadata, () => metadataLines(metadata, io.style).join('\n'));
    });
}

function metadataLines(metadata: AgentMetadata, style: Style): string[] {
  const { name, summary, description, parameters, actions, needsUnfencing, kind } = metadata;
  const replaced = new Set(parameters.map(({ obsoletes }) => obsoletes));
  const rows = parameters
    .filter((one) => !replaced.has(one.name))
    .map((one) => [
      one.obsoletes === undefined ? one.name : `${one.name} (${one.obsoletes})`,
      one.values.join('|') || one.type,
      one.default ?? (one.required ? 'required' : ''),
      one.description,
    ])
    .map((row) => row.map(printable));
  const columns = ['parameter (old name)', 'type', 'default', 'meaning'];
  return [
    printable(`${name}: ${summary}`),
    printable(description),
    '',
    ...tableLines(columns, rows, style),
    '',
    printable(`actions: ${actions.join(', ')}`),
    `kind: ${kind}`,
    ...(needsUnfencing ? ['Each node unfences itself with this device at its start.'] : []),
    ...(kind === 'heuristic' ? ['It cuts nothing off: add it to a method with --also.'] : []),
    ...(kind === 'heuristic' || actions.includes('status')
      ? []
      : ['It cannot report a node as on, and needs --vouch.']),
  ];
}
