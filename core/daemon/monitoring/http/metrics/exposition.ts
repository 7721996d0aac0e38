import { printable } from '../../../../base/printable.js';

export type Labels = Readonly<Record<string, string | number>>;

/** A value, with labels if the metric has several series. */
export type Sample = number | readonly [labels: Labels, value: number];

export interface Metric<Snapshot> {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly help: string;
  /** A metric without samples is omitted. */
  readonly samples: (snapshot: Snapshot) => readonly Sample[];
}

/** The content type of Prometheus' text format. */
export const EXPOSITION_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** The metrics in Prometheus' text format. */
export function exposition<Snapshot>(metrics: readonly Metric<Snapshot>[], snapshot: Snapshot): string {
  const lines: string[] = [];
  const names = new Set<string>();
  for (const { name, type, help, samples } of metrics) {
    // A plugin's metric may have the name of another: the first one wins.
    if (names.has(name)) continue;
    names.add(name);
    const all = samples(snapshot);
    if (all.length === 0) continue;
    lines.push(`# HELP ${name} ${escaped(help)}`, `# TYPE ${name} ${type}`);
    for (const sample of all) {
      if (typeof sample === 'number') lines.push(`${name} ${numberText(sample)}`);
      else lines.push(seriesLine(name, type, sample));
    }
  }
  return `${lines.join('\n')}\n`;
}

/** The label `part` of a histogram's sample is the suffix of its name. */
function seriesLine(name: string, type: string, [labels, value]: readonly [Labels, number]): string {
  const { part = '', ...rest } = labels;
  const isHistogram = type === 'histogram';
  const texts = Object.entries(isHistogram ? rest : labels).map(
    ([label, text]) => `${label}="${quoted(String(text))}"`,
  );
  return `${name}${isHistogram ? part : ''}${texts.length === 0 ? '' : `{${texts.join(',')}}`} ${numberText(value)}`;
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
}

function quoted(text: string): string {
  // The format has its own escape for a line feed.
  return escaped(text.replace(/[^\n]+/g, printable)).replaceAll('"', '\\"');
}

function numberText(value: number): string {
  if (Number.isFinite(value)) return `${value}`;
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}
