/** Types of cmap values a configuration can hold. */
export type CmapType = 'u8' | 'u16' | 'u32' | 'u64' | 'i32' | 'str';

export type DirectiveStatus =
  /** Behaves as in Corosync. */
  | 'supported'
  /** Accepted with a warning and has no effect, because Corosync ignores it too or Chorale does not need it. */
  | 'ignored'
  /** Not implemented, and would change the cluster's behavior, so it is a configuration error. */
  | 'refused';

/** A directive's value in the model; switches become booleans. */
export type FieldValue = number | bigint | boolean | string;

/** The syntax, storage and documentation of one directive. */
export interface Directive {
  /** Sections and key, joined by dots; `*` stands for one name that the file chooses. */
  readonly path: string;
  /** The cmap type of the value. */
  readonly type: CmapType;
  /** The allowed values of an enumeration. */
  readonly values?: readonly string[];
  /** Corosync silently treats any other value as the default; Chorale does so with a warning. */
  readonly lenient?: true;
  /** Words are compared without regard to case. */
  readonly anyCase?: true;
  /** Limits of a number, where they are narrower than its type. */
  readonly min?: number;
  readonly max?: number;
  /** Zero is allowed although below `min`, and stands for the default. */
  readonly zeroIsDefault?: true;
  /** Replaces the decimal parser, for numbers with other notations. */
  readonly parse?: (text: string) => bigint | undefined;
  /** Describes the valid values in errors, where the range is not enough. */
  readonly expected?: string;
  /** The value is an address or a name, so quotes, comments and punctuation around it are errors. */
  readonly form?: 'address' | 'name';
  /** The field in the model's section; missing if dedicated code reads the directive. */
  readonly field?: string;
  /** The default of the field. */
  readonly value?: FieldValue;
  /** The default as documented, if it differs from `value`. */
  readonly default?: string;
  /** Whether a running node applies a new value or keeps the old one until it restarts. */
  readonly change?: 'followed' | 'next start';
  /** The description for the reference. */
  readonly meaning: string;
  readonly status: DirectiveStatus;
  /** Why it is ignored or refused, and what to do instead. */
  readonly note?: string;
  /** Values of a refused or ignored directive that request nothing and are accepted silently. */
  readonly harmless?: readonly string[];
  /** Values of a supported directive that are refused, each with the reason and what to do instead. */
  readonly refusedValues?: Readonly<Record<string, string>>;
  /** The value is never shown in a message. */
  readonly secret?: true;
  /** Applies to knet only; other transports ignore it, as in Corosync. */
  readonly only?: 'knet';
  /** A Chorale extension. */
  readonly own?: true;
  /** The current name of this obsolete directive. */
  readonly replacedBy?: string;
}

/** A directive whose path the compiler knows. */
export interface DirectiveAt<Path extends string> extends Directive {
  readonly path: Path;
}

/** Keeps only the paths in the type of a table that defines no fields. */
export function tableOf<Rows extends readonly Directive[]>(rows: Rows): readonly DirectiveAt<Rows[number]['path']>[] {
  return rows;
}

/** A directive as a table lists it. Unless the row says otherwise, it is supported and a string, and a switch takes `yes` or `no`. */
export type Row = Partial<Omit<Directive, 'path'>> & Pick<Directive, 'meaning'>;

/** The directives of a table, each with the literal types of its row. */
type Completed<Section extends string, Rows> = {
  [Key in keyof Rows & string]: Rows[Key] & Omit<DirectiveAt<`${Section}.${Key}`>, keyof Rows[Key]>;
}[keyof Rows & string];

/** The values of a switch that Corosync stores as a string. */
export const YES_NO = ['yes', 'no'] as const;

/** Completes the rows of a section, which are listed by key. */
export function directivesOf<const Section extends string, const Rows extends Readonly<Record<string, Row>>>(
  section: Section,
  rows: Rows,
): readonly Completed<Section, Rows>[] {
  return Object.entries(rows).map(([key, row]): Directive => ({
    path: `${section}.${key}`,
    type: 'str',
    status: 'supported',
    ...(typeof row.value === 'boolean' && { values: YES_NO }),
    ...row,
  })) as unknown as Completed<Section, Rows>[];
}
