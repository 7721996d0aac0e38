import { printable } from '../../../base/printable.js';
import { sum } from '../../../base/sum.js';
import { duration } from '../../../base/duration.js';
import { workloadsOf, type Overview } from '../../../client/protocol/overview.js';
import { formatTime } from '../../../base/log-line.js';
import { short } from '../../../client/command/short-number.js';
import { linkTable } from '../status/link-table.js';
import { quorumText, stateText } from '../status/status-text.js';
import { briefConsequences, faultsOf, type Fault } from '../../../client/protocol/faults.js';
import { conditionsOf } from '../../../client/protocol/node-warnings.js';
import type { Style } from '../../../client/command/style.js';
import { right, tableOf } from '../../../client/command/table.js';
import { IDLE, type ClientRate, type Rates } from './rates.js';

/** Sort keys of clients and groups. */
export const SORTS = ['requests', 'events', 'name'] as const;
export type Sort = (typeof SORTS)[number];

export interface TopModel {
  overview?: Overview | undefined;
  rates?: Rates | undefined;
  /** The error of the last refresh. */
  problem?: string | undefined;
  paused: boolean;
  help: boolean;
  sort: Sort;
  delaySeconds: number;
}

const HELP = [
  ' q, Ctrl-C  quit',
  ' p, space   pause or resume',
  ' s          sort by requests, events, name',
  ' + -        update more or less often',
  ' h          this help',
  '',
  ' requests   client requests per second; each multicast counts as one',
  ' events     client events per second; each delivered message counts as one',
  ' groups     all groups of the cluster, with the rates of local clients only',
];

/** Renders a frame for a terminal of this size. The last line lists the keys. */
export function topView(model: TopModel, width: number, height: number, style: Style): string[] {
  const room = Math.max(0, height - 1);
  const body = model.help ? HELP : bodyOf(model, width, room, style);
  const shown = body.slice(0, room);
  const filler = Array.from({ length: room - shown.length }, () => '');
  return [...shown, ...filler, keyLine(model, width, style)];
}

/** One line, for pipes and files. */
export function topLine(overview: Overview, rates: Rates): string {
  const { status, quorum, nowMs, clients } = overview;
  const outages = workloadsOf(overview).filter(({ outage }) => outage !== '');
  return [
    formatTime(nowMs, 'on'),
    status.state,
    quorum.quorate ? 'quorate' : 'not-quorate',
    `ring ${status.ringId ?? 'none'}`,
    `members ${status.members.join(',') || 'none'}`,
    `token ${status.rotationMs.toFixed(2)} ms`,
    `sent ${Math.round(rates.sent)}/s`,
    `delivered ${Math.round(rates.delivered)}/s`,
    `retransmitted ${Math.round(rates.retransmitted)}/s`,
    `clients ${clients.length}`,
    ...outages.slice(0, 1).map(({ outage }) => `! ${outage}`),
  ].join('  ');
}

function bodyOf({ overview, rates, problem, sort }: TopModel, width: number, room: number, style: Style): string[] {
  const trouble = problem === undefined ? [] : [` ${style.red(problem)}`];
  if (overview === undefined || rates === undefined)
    return trouble.length > 0 ? trouble : [' waiting for the daemon ...'];
  const head = [...trouble, ...headLines(overview, rates, width, style)];
  const roomy = room >= 16;
  const warnings = warningLines(
    faultsOf(conditionsOf(overview)),
    width,
    Math.max(1, Math.floor(room / (roomy ? 2 : 3))),
    style,
  );
  const gap = roomy ? [''] : [];
  const links = linkTable(overview, style);
  const nodes = roomy ? indented([...nodeLines(overview, style), ...(links.length > 0 ? ['', ...links] : [])]) : [];
  const workloads = indented(workloadLines(overview, Math.floor(room / 4), style));
  const top = [
    ...head,
    ...warnings,
    ...gap,
    ...workloads,
    ...(workloads.length > 0 ? gap : []),
    ...nodes,
    ...(nodes.length > 0 ? gap : []),
  ];
  const left = Math.max(0, room - top.length);
  const groups = indented(groupLines(overview, rates, sort, style));
  // Groups get at most half of the remaining lines, unless clients need less.
  const clients = indented(clientLines(overview, rates, sort, style));
  const forGroups = Math.min(groups.length, Math.max(Math.floor(left / 2), left - clients.length - 1));
  const shownGroups = groups.slice(0, forGroups);
  return [...top, ...shownGroups, ...(shownGroups.length > 0 ? gap : []), ...clients];
}

/** Wraps the warnings, so that their remedies are visible. Those after the first are shown only if they fit whole. */
function warningLines(faults: readonly Fault[], width: number, room: number, style: Style): string[] {
  const linesOf = (mark: string, indent: number, text: string): string[] =>
    wrapped(text, Math.max(1, width - indent)).map((line, row) => (row === 0 ? mark : ' '.repeat(indent)) + line);
  const causes = faults.map(({ cause }) => linesOf(` ${style.yellow('!')} `, 3, cause.text));
  const blocks: string[][] = [];
  let [left, hidden] = [room, sum(faults.map(({ consequences }) => 1 + consequences.length))];
  const add = (at: number, lines: readonly string[]): void => {
    (blocks[at] ??= []).push(...lines);
    left -= lines.length;
    hidden--;
  };
  // The causes get the room first.
  for (const [at, lines] of causes.entries())
    if (at === blocks.length && (at === 0 || lines.length <= left)) add(at, lines);
  for (const [at, fault] of faults.slice(0, blocks.length).entries()) {
    for (const { text } of briefConsequences(fault)) {
      const lines = linesOf('   - ', 5, text);
      if (lines.length > left) break;
      add(at, lines);
    }
  }
  return [...blocks.flat(), ...(hidden > 0 ? [style.dim(`   and ${hidden} more: see chorale status`)] : [])];
}

function wrapped(text: string, width: number): string[] {
  return (text.match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S{${width}}`, 'g')) ?? []).map((line) => line.trimEnd());
}

function workloadLines(overview: Overview, room: number, style: Style): string[] {
  const all = workloadsOf(overview).sort((a, b) => Number(b.outage !== '') - Number(a.outage !== ''));
  const lines = tableOf(all.slice(0, room), style, [
    ['application', ({ name }) => name],
    ['state', ({ state, outage }) => (outage === '' ? state : style.red(state))],
  ]);
  return all.length > room && room > 0 ? [...lines, style.dim(`and ${all.length - room} more`)] : lines;
}

function headLines(overview: Overview, rates: Rates, width: number, style: Style): string[] {
  const { status, nowMs, startedMs, nodes, lastChange, tokenTimeoutMs } = overview;
  const name = nodes.find(({ local }) => local)?.name;
  const title = ` chorale top: node ${status.nodeId}${name === undefined ? '' : ` (${name})`}`;
  const clock = formatTime(nowMs, 'on');
  const times = [`up ${duration(nowMs - startedMs)}, ${clock}`, clock, ''];
  const time = times.find((text) => title.length + text.length + 2 <= width) ?? '';
  const change = lastChange === undefined ? '' : `, changed ${duration(nowMs - lastChange.timeMs)} ago`;
  const token = status.rotationMs > 0 ? `${status.rotationMs.toFixed(2)} of ${tokenTimeoutMs} ms` : 'not seen yet';
  const figures = [
    `token ${token}`,
    `${rate(rates.tokens)} tokens`,
    `${rate(rates.retransmitted)} retransmitted`,
    `${rate(rates.sent)} sent`,
    `${rate(rates.delivered)} delivered`,
    `${bytes(rates.bytesSent)} out`,
    `${bytes(rates.bytesReceived)} in`,
  ];
  return [
    `${style.bold(title)}${' '.repeat(Math.max(1, width - title.length - time.length - 1))}${style.dim(time)}`,
    ` ${stateText(status.state, style)}, ${quorumText(overview, style)}`,
    ` ring ${status.ringId ?? 'none yet'}: ${status.members.join(' ') || 'no members'}${change}`,
    ...packed(figures, Math.min(width, 90)),
  ];
}

/** Puts as many parts on each line as fit. */
function packed(parts: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const part of parts) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + part.length + 3 <= width) lines[lines.length - 1] = `${last}, ${part}`;
    else lines.push(` ${part}`);
  }
  return lines;
}

function nodeLines({ nodes }: Overview, style: Style): string[] {
  return tableOf(nodes, style, [
    [right('nodeid'), ({ nodeId }) => nodeId],
    ['name', ({ name }) => name ?? '-'],
    ['address', ({ addresses }) => addresses.join(' ') || '-'],
    ['state', ({ member }) => (member ? style.green('member') : style.red('not on the ring'))],
  ]);
}

function groupLines({ groups }: Overview, rates: Rates, sort: Sort, style: Style): string[] {
  const rows = groups.map((group) => ({ ...group, ...(rates.groups[group.name] ?? IDLE) }));
  return tableOf(rows.sort(by(sort)), style, [
    ['group', ({ name }) => name],
    [right('processes'), ({ processes }) => processes],
    [right('requests/s'), ({ requests }) => number(requests)],
    [right('events/s'), ({ events }) => number(events)],
  ]);
}

function clientLines({ clients }: Overview, rates: Rates, sort: Sort, style: Style): string[] {
  const rows = clients.map((one) => ({ ...one, ...(rates.clients[one.id] ?? IDLE), name: printable(one.program) }));
  return tableOf(rows.sort(by(sort)), style, [
    [right('pid'), ({ pid }) => pid],
    ['program', ({ name }) => name || '-'],
    ['service', ({ service }) => service],
    [right('requests/s'), ({ requests }) => number(requests)],
    [right('events/s'), ({ events }) => number(events)],
    [right('queued'), ({ queued }) => queued],
    ['group', ({ group }) => group ?? ''],
  ]);
}

type Sortable = ClientRate & { readonly name: string };

function by(sort: Sort): (a: Sortable, b: Sortable) => number {
  return (a, b) => (sort === 'name' ? 0 : b[sort] - a[sort]) || (a.name < b.name ? -1 : a.name > b.name ? 1 : 0);
}

function keyLine({ paused, sort, delaySeconds }: TopModel, width: number, style: Style): string {
  const parts = [
    `${style.bold('q')} quit`,
    `${style.bold('p')} ${paused ? style.yellow('paused') : 'pause'}`,
    `${style.bold('s')} by ${sort}`,
    `${style.bold('+ -')} ${delaySeconds} s`,
    `${style.bold('h')} help`,
  ];
  return ` ${parts.join(width < 60 ? ' ' : '    ')}`;
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => ` ${line}`);
}

function rate(perSecond: number): string {
  return `${number(perSecond)}/s`;
}

function number(perSecond: number): string {
  return short(Math.max(0, perSecond));
}

function bytes(perSecond: number): string {
  return `${(Math.max(0, perSecond) / 1000).toFixed(1)} kB/s`;
}
