/** The most severe first. */
export const SEVERITIES = ['critical', 'warning', 'info'] as const;

/**
 * - `critical`: work is down, or data or mutual exclusion is at risk.
 * - `warning`: the cluster works, but needs a repair.
 * - `info`: planned work, or a state that usually ends by itself.
 */
export type ConditionSeverity = (typeof SEVERITIES)[number];

/** A present warning of `chorale status`. Programs decide by its code; the text is for people. */
export interface Condition {
  readonly code: string;
  readonly severity: ConditionSeverity;
  readonly text: string;
  readonly remedy?: string;
  /**
   * @internal The conditions that explain this one, which the status folds below the first that is present. Each line is a code, and
   * optionally words that the text of that condition must have.
   */
  readonly follows?: string;
}

/** A row of a table of conditions. */
export interface ConditionDefinition {
  readonly severity: ConditionSeverity;
  /** `{name}` stands for a value that `raise` is given. */
  readonly text: string;
  /** The advice of `chorale doctor`, for a text that does not end with its own after a semicolon. */
  readonly remedy?: string;
  /** @internal The lines of `Condition.follows`. They may have the placeholders of the text. */
  readonly follows?: readonly string[];
  /** Markdown for a manual that is written from the table. */
  readonly notes?: string;
}

/** @internal */
type Placeholder<Text> = Text extends `${string}{${infer Name}}${infer Rest}` ? Name | Placeholder<Rest> : never;

/** @internal */
type PlaceholderValues<Text> = [Placeholder<Text>] extends [never]
  ? [values?: Readonly<Record<string, string | number>>]
  : [values: Readonly<Record<Placeholder<Text>, string | number>>];

/** The conditions of one feature or plugin. */
export interface ConditionTable<Rows extends Readonly<Record<string, ConditionDefinition>>> {
  /** By code. */
  readonly rows: Rows;
  /** Returns the condition, with these values in its text. It lasts for as long as the status lists it. */
  raise<Code extends keyof Rows & string>(code: Code, ...values: PlaceholderValues<Rows[Code]['text']>): Condition;
}

export const PLACEHOLDER = /\{(\w+)\}/g;
const CODE = /^[a-z][a-z0-9_-]{0,63}$/;

/** Declares conditions by their codes, which should begin with the service's name. Throws a TypeError for an invalid row. */
export function defineConditions<const Rows extends Readonly<Record<string, ConditionDefinition>>>(
  rows: Rows,
): ConditionTable<Rows> {
  for (const [code, row] of Object.entries(rows)) checkCondition({ ...row, code });
  return {
    rows,
    raise(code, ...[values]) {
      if (!Object.hasOwn(rows, code)) throw new TypeError(`condition ${code} is not declared; add it to its table`);
      const { severity, text, remedy, follows } = rows[code]!;
      // A missing value must not hide the condition, so its placeholder stays.
      const fill = (pattern: string): string =>
        pattern.replace(PLACEHOLDER, (whole, name: string) => String(Reflect.get(values ?? {}, name) ?? whole));
      return {
        code,
        severity,
        text: fill(text),
        ...(remedy !== undefined && { remedy }),
        ...(follows && { follows: follows.map(fill).join('\n') }),
      };
    },
  };
}

export function checkCondition({ code, severity, text, remedy = '' }: Omit<Condition, 'follows'>): void {
  const bad = (field: string, found: unknown, wanted: string): TypeError =>
    new TypeError(`the ${field} is ${JSON.stringify(found)}; give ${wanted}`);
  if (typeof code !== 'string' || !CODE.test(code))
    throw bad('code of a condition', code, 'up to 64 of a-z, 0-9, _ and -, a letter first');
  if (!isSeverity(severity)) throw bad(`severity of condition ${code}`, severity, `one of ${SEVERITIES.join(', ')}`);
  if (typeof text !== 'string' || text === '') throw bad(`text of condition ${code}`, text, 'a text');
  if (typeof remedy !== 'string') throw bad(`remedy of condition ${code}`, remedy, 'a text');
}

export function isSeverity(word: string): word is ConditionSeverity {
  return (SEVERITIES as readonly string[]).includes(word);
}

/** Conditions of one severity keep their order. */
export function bySeverity<C extends Pick<Condition, 'severity'>>(conditions: readonly C[]): C[] {
  return SEVERITIES.flatMap((wanted) => conditions.filter(({ severity }) => severity === wanted));
}

/** The conditions, the most severe first, and their texts as `warnings`. */
export function withWarnings(found: readonly Condition[]): { conditions: Condition[]; warnings: string[] } {
  const conditions = bySeverity(found);
  return { conditions, warnings: conditions.map(({ text }) => text) };
}

/** @internal The fields `conditions` and `warnings` of a command's JSON. */
export function printedConditions(found: readonly Condition[]) {
  const { conditions, warnings } = withWarnings(found);
  return { conditions: conditions.map(({ code, severity, text }) => ({ code, severity, text })), warnings };
}
