import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { nearest } from 'chorale/sdk/internal';
import type { Source } from './source.js';
import type { Problem } from './types.js';

const SECONDS_OF: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400, w: 604_800, y: 31_536_000 };
const MAX_QUOTED_LENGTH = 80;
const MAX_TIME_LENGTH = 40;
/** Each search for a similar name can read all names of the file. */
const MAX_SUGGESTIONS = 50;

/** Whether a warning is one of `warnOfUnknown`. */
export const isUnknownAttribute = ({ text }: Problem): boolean => /: the attribute \S+ is ignored(;|$)/.test(text);

/** Collects the problems of a configuration, and reads attribute values that can have one. */
export class Findings {
  /** Counts repetitions too, so that a caller can tell whether a step has failed. */
  errorCount = 0;
  private suggestions = 0;
  private readonly lines = new Map<ClusterElement, number>();
  private readonly found = { errors: new Map<string, Problem>(), warnings: new Map<string, Problem>() };

  constructor({ root, lines = [] }: Source) {
    let at = 0;
    const number = (element: ClusterElement): void => {
      this.lines.set(element, lines[at++] ?? 0);
      element[2].forEach(number);
    };
    childrenOf([root], 'rm').forEach(number);
  }

  /** In the order of their lines. */
  list(kind: 'errors' | 'warnings'): Problem[] {
    return [...this.found[kind].values()].sort((one, other) => one.line - other.line);
  }

  /** For a message about a second element. */
  place(element: ClusterElement): string {
    const line = this.lines.get(element) ?? 0;
    return line === 0 ? 'elsewhere' : `in line ${line}`;
  }

  error(element: ClusterElement, text: string): undefined {
    this.errorCount++;
    this.add('errors', element, text);
    return undefined;
  }

  warn(element: ClusterElement, text: string): undefined {
    this.add('warnings', element, text);
    return undefined;
  }

  /** As `suggestion`, for a list that grows with the file. */
  suggest(word: string, known: Iterable<string>): string {
    return this.suggestions++ < MAX_SUGGESTIONS ? suggestion(word, known) : '';
  }

  /** Warns of the attributes that have no effect. It quotes no value, which could be a password under a misspelled name. */
  warnOfUnknown(element: ClusterElement, known: readonly string[]): void {
    for (const name of Object.keys(element[1]))
      if (!known.includes(name)) this.warn(element, `the attribute ${name} is ignored${suggestion(name, known)}`);
  }

  /** `values` are the element's attributes, with defaults where it has them. An empty value counts as missing. */
  values(element: ClusterElement, values = element[1]): Values {
    const read = <T>(name: string, expected: string, parse: (text: string) => T | undefined): T | undefined => {
      const text = values[name]?.trim() ?? '';
      if (text === '') return undefined;
      return parse(text.toLowerCase()) ?? this.error(element, `${name} is ${quoted(text)}: give ${expected}`);
    };
    return {
      flag: (name) => read(name, '0 or 1', flagOf),
      timeMs: (name) => read(name, 'a time such as 30, 30s, 5m or 1h30m', millisecondsOf),
      count: (name, least = 0, most = 1_000_000) =>
        read(name, `a whole number from ${least} to ${most}`, (text) =>
          /^\d+$/.test(text) && Number(text) >= least && Number(text) <= most ? Number(text) : undefined,
        ),
      choice: (name, choices) =>
        read(name, `one of ${choices.join(', ')}`, (text) => choices.find((choice) => choice === text)),
    };
  }

  private add(kind: 'errors' | 'warnings', element: ClusterElement, cause: string): void {
    const line = this.lines.get(element) ?? 0;
    const text = `${labelOf(element)}: ${cause}`;
    this.found[kind].set(`${line} ${text}`, { line, text });
  }
}

/** Each function gives undefined for a missing value, and reports an invalid one. */
export interface Values {
  flag(name: string): boolean | undefined;
  timeMs(name: string): number | undefined;
  count(name: string, least?: number, most?: number): number | undefined;
  choice<T extends string>(name: string, choices: readonly T[]): T | undefined;
}

export function flagOf(text = ''): boolean | undefined {
  if (/^\s*(1|yes|true|on)\s*$/i.test(text)) return true;
  return /^\s*(0|no|false|off)\s*$/i.test(text) ? false : undefined;
}

/** A sum of numbers with the suffixes s, m, h, d, w or y. A number without one is seconds. */
export function millisecondsOf(time: string): number | undefined {
  const text = time.toLowerCase();
  if (text.length > MAX_TIME_LENGTH || !/^(?=.)(\d+(\.\d+)?[smhdwy])*(\d+(\.\d+)?)?$/.test(text)) return undefined;
  const terms = [...text.matchAll(/([\d.]+)(\D?)/g)];
  return Math.round(1000 * terms.reduce((sum, [, count, unit]) => sum + Number(count) * SECONDS_OF[unit || 's']!, 0));
}

export function quoted(text: string): string {
  return JSON.stringify(text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH)}...` : text);
}

/** A question that names the known word which differs only in case and punctuation, or by a typing error; empty if there is none. */
export function suggestion(word: string, known: Iterable<string>): string {
  const plain = (text: string): string => text.toLowerCase().replace(/[\W_]/g, '');
  const words = new Map(Array.from(known, (one) => [plain(one), one] as const));
  const meant = nearest(plain(word), words.keys(), word.length < 5 ? 1 : 2);
  return meant === undefined ? '' : `; did you mean ${words.get(meant)}?`;
}

function labelOf([type, attributes]: ClusterElement): string {
  const key = ['ref', 'name', 'address'].find((name) => attributes[name] !== undefined);
  return key === undefined ? `<${type}>` : `<${type} ${key}=${quoted(attributes[key]!)}>`;
}
