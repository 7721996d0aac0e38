import { printable } from 'chorale/sdk/cli';
import { flagBitsOf } from '../../../rgmanager/socket/view.js';
import { STATE_NUMBERS, type ServiceStatus } from '../../../rgmanager/types.js';
import type { ClusterRecord } from '../../client.js';
import { linesOf } from './tool.js';

export interface Member {
  /** 0 for the quorum disk. */
  readonly id: number;
  readonly name: string;
  readonly isOnline: boolean;
  readonly isLocal: boolean;
  /** The configuration does not list it. */
  readonly isEstranged: boolean;
  readonly hasManager: boolean;
}

export interface Report {
  readonly cluster: ClusterRecord;
  readonly isQuorate: boolean;
  readonly members: readonly Member[];
  /** Empty if the resource manager has reported none. */
  readonly services: readonly ServiceStatus[];
}

export interface Selection {
  readonly member: string | undefined;
  readonly service: string | undefined;
  readonly isLong: boolean;
  readonly columns: number;
}

interface Printed {
  readonly text: string;
  readonly exitCode: number;
}

const NOT_FOUND = -1;
const MAX_NAME_WIDTH = 64;
const STATE_WIDTH = 14;
const FLAGS = [
  ['frozen', 'Z'],
  ['partial', 'P'],
] as const;

export const hexId = (id: number): string => `0x${id.toString(16).padStart(8, '0')}`;

export function textReport(report: Report, selection: Selection): Printed {
  const { isWhole, showsMembers, members, services } = select(report, selection);
  const lines = isWhole ? headLines(report) : [];
  const width = Math.min(selection.columns >> 1, MAX_NAME_WIDTH);
  if (showsMembers && report.members.length === 0) lines.push('Membership information not available');
  else if (showsMembers && members.length > 0) lines.push(...memberLines(members, width), ...(isWhole ? [''] : []));
  if (report.services.length > 0) {
    const { isLong, columns } = selection;
    const nameWidth = Math.min((columns - STATE_WIDTH - 6) >> 1, MAX_NAME_WIDTH);
    const row = (name: string, owner: string, state: string): string =>
      ` ${fit(name, nameWidth)} ${fit(owner, nameWidth)} ${fit(state, STATE_WIDTH)}`;
    if (isLong) lines.push('Service Information', '------- -----------', '');
    if (isWhole ? !isLong : services.length > 0)
      lines.push(row('Service Name', 'Owner (Last)', 'State'), row('------- ----', '----- ------', '-----'));
    for (const service of services)
      lines.push(...(isLong ? detailLines(service, report) : [row(...cellsOf(service, report, nameWidth))]));
  }
  const isMissing =
    selection.member === undefined ? report.services.length > 0 && services.length === 0 : members.length === 0;
  return { text: linesOf(lines), exitCode: isMissing ? NOT_FOUND : exitCodeOf(report, selection) };
}

export function xmlReport(report: Report, selection: Selection): Printed {
  const { cluster, isQuorate } = report;
  const { isWhole, showsMembers, members, services } = select(report, selection);
  const lines = ['<?xml version="1.0"?>', '<clustat version="4.1.1">'];
  if (isWhole) {
    const isGroupMember = isQuorate && members.some(({ isLocal, hasManager }) => isLocal && hasManager);
    lines.push(
      `  ${element('cluster', { name: cluster.name, id: cluster.id, generation: cluster.generation })}`,
      // The line break is the original's.
      `  <quorum quorate="${isQuorate ? '1"' : '0"\n'} groupmember="${Number(isGroupMember)}"/>`,
    );
  }
  if (showsMembers && report.members.length === 0) lines.push('  <nodes/>');
  else if (showsMembers) lines.push('  <nodes>', ...members.map((one) => `    ${nodeElement(one)}`), '  </nodes>');
  if (report.services.length > 0)
    lines.push('  <groups>', ...services.map((one) => `    ${groupElement(one, report)}`), '  </groups>');
  const exitCode = exitCodeOf(report, selection);
  const isUnknown = selection.service !== undefined && report.services.length === 0;
  return { text: linesOf([...lines, '</clustat>']), exitCode: exitCode || (isUnknown ? NOT_FOUND : 0) };
}

function select({ members, services }: Report, { member, service }: Selection) {
  return {
    isWhole: member === undefined && service === undefined,
    showsMembers: member !== undefined || service === undefined,
    members: members.filter(({ name }) => name === (member ?? name)),
    services: services.filter(({ name }) => name === (service ?? name)),
  };
}

function exitCodeOf(report: Report, selection: Selection): number {
  const { members, services } = select(report, selection);
  if (selection.member !== undefined)
    return report.members.length === 0 ? NOT_FOUND : Number(members[0]?.isOnline === false);
  const state = selection.service === undefined ? undefined : services[0]?.state;
  return state === undefined || ['starting', 'started', 'stopping'].includes(state) ? 0 : STATE_NUMBERS[state];
}

function headLines({ cluster, isQuorate }: Report): string[] {
  return [
    `Cluster Status for ${printable(cluster.name)} @ ${timeText(Date.now())}`,
    `Member Status: ${isQuorate ? 'Quorate' : 'Inquorate'}`,
    '',
  ];
}

function memberLines(members: readonly Member[], width: number): string[] {
  const rows = members.map(({ id, name, isOnline, isLocal, isEstranged, hasManager }) => {
    const marks = { Local: isLocal, Estranged: isEstranged, rgmanager: hasManager, 'Quorum Disk': id === 0 };
    const words = Object.entries(marks).flatMap(([word, applies]) => (applies ? [word] : []));
    return ` ${fit(name, width)} ${`${id}`.padStart(4)} ${[isOnline ? 'Online' : 'Offline', ...words].join(', ')}`;
  });
  return [` ${fit('Member Name', width)}ID   Status`, ` ${fit('------ ----', width)}---- ------`, ...rows];
}

function cellsOf(service: ServiceStatus, report: Report, width: number): [string, string, string] {
  const { name, state, owner, lastOwner } = service;
  const isDown = ['stopped', 'disabled', 'failed'].includes(state);
  const letters = FLAGS.flatMap(([flag, letter]) => (service[flag] ? [letter] : [])).join('');
  return [
    name,
    isDown ? `(${nameOf(lastOwner, report).slice(0, width - 2)})` : nameOf(owner, report),
    letters === '' ? state : `${fit(state, STATE_WIDTH - letters.length - 2)}[${letters}]`,
  ];
}

function detailLines(service: ServiceStatus, report: Report): string[] {
  return [
    `Service Name      : ${printable(service.name)}`,
    `  Current State   : ${service.state} (${STATE_NUMBERS[service.state]})`,
    `  Flags           : ${flagsOf(service).join(', ') || 'none'} (${flagBitsOf(service)})`,
    `  Owner           : ${nameOf(service.owner, report)}`,
    `  Last Owner      : ${nameOf(service.lastOwner, report)}`,
    `  Last Transition : ${timeText(service.lastTransitionMs)}`,
    '',
  ];
}

function nodeElement({ id, name, isOnline, isLocal, isEstranged, hasManager }: Member): string {
  return element('node', {
    name,
    state: Number(isOnline),
    local: Number(isLocal),
    estranged: Number(isEstranged),
    rgmanager: Number(hasManager),
    rgmanager_master: 0,
    qdisk: Number(id === 0),
    nodeid: hexId(id),
  });
}

function groupElement(service: ServiceStatus, report: Report): string {
  return element('group', {
    name: service.name,
    state: STATE_NUMBERS[service.state],
    state_str: service.state,
    flags: flagBitsOf(service),
    flags_str: flagsOf(service).join(' '),
    owner: nameOf(service.owner, report),
    last_owner: nameOf(service.lastOwner, report),
    restarts: service.restarts,
    last_transition: Math.floor(service.lastTransitionMs / 1000),
    last_transition_str: timeText(service.lastTransitionMs),
  });
}

function element(name: string, attributes: Record<string, string | number>): string {
  const escaped = (text: string): string => printable(text).replace(/["&<]/g, (one) => `&#${one.charCodeAt(0)};`);
  const pairs = Object.entries(attributes).map(([key, value]) => `${key}="${escaped(`${value}`)}"`);
  return `<${name} ${pairs.join(' ')}/>`;
}

const flagsOf = (service: ServiceStatus): string[] => FLAGS.flatMap(([flag]) => (service[flag] ? [flag] : []));

const fit = (text: string, width: number): string => printable(text).slice(0, width).padEnd(width);

function nameOf(nodeId: number | undefined, { members }: Report): string {
  return nodeId ? printable(members.find(({ id }) => id === nodeId)?.name ?? 'unknown') : 'none';
}

/** As C's `ctime`. */
function timeText(timeMs: number): string {
  const [weekday, month, day, year, time] = new Date(timeMs).toString().split(' ');
  return `${weekday} ${month} ${day!.replace(/^0/, ' ')} ${time} ${year}`;
}
