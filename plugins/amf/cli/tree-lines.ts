import { printable, tableLines, type Style } from 'chorale/sdk/cli';
import type { AmfTree } from '../index.js';
import { shortOf } from './names.js';
import { summaryLines } from './summary-lines.js';

type Application = AmfTree['applications'][number];
type Unit = Application['groups'][number]['units'][number];
type Instance = Application['instances'][number];

/** Formats the AMF tree for a terminal, with a row for each application first. Scripts read the tables of SUs and SIs that follow. */
export function treeLines(
  { applications = [], nodes = [], leftovers = [], started }: Partial<AmfTree>,
  style: Style,
): string[] {
  if (applications.length === 0) {
    return ['AMF has no applications: add one with "chorale amf add", or give a file with "chorale amf load FILE"'];
  }
  const down = nodes.filter(({ isUp }) => !isUp).map(({ name }) => shortOf(name));
  const locked = nodes.filter(({ admin }) => admin !== 'UNLOCKED').map(({ name }) => shortOf(name));
  const lost = nodes.filter(({ awaitsFencing }) => awaitsFencing).map(({ name }) => name);
  const waits = started
    ? []
    : [style.yellow('SIs are assigned when all nodes have joined, or the startup timeout expires')];
  return [
    ...(down.length === nodes.length && leftovers.length === 0
      ? [style.red('nothing runs: the nodes wait for quorum or fencing, or are drained, see "chorale status"')]
      : []),
    ...(down.length > 0 && down.length < nodes.length ? [style.yellow(`nodes down: ${down.join(', ')}`)] : []),
    ...(locked.length > 0 ? [style.yellow(`nodes locked: ${locked.join(', ')}`)] : []),
    ...lost.map((name) =>
      style.red(`${shortOf(name)} is lost; its work moves when it is fenced, see "chorale fence status"`),
    ),
    ...leftovers.flatMap(({ host, components }) =>
      components.map((name) => style.red(`${name} may still be active on ${host}, see "chorale status"`)),
    ),
    ...waits,
    ...summaryLines(applications, style),
    ...applications.flatMap((one) => ['', ...applicationLines(one, lost, style)]),
  ];
}

function applicationLines(
  { name, admin, groups, instances, summary }: Application,
  lost: readonly string[],
  style: Style,
): string[] {
  const units = groups.flatMap((group) =>
    group.units.map((unit) => [
      `${shortOf(group.name)}/${shortOf(unit.name)}`,
      shortOf(unit.node),
      lost.includes(unit.node) ? style.red('unknown') : stateOf(unit, group.admin, style),
      workOf(unit, style),
      unit.components.map((one) => componentText(one, style)).join(' '),
    ]),
  );
  const work = instances.map((one) => [
    shortOf(one.name),
    assignmentOf(one, style),
    placeOf(one.active),
    placeOf(one.standby),
  ]);
  return [
    `${style.bold(shortOf(name))}${admin === 'UNLOCKED' ? '' : ` ${style.yellow(wordsOf(admin))}`}`,
    ...tableLines(['SU', 'node', 'state', 'SIs', 'components'], units, style).map(indented),
    '',
    ...tableLines(['SI', 'assignment', 'active', 'standby'], work, style).map(indented),
    ...(summary?.state === 'degraded' || summary?.state === 'frozen'
      ? [indented(style.yellow(`${summary.state}: ${printable(summary.reason)}`))]
      : []),
    ...instances.flatMap(({ name: si, outage, unconfirmed }) => {
      const state = unconfirmed === undefined ? 'is running nowhere' : `may still run on ${unconfirmed.join(', ')}`;
      return outage === undefined ? [] : indented(style.red(`${shortOf(si)} ${state}: ${printable(outage)}`));
    }),
  ];
}

function indented(line: string): string {
  return `  ${line}`;
}

function wordsOf(state: string): string {
  return state.toLowerCase().replaceAll('_', ' ');
}

function stateOf(unit: Unit, groupAdmin: string, style: Style): string {
  const isFailed = unit.operational === 'DISABLED' || unit.presence.endsWith('FAILED');
  if (isFailed) return style.red(unit.presence.endsWith('FAILED') ? wordsOf(unit.presence) : 'disabled');
  const admin = [unit.admin, groupAdmin].find((one) => one !== 'UNLOCKED');
  if (admin !== undefined) return style.yellow(wordsOf(admin));
  if (unit.waitsForProxy) return style.yellow('waits for a proxy');
  if (unit.readiness === 'IN_SERVICE') return style.green('in service');
  return style.yellow(wordsOf(unit.presence === 'INSTANTIATED' ? unit.readiness : unit.presence));
}

function workOf({ assignments }: Unit, style: Style): string {
  const of = (ha: string): string[] => assignments.filter((one) => one.ha === ha).map((one) => shortOf(one.instance));
  const roles = [...new Set(assignments.map(({ ha }) => ha))];
  return roles.map((ha) => `${ha === 'ACTIVE' ? style.bold('active') : wordsOf(ha)} ${of(ha).join(' ')}`).join(', ');
}

function componentText({ name, presence }: Unit['components'][number], style: Style): string {
  if (presence === 'INSTANTIATED') return shortOf(name);
  const text = `${shortOf(name)} (${wordsOf(presence)})`;
  return presence.endsWith('FAILED') ? style.red(text) : style.dim(text);
}

function assignmentOf({ assignment, admin }: Instance, style: Style): string {
  if (admin !== 'UNLOCKED') return style.yellow(wordsOf(admin));
  const text = wordsOf(assignment);
  return assignment === 'FULLY_ASSIGNED'
    ? style.green(text)
    : (assignment === 'UNASSIGNED' ? style.red : style.yellow)(text);
}

function placeOf(units: readonly string[]): string {
  return units.map(shortOf).join(' ');
}
