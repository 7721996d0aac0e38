import type { ConfigStore } from './store.js';
import type { Directive, FieldValue } from '../../base/directives/directive.js';

/** A value in the notation of the file. */
export type SettingValue = string | number | bigint;

/** A row whose directive is a field of the model. */
type FieldRow = Directive & { readonly field: string; readonly value: FieldValue };

/** The model type that a table's rows define: each row's field, typed by its default. */
export type FieldsOf<Rows extends readonly Directive[]> = {
  readonly [
    Row in Extract<Rows[number], { readonly field: string; readonly value: FieldValue }> as Row['field']
  ]: Kept<Row>;
};

type Kept<Row extends Directive> = Row['value'] extends boolean
  ? boolean
  : Row['value'] extends number
    ? number
    : Row extends { readonly values: readonly (infer Word)[] }
      ? Word
      : string;

const isFieldRow = (row: Directive): row is FieldRow => row.field !== undefined && row.value !== undefined;
const keyOf = ({ path }: Directive): string => path.slice(path.lastIndexOf('.') + 1);

/**
 * Reads the rows' fields from a section. A key that is unset, or set to a value that means the default, falls back to `inherited` and
 * then to the row's default.
 * @param section the cmap path of the section
 */
export function readFields<const Rows extends readonly Directive[]>(
  rows: Rows,
  store: ConfigStore,
  section: string,
  inherited: object = {},
): FieldsOf<Rows> {
  const others = inherited as Readonly<Record<string, FieldValue>>;
  const read = (row: FieldRow): FieldValue => {
    const oldNames = rows.filter(({ replacedBy }) => replacedBy === keyOf(row));
    const set = [row, ...oldNames]
      .map((one) => store.find(`${section}.${keyOf(one)}`)?.entry.value)
      .find((value) => value !== undefined);
    return kept(row, set) ?? others[row.field] ?? row.value;
  };
  return Object.fromEntries(rows.filter(isFieldRow).map((row) => [row.field, read(row)])) as FieldsOf<Rows>;
}

function kept(row: FieldRow, set: number | bigint | string | undefined): FieldValue | undefined {
  if (typeof row.value === 'boolean') {
    if (set === 'yes' || set === 'on') return true;
    return set === 'no' || set === 'off' ? false : undefined;
  }
  if (typeof set === 'bigint' || (set === 0 && row.zeroIsDefault === true)) return undefined;
  return typeof set === 'string' && row.anyCase === true ? set.toLowerCase() : set;
}

/** Converts a part of the model back to directive names and values. */
export function fieldSettings(rows: readonly Directive[], model: object): Record<string, SettingValue> {
  const values = model as Readonly<Record<string, FieldValue>>;
  const set = rows.filter(({ field }) => field !== undefined && values[field] !== undefined);
  return Object.fromEntries(set.map((row) => [keyOf(row), written(row, values[row.field!]!)]));
}

/** The fields that change only with a restart. */
export function fixedFields<Model extends object>(rows: readonly Directive[], model: Model): Partial<Model> {
  const fixed = new Set(rows.filter(({ change }) => change === 'next start').map(({ field }) => field));
  return Object.fromEntries(Object.entries(model).filter(([field]) => fixed.has(field))) as Partial<Model>;
}

/** The default as documented. */
export function defaultOf(row: Directive): string {
  return row.default ?? (row.value === undefined ? 'none' : `${written(row, row.value)}`);
}

/** A field's value in the notation of the file. */
function written({ values = [] }: Directive, value: FieldValue): SettingValue {
  if (typeof value !== 'boolean') return value;
  const [on, off] = values.includes('yes') ? ['yes', 'no'] : ['on', 'off'];
  return value ? on! : off!;
}
