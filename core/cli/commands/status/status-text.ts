import { printedConditions } from '../../../base/conditions.js';
import { printable } from '../../../base/printable.js';
import { duration } from '../../../base/duration.js';
import { sum } from '../../../base/sum.js';
import { printedRings } from '../../../client/protocol/condition-views.js';
import type { ParentView, PluginView } from '../../../client/protocol/control.proto.js';
import type { NodeState } from '../../../client/protocol/node-status.js';
import { quorumPluginOf, workloadsOf, type Overview } from '../../../client/protocol/overview.js';
import { formatTime } from '../../../base/log-line.js';
import { ringsField } from '../../../client/command/rings-field.js';
import { short, shortBytes } from '../../../client/command/short-number.js';
import { plainStyle, type Style } from '../../../client/command/style.js';
import { fieldLines, right, tableLines, tableOf } from '../../../client/command/table.js';
import { failoverField } from './failover-text.js';
import { linkTable } from './link-table.js';
import { groupedWorkloadFields, workloadFields } from './workload-text.js';
import { waitingFeaturesOf } from '../../../client/protocol/node-versions.js';
import { briefConsequences, faultsOf, type Fault } from '../../../client/protocol/faults.js';
import { conditionsOf, waitingNodes } from '../../../client/protocol/node-warnings.js';

const MEANING: Readonly<Record<NodeState, string>> = {
  new: 'not started yet',
  waiting: 'waiting for its network interface',
  gather: 'looking for other nodes',
  commit: 'forming a ring',
  recovery: 'recovering the messages of the previous ring',
  synchronizing: 'on a ring; synchronizing services',
  operational: 'on a ring',
  left: 'has left',
  crashed: 'has failed; see its log',
};

/** Rows of clients and of groups that are shown without --all. */
const MAX_ROWS = 8;

/** A member with such a round trip slows the token noticeably. It may be meant to be far away, so this is no warning. */
const DISTANT_MS = 40;

/** The rows of a standard terminal, less one for the prompt. */
const SCREEN_ROWS = 23;
const SCREEN_COLUMNS = 80;

/**
 * The parts that are left out, in this order, until the text fits the screen: fields by their name, and tables. A part that shows a
 * fault stays. `sections` are those of services without workloads, and `workload lines` become one line for each place.
 */
const DETAILS = [
  ...[
    'totals',
    'window',
    'rates',
    'losses',
    'link table',
    'client table',
    'group table',
    'token',
    'change',
    'failover',
  ],
  ...['ring', 'clients', 'services', 'versions', 'daemon', 'encryption', 'relay', 'links', 'members', 'node table'],
  ...['sections', 'workload lines'],
];

export interface StatusOptions {
  /** Show everything, however long it is. */
  readonly all?: true;
}

/** The output of `chorale status --json`. */
export function statusData(overview: Overview): unknown {
  const { status, plugins: views, rings, ...rest }: Omit<Overview, 'conditions'> = overview;
  const plugins = views
    .map(({ service, fields, warnings, commands, notifications }) => ({
      service,
      fields,
      warnings,
      commands,
      ...(notifications && { notifications }),
    }))
    .filter((view) => view.fields.length + view.warnings.length + view.commands.length > 0 || view.notifications);
  const workloadsOmitted = sum(views.map(({ workloads }) => workloads?.omitted ?? 0));
  return {
    ...status,
    ...rest,
    ...(rings && { rings: printedRings(rings) }),
    plugins,
    workloads: workloadsOf(overview).map(({ service, name, state, outage, summary }) => ({
      service,
      name,
      ...(summary ?? { state, reason: outage }),
    })),
    ...(workloadsOmitted > 0 && { workloadsOmitted }),
    waitingFeatures: waitingFeaturesOf(overview),
    ...printedConditions(conditionsOf(overview)),
  };
}

/** The warnings come last, so that they stay on the screen whatever precedes them. */
export function statusText(overview: Overview, style: Style, { all }: StatusOptions = {}): string {
  if (all) return statusLines(overview, style, new Set(), Infinity).join('\n');
  let hidden = partsToHide(overview, DETAILS);
  // Without the sections of many services, there is room for the other parts again.
  if (hidden.has('sections')) hidden = partsToHide(overview, ['sections', ...DETAILS]);
  return statusLines(overview, style, hidden, MAX_ROWS).join('\n');
}

function partsToHide(overview: Overview, order: readonly string[]): Set<string> {
  const hidden = new Set<string>();
  const faults = faultyParts(overview);
  for (const part of order.filter((one) => !faults.includes(one))) {
    const lines = statusLines(overview, plainStyle, hidden, MAX_ROWS);
    if (sum(lines.map(({ length }) => Math.ceil(length / SCREEN_COLUMNS) || 1)) <= SCREEN_ROWS) break;
    hidden.add(part);
  }
  return hidden;
}

function faultyParts({ nodes, links, status, failover, keys, health }: Overview): string[] {
  const isFaulty = {
    'node table': nodes.some(({ member }) => !member),
    'link table': links.some(({ hosts }) => hosts.some(({ up, nodeId }) => !up && status.members.includes(nodeId))),
    services: status.services.some(({ state, transferring }) => state !== 'running' || transferring),
    versions: new Set(nodes.flatMap(({ version }) => version ?? [])).size > 1,
    failover: failover?.refusal !== undefined,
    relay: (health?.paths.length ?? 0) > 0,
    encryption: keys !== undefined && keys.accepted.length > 1,
  };
  return Object.entries(isFaulty).flatMap(([part, holds]) => (holds ? part : []));
}

function statusLines(overview: Overview, style: Style, hidden: ReadonlySet<string>, limit: number): string[] {
  const unless = (part: string, lines: () => string[]): string[] => (hidden.has(part) ? [] : lines());
  const fields = fieldsOf(overview, style).filter(([name]) => !hidden.has(name.replace(/^link \d+$/, 'links')));
  const hint = hidden.size > 0 ? [style.dim('chorale status --all shows more')] : [];
  const blocks = [
    fieldLines(fields, style),
    unless('node table', () => nodeTable(overview, style)),
    waitingFeaturesOf(overview).map(
      ({ features, version, nodes }) =>
        `waiting for Chorale ${version} on node ${nodes.join(', ')}: ${features.join(', ')}`,
    ),
    unless('link table', () => linkTable(overview, style)),
    unless('client table', () => clientTable(overview, style, limit)),
    unless('group table', () => groupTable(overview, style, limit)),
    [
      ...unless('services', () => fieldLines([['services', servicesText(overview, style)]], style)),
      ...overview.plugins.flatMap((plugin) => pluginSection(plugin, overview, style, hidden)),
      ...hint,
    ],
    faultsOf(conditionsOf(overview)).flatMap((fault) => faultLines(fault, style, limit === Infinity)),
  ];
  return blocks.filter((block) => block.length > 0).flatMap((block, at) => (at === 0 ? block : ['', ...block]));
}

function faultLines(fault: Fault, style: Style, isWhole: boolean): string[] {
  const { severity, cause, consequences } = fault;
  const shown = isWhole ? consequences : briefConsequences(fault);
  return [
    `${style[severity === 'critical' ? 'red' : 'yellow']('!')} ${cause.text}`,
    ...shown.map(({ text }) => `  - ${text}`),
    ...more(consequences.length - shown.length, 'like these', style).map((line) => `    ${line}`),
  ];
}

function pluginSection(plugin: PluginView, { nodes }: Overview, style: Style, hidden: ReadonlySet<string>): string[] {
  const names = new Set(plugin.workloads?.shown.map(({ name }) => name));
  // The failure tolerance is about the whole cluster, and operators check it before they stop a node.
  const isHidden = hidden.has('sections') && plugin.service !== 'maintenance';
  // A service names a node only if something has happened to it, such as a fencing.
  const isAboutNode = (name: string): boolean => nodes.some((node) => node.name === name);
  const others = plugin.fields.filter(({ name }) => !names.has(name) && (!isHidden || isAboutNode(name)));
  const pairs = [
    ...(hidden.has('workload lines') ? groupedWorkloadFields : workloadFields)(plugin, style),
    ...others.map(({ name, value }) => [name, value] as const),
  ];
  return pairs.length === 0 ? [] : [style.bold(plugin.service), ...fieldLines(pairs, style).map((line) => `  ${line}`)];
}

function fieldsOf(overview: Overview, style: Style): [string, string][] {
  const { status, nodes, totals, links, nowMs, parent } = overview;
  const { rates } = status;
  const name = nodes.find(({ local }) => local)?.name;
  const cluster = overview.clusterName === '' ? '' : ` of cluster ${overview.clusterName}`;
  const up = duration(nowMs - overview.startedMs);
  const node = `${style.bold(`${status.nodeId}`)}${name === undefined ? '' : ` (${name})`}`;
  const head: [string, string][] = [
    ['node', `${node}${parent === undefined ? '' : ', a satellite'}${cluster}`],
    ['daemon', `Chorale ${overview.version}, up ${up}`],
    parent === undefined
      ? ['state', `${stateText(status.state, style)} (${MEANING[status.state] ?? 'unknown to this version'})`]
      : ['parent', parentText(parent, style)],
    ['quorum', quorumText(overview, style)],
    ['ring', status.ringId ?? 'none yet'],
    ['members', status.members.length > 0 ? status.members.join(' ') : 'none'],
    ...versionsField(overview),
  ];
  if (parent !== undefined) return [...head, ['clients', clientsText(overview)]];
  return [
    ...head,
    ...changeField(overview),
    ['token', tokenText(overview)],
    ...tuningField(overview),
    ...failoverField(overview, style),
    ...links.map(({ link, transport, address, port, reached, others }): [string, string] => [
      `link ${link}`,
      `${transport} at ${address} port ${port}, ${reached} of ${others} other nodes ${reached === others ? 'reached' : style.yellow('reached')}`,
    ]),
    ...(overview.health?.relay === undefined ? [] : [['relay', overview.health.relay] satisfies [string, string]]),
    ...encryptionField(overview, style),
    ...satellitesField(overview),
    ...ringsField(overview.rings, style),
    [
      'rates',
      `${perSecond(rates.sent)} sent, ${perSecond(rates.delivered)} delivered, ` +
        `${perSecond(rates.retransmitted)} retransmitted, ${perSecond(rates.tokens)} tokens`,
    ],
    [
      'totals',
      `${short(totals.sent)} sent, ${short(totals.delivered)} delivered; ${shortBytes(totals.bytesSent)} out, ` +
        `${shortBytes(totals.bytesReceived)} in`,
    ],
    [
      'losses',
      `${short(totals.retransmitted)} retransmitted, ${short(totals.retransmitRequests)} retransmit requests, ` +
        `${short(totals.dropped)} dropped, ${short(totals.sendErrors)} not sent`,
    ],
    ...rejectedField(overview, style),
    ['clients', clientsText(overview)],
  ];
}

/** Not a column of the node table, whose rows scripts match. */
function versionsField({ nodes }: Overview): [string, string][] {
  const texts = [...new Set(nodes.flatMap(({ version }) => version ?? []))].map((version) => {
    const ids = nodes.filter((node) => node.version === version).map(({ nodeId }) => nodeId);
    return `${version} on ${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(' ')}`;
  });
  return texts.length === 0 ? [] : [['versions', texts.join('; ')]];
}

function parentText({ nodeId, address, state }: ParentView, style: Style): string {
  if (state === 'live') return `node ${nodeId} at ${address}`;
  return `${style.yellow('none')}${nodeId === 0 ? '' : `; the last was node ${nodeId}`}`;
}

function satellitesField({ satellites }: Overview): [string, string][] {
  if (satellites === undefined) return [];
  const { own, attached, orphaned } = satellites;
  const lost = orphaned === 0 ? '' : `, and ${orphaned} without a parent`;
  return [['satellites', `${attached}, ${own} of them at this node${lost}`]];
}

export function quorumText({ quorum }: Overview, style: Style): string {
  if (quorum.provider === 'none') return `${style.green('quorate')} (no quorum provider is configured)`;
  const state = quorum.quorate ? style.green('quorate') : style.red('not quorate');
  const plugin = quorumPluginOf(quorum);
  if (plugin !== undefined) return `${state}, as ${plugin} counts (chorale ${plugin} status)`;
  const flags = quorum.flags.filter((flag) => flag !== 'Quorate');
  const votes = `${quorum.totalVotes} of ${quorum.expectedVotes} votes, ${quorum.needed} needed`;
  return `${state}: ${votes}${flags.length > 0 ? ` (${flags.join(' ')})` : ''}`;
}

export function stateText(state: NodeState, style: Style): string {
  if (state === 'operational') return style.green(state);
  return state === 'crashed' || state === 'left' ? style.red(state) : style.yellow(state);
}

function changeField({ lastChange, nowMs, changeTookMs }: Overview): [string, string][] {
  if (lastChange === undefined) return [];
  const { timeMs, joined, left, count } = lastChange;
  const what = [
    ...(joined.length > 0 ? [`joined ${joined.join(' ')}`] : []),
    ...(left.length > 0 ? [`left ${left.join(' ')}`] : []),
  ];
  const text = what.join(', ') || 'same members';
  const ago = `${duration(nowMs - timeMs)} ago (${formatTime(timeMs, 'on')})`;
  const took = changeTookMs === undefined ? '' : `, services resumed after ${Math.round(changeTookMs)} ms`;
  return [['change', `${text}, ${ago}${took}; ${count} since the start`]];
}

function tokenText({ status, tokenAgeMs, tokenTimeoutMs, totals, health }: Overview): string {
  if (tokenAgeMs === undefined) return 'not seen yet';
  const rotation = status.rotationMs > 0 ? `rotation ${status.rotationMs.toFixed(2)} ms, ` : '';
  const distant = (health?.nodes ?? [])
    .filter(({ nodeId, roundTripMs }) => roundTripMs >= DISTANT_MS && status.members.includes(nodeId))
    .map(({ nodeId, roundTripMs }) => `; round trip to node ${nodeId} ${Math.round(roundTripMs)} ms`);
  return `${rotation}seen ${Math.round(tokenAgeMs)} ms ago, timeout ${tokenTimeoutMs} ms (${totals.tokensLost} lost so far)${distant.join('')}`;
}

function encryptionField({ links, keys }: Overview, style: Style): [string, string][] {
  const sealing = links[0]?.sealing;
  if (sealing === undefined) return [];
  const parts = [sealing === 'none' ? style.yellow('none') : style.green(sealing)];
  if (keys !== undefined && sealing !== 'none') parts.push(`key ${keys.sending}`);
  if (keys !== undefined && keys.accepted.length > 1) {
    parts.push(style.yellow(`rotating to ${/^0+$/.test(keys.wanted) ? 'no encryption' : `key ${keys.wanted}`}`));
  }
  return [['encryption', parts.join(', ')]];
}

function rejectedField({ rejected }: Overview, style: Style): [string, string][] {
  if (rejected === undefined) return [];
  const kinds = [
    [rejected.undecryptablePackets, 'could not be decrypted', rejected.undecryptable],
    [rejected.unlistedPackets, 'from addresses outside the nodelist', rejected.unlisted],
  ] as const;
  const parts = kinds
    .filter(([packets]) => packets > 0)
    .map(([packets, what, senders]) => {
      const recent = senders.map(({ address }) => address).join(' ');
      return `${short(packets)} ${what}${recent === '' ? '' : ` (last minute: ${style.yellow(recent)})`}`;
    });
  return parts.length === 0 ? [] : [['rejected', parts.join(', ')]];
}

function tuningField({ status: { tuning } }: Overview): [string, string][] {
  if (tuning === undefined) return [];
  const { agreed, windowSize, maxMessages } = tuning;
  const why = agreed ? 'all members agreed' : 'as configured';
  return [['window', `${windowSize} frames per rotation, ${maxMessages} per node (${why})`]];
}

function servicesText({ status }: Overview, style: Style): string {
  return status.services
    .map(({ service, state, transferring }) => {
      if (state === 'running') return transferring ? style.yellow(`${service} (transferring state)`) : service;
      return state === 'failed' ? style.red(`${service} (${state})`) : style.yellow(`${service} (${state})`);
    })
    .join(' ');
}

function clientsText({ clients }: Overview): string {
  if (clients.length === 0) return 'none';
  const counts = new Map<string, number>();
  for (const { service } of clients) counts.set(service, (counts.get(service) ?? 0) + 1);
  return [...counts].map(([service, count]) => `${count} of ${service}`).join(', ');
}

function nodeTable(overview: Overview, style: Style): string[] {
  const { nodes } = overview;
  const waiting = waitingNodes(overview).map(({ nodeId }) => nodeId);
  const voting = nodes.some(({ votes }) => votes !== undefined);
  const columns = [right('nodeid'), 'name', 'address', ...(voting ? [right('votes')] : []), 'state'];
  const rows = nodes.map((node) => [
    style.bold(`${node.nodeId}`),
    node.name ?? '-',
    node.addresses.join(' ') || '-',
    ...(voting ? [`${node.votes ?? '-'}`] : []),
    node.local && !node.member
      ? 'satellite, this node'
      : node.member
        ? style.green(node.local ? 'member, this node' : 'member')
        : style.red(waiting.includes(node.nodeId) ? 'not on the ring, waits' : 'not on the ring'),
  ]);
  return tableLines(columns, rows, style);
}

function clientTable({ clients }: Overview, style: Style, limit: number): string[] {
  const lines = tableOf(clients.slice(0, limit), style, [
    ['service', ({ service }) => service],
    [right('pid'), ({ pid }) => pid],
    ['program', ({ program }) => printable(program) || '-'],
    [right('requests'), ({ requests }) => requests],
    [right('events'), ({ events }) => events],
    [right('queued'), ({ queued }) => queued],
    ['group', ({ group }) => group ?? ''],
  ]);
  return [...lines, ...more(clients.length - limit, 'clients', style)];
}

function groupTable({ groups }: Overview, style: Style, limit: number): string[] {
  const columns = ['group', right('processes'), 'on nodes'];
  const rows = groups.slice(0, limit).map(({ name, processes, nodes }) => [name, `${processes}`, nodes.join(' ')]);
  return [...tableLines(columns, rows, style), ...more(groups.length - limit, 'groups', style)];
}

function more(count: number, what: string, style: Style): string[] {
  return count > 0 ? [style.dim(`and ${count} more ${what} (--all shows them)`)] : [];
}

function perSecond(rate: number): string {
  return `${Math.round(rate)}/s`;
}
