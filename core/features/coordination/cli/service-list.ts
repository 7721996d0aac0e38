import type { Command } from 'commander';
import { NO_NAMES, nodeList } from '../../../base/node-list.js';
import { printable } from '../../../base/printable.js';
import { askDeployments } from '../../../client/deployments.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { withControl } from '../../../client/command/context.js';
import { show, withJson, type JsonOption } from '../../../client/command/options.js';
import { right, tableOf } from '../../../client/command/table.js';
import { describeBundle, type DeploymentView, type MemberView } from '../../../client/protocol/deployment.js';
import { isDefined } from './with-service.js';

type Listed = Pick<DeploymentView, 'service' | 'version' | 'members'> &
  Partial<DeploymentView> & { readonly source: 'deployment' | 'file' };

/** By the state of a durable service. */
const STATES: Readonly<Record<string, MemberView['state']>> = { serving: 'serving', recovering: 'starting' };

/** `chorale service list`. */
export function addList(service: Command, { io, daemon }: CommandContext): void {
  withJson(service.command('list'))
    .summary('list the defined services')
    .description(
      'Lists the deployed services and plugins, with their code and their state on each member, and the defined services that this node has ' +
        'loaded from files.',
    )
    .action(async (options: JsonOption) => {
      const { services, hasPeers } = await withControl(daemon(), async (control) => {
        const { deployments = [] } = await askDeployments(control, { kind: 'list' });
        const overview = await control.overview();
        const { status, durable } = overview;
        const listed: Listed[] = deployments.map((one) => ({ ...one, source: 'deployment' }));
        for (const { service, state, text } of durable?.services ?? []) {
          if (listed.some((one) => one.service === service) || !isDefined(overview, service)) continue;
          const version = Number(status.services.find((one) => one.service === service)!.version);
          const member = { nodeId: status.nodeId, state: STATES[state] ?? 'failed', ...(text && { text }) };
          listed.push({ service, version, source: 'file', members: [member] });
        }
        listed.sort((a, b) => (a.service < b.service ? -1 : 1));
        return { services: listed, hasPeers: status.members.length > 1 };
      });
      const table = (): string[] =>
        tableOf(services, io.style, [
          ['Service', ({ service }) => service],
          [right('Version'), ({ version }) => version],
          ['Code', ({ hash }) => hash?.slice(0, 12) ?? 'from a file'],
          ['Deployed', ({ timeMs }) => (timeMs === undefined ? '' : new Date(timeMs).toISOString().slice(0, 19) + 'Z')],
          ['Previous', ({ previous }) => (previous ? describeBundle(previous) : '')],
          [
            'State',
            ({ members, source }) =>
              printable(statesOf(members)) + (source === 'file' && hasPeers ? '; the other nodes were not asked' : ''),
          ],
        ]);
      show(io, options, services, () => (services.length === 0 ? 'no defined services' : table().join('\n')));
    });
}

function statesOf(members: readonly MemberView[]): string {
  const isSame = (a: MemberView, b: MemberView): boolean => a.state === b.state && a.text === b.text;
  return members
    .filter((member) => members.find((other) => isSame(member, other)) === member)
    .map((member) => {
      const nodes = members.filter((other) => isSame(member, other)).map(({ nodeId }) => nodeId);
      return `${member.state} on ${nodeList(nodes, NO_NAMES)}${member.text === undefined ? '' : ` (${member.text})`}`;
    })
    .join('; ');
}
