import type { System } from '../ring/daemon-process.js';
import { logAxis, type LogAxis } from './log-axis.js';
import { MAIN_RING, sizeText, SYSTEMS, type Job } from './plan.js';
import { jobsOf, type Report } from './report.js';
import { sameJob, spreadOf, type Spread } from './results.js';
import type { Values } from './figures.js';

/** One system's figure by message size or by load. */
export interface Line {
  readonly system: System;
  readonly label: string;
  /** Distinguishes the line from another of the same system. */
  readonly dashed: boolean;
  readonly points: readonly { readonly value: number; readonly spread: Spread }[];
}

interface Panel {
  readonly title: string;
  readonly lines: readonly Line[];
  /** Whether Chorale's markers are labelled with the ratio of its median to Corosync's. */
  readonly ratios: boolean;
}

/** The horizontal axis of a chart's panels. */
interface Axis {
  readonly name: string;
  textOf(value: number): string;
}

const WIDTH = 1000;
const HEIGHT = 460;
/** Margins of a panel's plot within its half of the chart. */
const MARGIN = { left: 80, right: 26, top: 96, bottom: 54 };

type Colour = 'paper' | 'ink' | 'faint' | 'grid' | System;

/** These colours contrast with their background. The systems' markers differ too, for colour-blind readers. */
const LIGHT: Readonly<Record<Colour, string>> = {
  paper: '#ffffff',
  ink: '#1f2328',
  faint: '#59636e',
  grid: '#d8dee4',
  chorale: '#0969da',
  corosync: '#bc4c00',
};
const DARK: typeof LIGHT = {
  paper: '#0d1117',
  ink: '#f0f6fc',
  faint: '#9198a1',
  grid: '#2f353d',
  chorale: '#58a6ff',
  corosync: '#ffa657',
};

/** The light theme is the default, set by attributes because every SVG renderer supports them. */
const fill = (colour: Colour): string => `fill="${LIGHT[colour]}" class="fill-${colour}"`;
const stroke = (colour: Colour): string => `fill="none" stroke="${LIGHT[colour]}" class="stroke-${colour}"`;
const STYLE = [
  '@media (prefers-color-scheme: dark) {',
  ...Object.entries(DARK).map(([name, colour]) => {
    return `  .fill-${name} { fill: ${colour}; } .stroke-${name} { stroke: ${colour}; }`;
  }),
  '}',
].join('\n');

/** An SVG chart of throughput and latency by message size, on three nodes with udpu. */
export function pictureOf(report: Report): string {
  const lines = (kind: 'flood' | 'ping', key: keyof Values, label: string, dashed = false): Line[] =>
    SYSTEMS.map((system) => ({
      system,
      label,
      dashed,
      points: pointsOf(report, system, key, ({ ring, work }) =>
        ring === MAIN_RING && work.kind === kind ? work.size : undefined,
      ),
    }));
  const panels: Panel[] = [
    { title: 'Throughput of one libcpg program, MB/s', lines: lines('flood', 'megabytesPerSecond', ''), ratios: true },
    {
      title: 'Latency from send to self-delivery, µs',
      lines: [...lines('ping', 'microsecondsP50', 'p50'), ...lines('ping', 'microsecondsP99', 'p99', true)],
      ratios: false,
    },
  ];
  return chartOf(report, 'throughput and latency by message size', { name: 'message size', textOf: sizeText }, panels);
}

/** The file of `curvePictureOf`, beside that of `pictureOf`. */
export const curvePathOf = (picture: string): string => `${picture.replace(/\.svg$/, '')}-curve.svg`;

/** An SVG chart of the latency between nodes by offered load, for fresh and for warm daemons. */
export function curvePictureOf(report: Report): string {
  const panels = [true, false].map((isFresh): Panel => {
    const rateOf = ({ work }: Job) => (work.kind === 'offered' && work.isFresh === isFresh ? work.rate : undefined);
    const lines = (key: keyof Values, label: string, dashed: boolean): Line[] =>
      SYSTEMS.map((system) => ({ system, label, dashed, points: pointsOf(report, system, key, rateOf) }));
    return {
      title: `${isFresh ? 'Fresh' : 'Warm'} daemons: latency to another node, µs`,
      lines: [...lines('microsecondsP50', 'p50', false), ...lines('microsecondsP99', 'p99', true)],
      ratios: false,
    };
  });
  const textOf = (rate: number): string => (rate < 1000 ? `${rate}` : `${rate / 1000}k`);
  return chartOf(report, 'latency by offered load', { name: 'offered messages a second', textOf }, panels);
}

function chartOf(report: Report, subject: string, axis: Axis, panels: readonly Panel[]): string {
  const { chorale, corosync } = report.machine;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" stroke="none" font-family="system-ui, sans-serif" font-size="13">`,
    `<title>Chorale ${escaped(chorale)} and Corosync ${escaped(corosync)}: ${subject}</title>`,
    `<style>${STYLE}</style>`,
    `<rect ${fill('paper')} width="${WIDTH}" height="${HEIGHT}" rx="6"/>`,
    ...panels.map((panel, i) => panelText(panel, axis, (i * WIDTH) / 2)),
    '</svg>',
    '',
  ].join('\n');
}

/** `valueOf` gives a job's place on the horizontal axis, or undefined if the line does not show that job. */
function pointsOf(
  report: Report,
  system: System,
  key: keyof Values,
  valueOf: (job: Job) => number | undefined,
): Line['points'] {
  return jobsOf(report.settings).flatMap((job) => {
    const value = valueOf(job);
    if (value === undefined) return [];
    const own = report.measurements.filter((one) => one.system === system && sameJob(job, one));
    // A logarithmic axis cannot show 0.
    const values = own.map((one) => one.values?.[key]).filter((one) => one !== undefined && one > 0);
    const spread = spreadOf(values as number[]);
    return spread === undefined ? [] : [{ value, spread }];
  });
}

function panelText({ title, lines, ratios }: Panel, axis: Axis, x: number): string {
  const [left, right] = [x + MARGIN.left, x + WIDTH / 2 - MARGIN.right];
  const [top, bottom] = [MARGIN.top, HEIGHT - MARGIN.bottom];
  const points = lines.flatMap((line) => line.points);
  const heading = `<text ${fill('ink')} font-size="15" font-weight="600" x="${left}" y="34">${title}</text>`;
  if (points.length === 0) return `${heading}\n<text ${fill('faint')} x="${left}" y="${top}">not measured</text>`;
  const values = [...new Set(points.map(({ value }) => value))].sort((a, b) => a - b);
  const across = logAxis(values, left, right, 2);
  const up = logAxis(
    points.flatMap(({ spread }) => [spread.least, spread.most]),
    bottom,
    top,
    1.3,
  );
  return [
    heading,
    ...up.ticks.map((tick) => {
      const y = at(up, tick);
      const number = tick.toLocaleString('en', { maximumFractionDigits: 9 });
      const label = `<text ${fill('faint')} text-anchor="end" x="${left - 8}" y="${y + 4}">${number}</text>`;
      return `<line ${stroke('grid')} x1="${left}" x2="${right}" y1="${y}" y2="${y}"/>${label}`;
    }),
    ...values.map((value) => {
      const middle = `text-anchor="middle" x="${at(across, value)}"`;
      return `<text ${fill('faint')} ${middle} y="${bottom + 20}">${axis.textOf(value)}</text>`;
    }),
    `<text ${fill('faint')} text-anchor="middle" x="${(left + right) / 2}" y="${bottom + 42}">${axis.name}</text>`,
    ...lines.map((line) => lineText(line, across, up)),
    ...(ratios ? ratioTexts(lines, across, up) : []),
    ...legend(lines, left),
  ].join('\n');
}

/** A line through the medians, with markers and a bar from minimum to maximum. */
function lineText({ system, dashed, points }: Line, across: LogAxis, up: LogAxis): string {
  const spots = points.map(({ value, spread }) => `${at(across, value)},${at(up, spread.median)}`);
  const whiskers = points.map(({ value, spread }) => {
    const x = at(across, value);
    return `<line ${stroke(system)} x1="${x}" x2="${x}" y1="${at(up, spread.least)}" y2="${at(up, spread.most)}"/>`;
  });
  const marks = points.map(({ value, spread }) => mark(system, at(across, value), at(up, spread.median)));
  return [
    `<polyline ${stroke(system)} stroke-width="2"${dashes(dashed)} points="${spots.join(' ')}"/>`,
    ...whiskers,
    ...marks,
  ].join('\n');
}

const dashes = (dashed: boolean): string => (dashed ? ' stroke-dasharray="6 4"' : '');

function mark(system: System, x: number, y: number): string {
  if (system === 'chorale') return `<circle ${fill('chorale')} cx="${x}" cy="${y}" r="4"/>`;
  return `<rect ${fill('corosync')} x="${x - 4}" y="${y - 4}" width="8" height="8"/>`;
}

function ratioTexts([ours, theirs]: readonly Line[], across: LogAxis, up: LogAxis): string[] {
  return ours!.points.flatMap(({ value, spread }) => {
    const other = theirs?.points.find((point) => point.value === value);
    if (other === undefined) return [];
    const ratio = (spread.median / other.spread.median).toFixed(1);
    const place = `x="${at(across, value)}" y="${at(up, spread.most) - 9}"`;
    return [`<text ${fill('chorale')} text-anchor="middle" ${place}>${ratio}x</text>`];
  });
}

function legend(lines: readonly Line[], left: number): string[] {
  const names: Readonly<Record<System, string>> = { chorale: 'Chorale', corosync: 'Corosync' };
  return lines.map(({ system, label, dashed }, i) => {
    const x = left + (i % 2) * 130;
    const y = 56 + Math.floor(i / 2) * 18;
    const sample = `<line ${stroke(system)} stroke-width="2"${dashes(dashed)} x1="${x}" x2="${x + 28}" y1="${y}" y2="${y}"/>`;
    return `${sample}${mark(system, x + 14, y)}<text ${fill('ink')} x="${x + 36}" y="${y + 4}">${names[system]} ${label}</text>`;
  });
}

/** A rounded coordinate. */
function at(axis: LogAxis, value: number): number {
  return Math.round(axis.at(value) * 10) / 10;
}

function escaped(text: string): string {
  return text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
}
