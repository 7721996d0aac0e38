import { malformedAddress, bareValue, DECORATIONS, octalAddress, type Decoration } from './text/decorations.js';
import { firstInvisible } from '../../platform/text/invisible.js';
import { meantWord } from './text/words.js';
import { defaultOf } from './directive-fields.js';
import { HIDDEN, type ProblemStage, type Report } from './errors.js';
import type { Assignment } from './directive-tree.js';
import type { CmapType, Directive } from '../../base/directives/directive.js';
import type { CmapEntry } from './model.js';

const RANGES: Record<Exclude<CmapType, 'str'>, readonly [bigint, bigint]> = {
  u8: [0n, 255n],
  u16: [0n, 65535n],
  u32: [0n, 4294967295n],
  u64: [0n, 18446744073709551615n],
  i32: [-2147483648n, 2147483647n],
};

/** A whole decimal number as strtoll takes it, or undefined. */
export function parseInteger(text: string): bigint | undefined {
  if (!/^[+-]?[0-9]{1,30}$/.test(text)) return undefined;
  return BigInt(text.replace(/^\+/, ''));
}

/** A key as written in the file. `key` is the directive path. */
export type RawKey = Omit<Assignment, 'kind'>;

/**
 * Parses and validates one value. Returns undefined after reporting an unusable value. A malformed value whose intent is clear is
 * reported but still returned, to avoid follow-on errors.
 * @param path the cmap path
 */
export function readValue(directive: Directive, raw: RawKey, path: string, report: Report): CmapEntry | undefined {
  const entry =
    directive.type === 'str' ? readText(directive, raw, path, report) : readNumber(directive, raw, path, report);
  if (entry !== undefined && !isRefused(directive, raw, `${entry.value}`, report)) return entry;
  report.setUnusable(path);
  return undefined;
}

/** `; write "token: 5000": a comment needs a line of its own` */
function advice(raw: RawKey, meant: string | undefined, decorations: readonly Decoration[] = []): string {
  if (meant === undefined) return '';
  const name = raw.key.slice(raw.key.lastIndexOf('.') + 1);
  const why = decorations.map((decoration) => DECORATIONS[decoration].advice).join(', ');
  return `; write "${name}: ${meant}"${why === '' ? '' : `: ${why}`}`;
}

function readNumber(directive: Directive, raw: RawKey, path: string, report: Report): CmapEntry | undefined {
  const type = directive.type as Exclude<CmapType, 'str'>;
  const [typeMin, typeMax] = RANGES[type];
  const min = directive.min === undefined ? typeMin : BigInt(directive.min);
  const max = directive.max === undefined ? typeMax : BigInt(directive.max);
  const usable = (number: bigint | undefined): number is bigint =>
    number !== undefined && ((number === 0n && directive.zeroIsDefault === true) || (number >= min && number <= max));
  const entry = (value: bigint): CmapEntry =>
    type === 'u64' ? { path, type, value } : { path, type, value: Number(value) };

  const parse = directive.parse ?? parseInteger;
  const written = parse(raw.value);
  if (usable(written)) return entry(written);
  const { text, decorations } = bareValue(raw.value, false);
  const meant = written ?? parse(text) ?? meantNumber(text.normalize('NFKC'), directive);
  if (usable(meant) && decorations.length === 1 && decorations[0] === 'invisible' && parse(text) === meant) {
    report.warnOfInvisible(raw, firstInvisible(raw.value)!);
    return entry(meant);
  }
  const zero = directive.zeroIsDefault === true && min > 0n ? ', or 0 for the default' : '';
  const range = directive.expected ?? (min === max ? `${min}` : `a whole number from ${min} to ${max}${zero}`);
  // Corosync's parser checks the range of the type; the narrower limits are checked later, in the totem stage.
  const parsed = written !== undefined && written >= typeMin && written <= typeMax;
  const remedy = advice(raw, usable(meant) ? `${meant}` : undefined, decorations);
  report.problem(parsed ? 'totem' : 'parse', raw, `must be ${range}${remedy}`);
  return usable(meant) ? entry(meant) : undefined;
}

/** Guesses the number meant by a value with a unit, separators or hexadecimal digits, or by a word for a flag. */
function meantNumber(text: string, { type, meaning }: Directive): bigint | undefined {
  const [, seconds] = /^(\d{1,9}(?:\.\d{1,3})?)[ \t]*(?:s|sec|seconds?)$/i.exec(text) ?? [];
  // A directive's description names its unit.
  if (seconds !== undefined && /milliseconds/i.test(meaning)) return BigInt(Math.round(Number(seconds) * 1000));
  const digits = /^\d{1,3}(?:[ ,.'_\u00a0\u202f]\d{3})+$/.test(text) ? text.replace(/\D/g, '') : undefined;
  const [, milliseconds] = /^(\d{1,20})(?:\.0+)?[ \t]*(?:ms|msec|milliseconds)?$/i.exec(text) ?? [];
  const [, hexadecimal] = /^(0x[0-9a-f]{1,16})$/i.exec(text) ?? [];
  const number = digits ?? milliseconds ?? hexadecimal;
  if (number !== undefined) return BigInt(number);
  const flag = type === 'u8' ? meantWord(text, ['yes', 'no']) : undefined;
  return flag === undefined ? undefined : flag === 'yes' ? 1n : 0n;
}

function readText(directive: Directive, raw: RawKey, path: string, report: Report): CmapEntry | undefined {
  if (directive.values !== undefined) return readWord(directive, directive.values, raw, path, report);
  if (directive.form !== undefined) return { path, type: 'str', value: readBare(directive.form, raw, report) };
  const { text, decorations } = bareValue(raw.value, true);
  const invisible = firstInvisible(text);
  if (invisible !== undefined && directive.secret !== true) {
    report.warn(raw, `has an invisible character, ${invisible}, which is part of the value, as in Corosync`);
  }
  if (decorations.length > 0 && directive.status === 'supported' && directive.secret !== true) {
    const what = decorations.map((decoration) => DECORATIONS[decoration].what).join(' and ');
    const is = `${what} ${decorations.length > 1 || decorations[0] === 'quotes' ? 'are' : 'is'}`;
    report.warn(raw, `${is} part of the value, as in Corosync${advice(raw, text)} if that is not meant`);
  }
  return { path, type: 'str', value: raw.value, ...(raw.isBytes === true ? { isBytes: true } : {}) };
}

function readWord(
  directive: Directive,
  words: readonly string[],
  raw: RawKey,
  path: string,
  report: Report,
): CmapEntry | undefined {
  const entry = (value: string): CmapEntry => ({ path, type: 'str', value });
  if (words.includes(directive.anyCase === true ? raw.value.toLowerCase() : raw.value)) return entry(raw.value);
  const { text, decorations } = bareValue(raw.value, false);
  const meant = meantWord(text, words);
  if (directive.lenient === true) {
    const refusal = meant === undefined ? undefined : refusalOf(directive, meant);
    const more = refusal === undefined ? advice(raw, meant, decorations) : `. ${refusal}`;
    report.warn(raw, `is taken as the default, ${defaultOf(directive)}; it should be ${oneOf(words)}${more}`);
    return entry(raw.value);
  }
  if (decorations.length === 1 && decorations[0] === 'invisible' && words.includes(text)) {
    report.warnOfInvisible(raw, firstInvisible(raw.value)!);
    return entry(text);
  }
  // A refused value gets only the refusal, not a spelling error too.
  const refused = meant !== undefined && refusalOf(directive, meant) !== undefined;
  if (!refused) report.problem(stageOf(directive), raw, `must be ${oneOf(words)}${advice(raw, meant, decorations)}`);
  return meant === undefined ? undefined : entry(meant);
}

/** Reads an address or a name, which must be undecorated because Corosync would not find it otherwise. */
export function readBare(form: NonNullable<Directive['form']>, raw: RawKey, report: Report): string {
  const { text, decorations } = bareValue(raw.value, false);
  const address = form === 'address' ? malformedAddress(text) : undefined;
  const octal = form === 'address' ? octalAddress(text) : undefined;
  if (octal !== undefined) {
    report.warn(raw, `means ${octal}, because leading zeros denote octal numbers; write it without them`);
  }
  const meant = address?.address ?? text;
  if (address === undefined && decorations.length === 1 && decorations[0] === 'invisible') {
    report.warnOfInvisible(raw, firstInvisible(raw.value)!);
  } else if (meant !== raw.value) {
    const why = address === undefined ? '' : `${decorations.length > 0 ? ', ' : ': '}${address.why}`;
    const what = form === 'address' ? 'is not an address' : 'must stand alone';
    report.problem('parse', raw, `${what}${advice(raw, meant, decorations)}${why}`);
  }
  return meant;
}

/** The reason why a well-formed value is refused, if it is. */
function refusalOf(directive: Directive, value: string): string | undefined {
  if (directive.refusedValues?.[value] !== undefined) return directive.refusedValues[value];
  const harmless = directive.harmless?.includes(value) === true;
  return directive.status === 'refused' && !harmless ? directive.note : undefined;
}

function isRefused(directive: Directive, written: RawKey, value: string, report: Report): boolean {
  const raw = directive.secret === true ? { ...written, value: HIDDEN } : written;
  const harmless = directive.harmless?.includes(value) === true;
  const reason = refusalOf(directive, value);
  if (reason !== undefined) {
    report.problem(directive.path === 'quorum.provider' ? 'quorum' : 'totem', raw, reason);
    return true;
  }
  if (directive.status === 'ignored' && !harmless) report.warn(raw, `is ignored. ${directive.note ?? ''}`.trimEnd());
  if (directive.replacedBy !== undefined) report.warn(raw, `is an old name; write "${directive.replacedBy}"`);
  return false;
}

/** Directives that Corosync validates in the totem stage instead of in the parser. */
const CHECKED_LATE = new Set(['totem.transport', 'totem.link_mode', 'totem.interface.knet_transport']);

/** The stage in which Corosync detects an invalid value. */
function stageOf(directive: Directive): ProblemStage {
  if (directive.path.startsWith('logging.')) return 'logging';
  if (directive.path === 'quorum.provider') return 'quorum';
  return CHECKED_LATE.has(directive.path) ? 'totem' : 'parse';
}

/** `a, b or c` */
export function oneOf(words: readonly string[]): string {
  if (words.length < 2) return words.join('');
  return `${words.slice(0, -1).join(', ')} or ${words[words.length - 1]!}`;
}
