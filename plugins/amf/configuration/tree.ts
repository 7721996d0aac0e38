/** An invalid configuration. The message gives the location and the remedy. */
export class AmfConfigurationError extends Error {
  override name = 'AmfConfigurationError';

  constructor(
    readonly file: string,
    readonly line: number,
    readonly problem: string,
  ) {
    super(`${file}:${line}: ${problem}`);
  }
}

/** The common result of all readers: a setting with a value, or a named entity with entries. */
export interface Entry {
  readonly key: string;
  readonly line: number;
  /** Set for an entity. */
  readonly name?: string;
  readonly value?: Value;
  /** A string in JSON is one value; the other formats have no arrays, and separate values by spaces. */
  readonly isJson?: boolean;
  readonly entries?: readonly Entry[];
}

export type Value = string | number | boolean | readonly string[];

/** Splits at white space; openais has no quoting. */
export function wordsOf(text: string): string[] {
  return text.split(/\s+/).filter(Boolean);
}

/** The words of a command line, in which single and double quotes group as in a shell. Undefined: a quote is not closed. */
export function quotedWordsOf(text: string): string[] | undefined {
  const words: string[] = [];
  let isInWord = false;
  for (const [part] of text.matchAll(/\s+|'[^']*'|"[^"]*"|[^\s'"]+|['"]/g)) {
    if (part === '"' || part === "'") return undefined;
    const isSpace = /^\s/.test(part);
    if (!isSpace) words.push(`${isInWord ? words.pop()! : ''}${/^['"]/.test(part) ? part.slice(1, -1) : part}`);
    isInWord = !isSpace;
  }
  return words;
}
