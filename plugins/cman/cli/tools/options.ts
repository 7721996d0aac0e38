/** By letter. A placeholder in brackets marks an optional value, which must follow the letter without a space. */
export type OptionTable = Readonly<Record<string, readonly [placeholder: string, meaning: string]>>;

export interface Arguments {
  /** In the order of the command line. An option without a value has the empty string. */
  readonly given: readonly (readonly [letter: string, value: string])[];
  /** The last value of each option. */
  readonly options: Readonly<Partial<Record<string, string>>>;
  readonly words: readonly string[];
}

/** Parses as GNU's getopt does, and returns its message for an error. `parseArgs` has no optional values. */
export function parseOptions(args: readonly string[], table: OptionTable): Arguments | string {
  const rest = [...args];
  const given: [string, string][] = [];
  const words: string[] = [];
  for (let word; (word = rest.shift()) !== undefined;) {
    if (word === '--') words.push(...rest.splice(0));
    else if (!/^-./.test(word)) words.push(word);
    else {
      for (let at = 1; at < word.length; at++) {
        const letter = word[at] === '?' ? 'h' : word[at]!;
        const [placeholder] = table[letter] ?? [];
        if (placeholder === undefined) return `invalid option -- '${letter}'`;
        const attached = placeholder === '' ? '' : word.slice(at + 1);
        const value = attached === '' && placeholder.startsWith('<') ? rest.shift() : attached;
        if (value === undefined) return `option requires an argument -- '${letter}'`;
        given.push([letter, value]);
        at += attached.length;
      }
    }
  }
  return { given, options: Object.fromEntries(given), words };
}

export function optionLines(table: OptionTable): string[] {
  return Object.entries(table).map(([letter, [placeholder, meaning]]) => {
    const syntax = `-${letter}${placeholder.startsWith('<') ? ' ' : ''}${placeholder}`;
    return `  ${syntax.padEnd(16)}${meaning}`;
  });
}
