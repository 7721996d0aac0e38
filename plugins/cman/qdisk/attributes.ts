const YES: readonly string[] = ['1', 'yes', 'on', 'true'];
const NO: readonly string[] = ['0', 'no', 'off', 'false'];

/** The attributes of an element. An invalid value throws an Error that names the attribute. */
export class Attributes {
  constructor(
    private readonly element: string,
    private readonly values: Readonly<Record<string, string>>,
  ) {}

  /** An empty value counts as missing. */
  text(name: string): string | undefined {
    return this.values[name] || undefined;
  }

  number(name: string, { min }: { readonly min: number }): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const number = Number(text);
    if (/^\s*-?\d+\s*$/.test(text) && number >= min && number <= 0x7fff_ffff) return number;
    throw this.wrong(name, text, `a whole number from ${min}`);
  }

  flag(name: string): boolean | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (YES.includes(text)) return true;
    if (NO.includes(text)) return false;
    throw this.wrong(name, text, '0 or 1');
  }

  oneOf<T extends string>(name: string, words: readonly T[]): T | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const word = words.find((one) => one === text);
    if (word !== undefined) return word;
    throw this.wrong(name, text, `one of ${words.join(', ')}`);
  }

  private wrong(name: string, text: string, what: string): Error {
    return new Error(`${name} of ${this.element} is "${text}", and has to be ${what}`);
  }
}
