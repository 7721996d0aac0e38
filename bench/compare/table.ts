import Table from 'cli-table3';
import { LAYOUTS } from '../distance/layouts.js';
import type { System } from '../ring/daemon-process.js';
import { curvePathOf } from './picture.js';
import {
  COORDINATION_PEERS,
  COORDINATION_RING,
  LARGE_STATE_RING,
  DIVIDED_RING,
  LIBRARIES_RING,
  MEMBER_PEERS,
  MEMBER_RINGS,
  MEMBERS_SHORTER,
  RATES_RING,
  SERVICE_PEERS,
  SERVICE_RINGS,
  SYSTEMS,
  type Peer,
  type Ring,
} from './plan.js';
import type { Report } from './report.js';
import type { BySystem, CostRow, Row, Spread } from './results.js';
import { MAX_STOLEN_PERCENT, isDisturbed } from './stolen-time.js';

const NONE = '–';
/** The result file has the full failure reason. */
const REASON_LENGTH = 200;
/** Column names for the group workloads. */
const PEER_NAMES: Readonly<Record<Peer, string>> = {
  'chorale/cpg': 'chorale/cpg',
  jgroups: 'JGroups',
  etcd: 'etcd',
  nats: 'NATS',
  redis: 'Redis',
  openais: 'openais',
  'four rings': 'four rings',
  'other build': 'the other build',
  chorale: 'libcpg on Chorale',
  corosync: 'libcpg on Corosync',
};

/** A heading, and cells below it. */
interface Cells {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Formats the comparison for a terminal. */
export function textOf(report: Report): string {
  const parts = [...preface(report), ''];
  for (const { title, head, rows } of tablesOf(report)) {
    const table = new Table({ head: [...head], style: { head: [], border: [], compact: true } });
    for (const row of rows) table.push([...row]);
    parts.push(title, table.toString());
  }
  return [...parts, ...failuresOf(report), ...flowControl(report)].join('\n');
}

/** Formats the comparison as Markdown without headings. `picture` is the chart's path relative to the document. */
export function markdownOf(report: Report, picture: string): string {
  const parts = [preface(report).join('\n'), `![Throughput and latency by message size](${picture})`];
  if (report.settings.sections.includes('curve')) parts.push(`![Latency by offered load](${curvePathOf(picture)})`);
  for (const { title, head, rows } of tablesOf(report)) {
    const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
    parts.push(`${title}:`, [line(head), line(head.map(() => '---')), ...rows.map(line)].join('\n'));
  }
  const failures = failuresOf(report).map((line) => `- ${line}`);
  if (failures.length > 0) parts.push(failures.join('\n'));
  return [...parts, ...flowControl(report)].join('\n\n');
}

/** Replaces the text between the two marker lines of a Markdown document. Throws if they are missing. */
export function withTable(text: string, table: string): string {
  const [begin, end] = ['<!-- npm run bench writes from here -->', '<!-- to here -->'];
  const from = text.indexOf(begin);
  const to = text.indexOf(end, from);
  if (from < 0 || to < 0)
    throw new Error(`there is no place for the table: put the lines "${begin}" and "${end}" there`);
  return `${text.slice(0, from + begin.length)}\n\n${table}\n\n${text.slice(to)}`;
}

function preface({ machine, settings, scheduling, startedAt, measurements }: Report): string[] {
  const { processors, memoryGigabytes, linux, node } = machine;
  const { mainRuns, otherRuns, seconds, idleSeconds } = settings;
  const priority = scheduling === '' ? '' : ` Daemons of both at ${scheduling}.`;
  return [
    `Chorale ${machine.chorale} and Corosync ${machine.corosync} (knet ${machine.knet}), ${startedAt.slice(0, 10)}; ${processors},`,
    `${memoryGigabytes} GB, Linux ${linux}, Node ${node}.${priority} Medians (min to max) of alternating runs:`,
    `floods of ${short(seconds)} s, ${counted(mainRuns)}, on three nodes and udpu, of ${short((seconds * 2) / 3)} s, ${counted(otherRuns)}, elsewhere; idle nodes for ${idleSeconds} s.`,
    ...(settings.sections.includes('members') ? [membersPreface(machine.jgroups, settings)] : []),
    ...(settings.sections.includes('services') ? [servicesPreface(machine)] : []),
    ...(settings.openais
      ? [
          `C libraries: the same program on the second node, with the libraries of Chorale or of openais ${settings.openais.version}.`,
        ]
      : []),
    ...(settings.sections.includes('coordination') ? [coordinationPreface(machine, settings)] : []),
    ...stolenPreface(measurements),
  ];
}

function stolenPreface(measurements: Report['measurements']): string[] {
  const shares = measurements.flatMap(({ stolenPercent }) => stolenPercent ?? []);
  if (shares.length === 0) return [];
  const repeated = measurements.filter(({ repeats }) => repeats !== undefined).length;
  return [
    `The host took up to ${short(Math.max(...shares))} % of the CPU time. Of ${shares.length} measurements, ${repeated} had to be repeated, ` +
      `and ${measurements.filter(isDisturbed).length} stayed above ${MAX_STOLEN_PERCENT} %.`,
  ];
}

function membersPreface(jgroups: string | undefined, { otherRuns, seconds }: Report['settings']): string {
  const others = jgroups === undefined ? '' : ` JGroups ${jgroups} in total order (SEQUENCER).`;
  return `Members: a program on each of three hosts, all in one group; floods of ${short(seconds * MEMBERS_SHORTER)} s, ${counted(otherRuns)}.${others}`;
}

function servicesPreface({ redis = 'not installed' }: Report['machine']): string {
  return `SA Forum services: three servers and a Node.js client on one host, warm, with 100 B. Redis ${redis}, with WAIT 2 after changes.`;
}

function coordinationPreface(
  { etcd = 'not installed', nats = 'not installed' }: Report['machine'],
  { realTime }: Report['settings'],
): string {
  const priority = realTime === true ? 'real-time' : 'normal';
  return `Coordination: three nodes and a Node.js client on one host and one disk, Chorale at ${priority} priority. etcd ${etcd}, NATS ${nats}.`;
}

const counted = (runs: number): string => (runs === 1 ? '1 run' : `${runs} runs`);

const FORMATS: readonly (readonly [readonly Ring[], typeof headlineCells])[] = [
  [MEMBER_RINGS, memberCells],
  [SERVICE_RINGS, serviceCells],
  [[COORDINATION_RING], coordinationCells],
  [[DIVIDED_RING], ringsCells],
  [[LARGE_STATE_RING], largeStateCells],
  [[RATES_RING], rateCells],
];

function tablesOf(report: Report): Cells[] {
  const tables: Cells[] = [];
  for (const ring of new Set(report.rows.map((row) => row.ring))) {
    const rows = report.rows.filter((row) => row.ring === ring);
    const cellsOf = FORMATS.find(([rings]) => rings.some(({ name }) => name === ring))?.[1] ?? headlineCells;
    tables.push({ title: ring, ...cellsOf(rows) });
  }
  tables.push(...otherBuildTable(report));
  if (report.costs.length === 0) return tables;
  const head = ['ring', 'work', 'CPU µs/delivery', 'peak RSS MB', 'frames retransmitted', 'datagrams dropped'];
  const title = 'Daemon resource usage, Chorale / Corosync';
  return [...tables, { title, head, rows: report.costs.map(costCells) }];
}

function otherBuildTable({ machine, settings: { against }, rows }: Report): Cells[] {
  if (against === undefined) return [];
  const cellsOf = ({ ring, work, figure, systems, besideOtherBuild: beside }: Row): string[][] =>
    beside === undefined
      ? []
      : [
          [
            ring,
            work,
            figure,
            spreadText(beside.ours),
            spreadText(systems['other build']),
            beside.ratio?.toFixed(2) ?? NONE,
          ],
        ];
  const head = ['ring', 'work', '', machine.chorale, against.version, 'ratio'];
  return [{ title: `Compared with Chorale ${against.version}`, head, rows: rows.flatMap(cellsOf) }];
}

function headlineCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  const rival = [...LAYOUTS, LIBRARIES_RING].find(({ name }) => name === rows[0]!.ring)?.rival ?? 'corosync';
  return {
    head: ['work', '', 'Chorale', rival === 'corosync' ? 'Corosync' : PEER_NAMES[rival], 'ratio', 'goal', 'met'],
    rows: rows.map((row) => {
      const { work, figure, systems } = row;
      return [work, figure, spreadText(systems.chorale), spreadText(systems[rival]), ...goalCells(row)];
    }),
  };
}

function ringsCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  return {
    head: ['work', '', '4 rings of 8', '1 ring of 32', 'ratio', 'goal', 'met'],
    rows: rows.map((row) => {
      const { work, figure, systems } = row;
      return [work, figure, spreadText(systems['four rings']), spreadText(systems.chorale), ...goalCells(row)];
    }),
  };
}

const goalCells = ({ ratio, goal, met }: Row): string[] => [ratio?.toFixed(2) ?? NONE, goal, yesOrNo(met)];

const yesOrNo = (met: boolean | undefined): string => (met === undefined ? '' : met ? 'yes' : 'no');

/** The peers' medians side by side, then the goal. The spreads are only in the result file. */
function memberCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  const names = MEMBER_PEERS.map((peer) => PEER_NAMES[peer]);
  return {
    head: ['work', '', ...names.slice(0, 2), 'ratio', 'met', ...names.slice(2), 'ratio', 'goal', 'met'],
    rows: rows.map((row) => {
      const { work, figure, besideJGroups } = row;
      const medians = MEMBER_PEERS.map((peer) => medianText(row, peer));
      const ahead = [besideJGroups?.ratio.toFixed(2) ?? NONE, yesOrNo(besideJGroups?.met)];
      return [work, figure, ...medians.slice(0, 2), ...ahead, ...medians.slice(2), ...goalCells(row)];
    }),
  };
}

function serviceCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  return {
    head: ['call', '', 'Chorale', 'Redis', 'ratio', 'goal', 'met'],
    rows: rows.map((row) => {
      const { work, figure, better, systems } = row;
      const cells =
        better === 'more' ? SERVICE_PEERS.map((peer) => spreadText(systems[peer])) : [medianText(row, 'chorale'), ''];
      return [work, figure, ...cells, ...goalCells(row)];
    }),
  };
}

function rateCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  return {
    head: ['work', '', 'Chorale'],
    rows: rows.map(({ work, figure, systems }) => [work, figure, spreadText(systems.chorale)]),
  };
}

function largeStateCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  return {
    head: ['', 'Chorale', 'goal', 'met'],
    rows: rows.map(({ figure, systems: { chorale }, goal, met }) => [
      figure,
      chorale ? spreadText(chorale) : NONE,
      goal,
      met === undefined ? '' : yesOrNo(met),
    ]),
  };
}

function coordinationCells(rows: readonly Row[]): Omit<Cells, 'title'> {
  return {
    head: ['', 'Chorale, synced', 'etcd, synced', 'NATS KV, not synced', 'ratio', 'goal', 'met'],
    rows: rows.map((row) => {
      const { figure, better, systems, besidePeers: goals = [] } = row;
      const verdicts = goals.length > 0 ? goals : [row];
      const limit = better === 'more' ? 'more' : 'less';
      return [
        figure,
        ...COORDINATION_PEERS.map((peer) => (systems[peer] ? spreadText(systems[peer]) : medianText(row, peer))),
        goals.map(({ ratio }) => ratio?.toFixed(2) ?? NONE).join(', '),
        row.goal ||
          goals.map(({ peer, bound }) => `${Number(bound.toFixed(2))}x ${PEER_NAMES[peer]} or ${limit}`).join(', '),
        verdicts.some(({ met }) => met === undefined) ? '' : yesOrNo(verdicts.every(({ met }) => met)),
      ];
    }),
  };
}

function medianText({ systems, notInstalled }: Row, peer: Peer): string {
  const spread = systems[peer];
  if (spread !== undefined) return short(spread.median);
  return notInstalled?.includes(peer) === true ? 'not installed' : NONE;
}

function costCells({ ring, work, cpuMicroseconds, peakMegabytes, retransmitted, dropped }: CostRow): string[] {
  const both = (of: BySystem, text: (spread: Spread) => string): string =>
    SYSTEMS.map((system) => (of[system] === undefined ? NONE : text(of[system]))).join(' / ');
  const middle = ({ median }: Spread): string => short(median);
  // Loss counters show the worst run.
  const most = (spread: Spread): string => short(spread.most);
  return [
    ring,
    work,
    both(cpuMicroseconds, middle),
    both(peakMegabytes, middle),
    both(retransmitted, most),
    both(dropped, most),
  ];
}

function failuresOf({ measurements }: Report): string[] {
  const missing = measurements.flatMap(({ system, needs }) =>
    needs === undefined ? [] : [`${PEER_NAMES[system]} was not measured: install ${needs}.`],
  );
  const failed = measurements.flatMap(({ ring, work, system, run, error }) => {
    if (error === undefined) return [];
    return [`Failed: ${ring}, ${work}, ${system}, run ${run}: ${error.split('\n')[0]!.slice(0, REASON_LENGTH)}`];
  });
  return [...new Set(missing), ...failed];
}

/** Summarizes flow control over all runs of each system. Empty if only clients were compared. */
function flowControl({ costs }: Report): string[] {
  if (costs.length === 0) return [];
  const worst = (of: 'retransmitted' | 'dropped', system: System): string => {
    const most = costs.map((row) => row[of][system]?.most).filter((value) => value !== undefined);
    return most.length === 0 ? 'unknown' : short(Math.max(...most));
  };
  const texts = SYSTEMS.map((system) => `${system} ${worst('retransmitted', system)} and ${worst('dropped', system)}`);
  return [`Flow control, most frames retransmitted and most datagrams dropped in any run: ${texts.join(', ')}.`];
}

function spreadText(spread: Spread | undefined): string {
  if (spread === undefined) return NONE;
  const { median, least, most, runs } = spread;
  return runs === 1 ? short(median) : `${short(median)} (${short(least)} to ${short(most)})`;
}

/** Three significant digits. */
export function short(value: number): string {
  return Number(value.toPrecision(3)).toLocaleString('en', { maximumFractionDigits: 20 });
}
