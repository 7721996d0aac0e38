import { readFile, writeFile } from 'node:fs/promises';
import { DIRECTIVES, type Directive } from '../../../../core/base/directives/index.js';
import { defaultOf } from '../../../../core/daemon/config/directive-fields.js';

const FILE = new URL('../../../../docs/reference/configuration.md', import.meta.url);
const START =
  '<!-- Written from the table of directives by spec-tests/core/daemon/config/write-reference.ts; do not edit. -->\n';
const END = '<!-- End of what is written from the table. -->\n';
const INHERITED = 'as in `logging`';

/** The sections of the reference: how each is written, and the path of its directives. */
const SECTIONS: readonly (readonly [heading: string, path: RegExp])[] = [
  ['totem { }', /^totem\.[^.]+$/],
  ['totem { interface { } }', /^totem\.interface\./],
  ['nodelist { node { } }', /^nodelist\.node\./],
  ['quorum { }', /^quorum\.[^.]+$/],
  ['quorum { device { } }', /^quorum\.device\./],
  ['logging { }', /^logging\.[^.]+$/],
  ['logging { logger_subsys { } }', /^logging\.logger_subsys\./],
  ['logging { logging_daemon { } }', /^logging\.logging_daemon\./],
  ['system { }', /^system\./],
  ['uidgid { }', /^uidgid\./],
  ['access { }', /^access\./],
  ['service { }', /^service\./],
  ['service_settings { }', /^service_settings\./],
  ...['ais', 'ckpt', 'evt', 'lck', 'msg'].map((service) => [`${service} { }`, new RegExp(`^${service}\\.`)] as const),
  ['budget { }', /^budget\.map$/],
  ['budget { services { } }', /^budget\.services\./],
  ['resources { }', /^resources\./],
  ['pload { }', /^pload\./],
  ['qb { }', /^qb\./],
  ['nozzle { }', /^nozzle\./],
  ['satellites { }', /^satellites\./],
  ['satellite { }', /^satellite\./],
  ['rings { }', /^rings\.(?!ring\.)/],
  ['rings { ring { } }', /^rings\.ring\./],
];

/** The reference of every directive, in Markdown. */
function directiveReference(): string {
  return SECTIONS.map(([heading, path]) =>
    sectionReference(
      heading,
      DIRECTIVES.filter((each) => path.test(each.path)),
    ),
  ).join('\n');
}

/** docs/reference/configuration.md as it is, and as it should be. */
export async function referenceFile(): Promise<{ actual: string; expected: string }> {
  const actual = await readFile(FILE, 'utf8');
  const start = actual.indexOf(START);
  const end = actual.indexOf(END);
  if (start < 0 || end < start)
    throw new Error(`docs/reference/configuration.md needs these two lines:\n${START}${END}`);
  const expected = `${actual.slice(0, start)}${START}\n${directiveReference()}\n${actual.slice(end)}`;
  return { actual, expected };
}

/** Writes the reference into docs/reference/configuration.md. */
export async function writeReference(): Promise<void> {
  await writeFile(FILE, (await referenceFile()).expected);
}

function sectionReference(heading: string, directives: readonly Directive[]): string {
  const isOwn = directives.every(({ own }) => own === true);
  const ignored = directives.filter(({ status }) => status === 'ignored');
  const inherited = directives.filter((directive) => defaultOf(directive) === INHERITED);
  // Directives that differ only in their names share a row.
  const rows = new Map<string, string[]>();
  for (const directive of directives) {
    if (ignored.includes(directive) || inherited.includes(directive)) continue;
    const cells = [typeOf(directive), defaultOf(directive), meaningOf(directive)].map(escape).join(' | ');
    const mark = directive.own === true && !isOwn ? ' (Chorale)' : '';
    rows.set(cells, [...(rows.get(cells) ?? []), keyOf(directive) + mark]);
  }
  const table = [...rows].map(([cells, keys]) => `| ${keys.join(', ')} | ${cells} |`);
  const paragraphs = [
    `### ${heading}`,
    isOwn && 'Corosync 3 does not have this section.',
    table.length > 0 && ['| Key | Type | Default | Meaning |', '| --- | --- | --- | --- |', ...table].join('\n'),
    inherited.length > 0 && `These keys override those of the outer section: ${inherited.map(keyOf).join(', ')}.`,
    ignored.length > 0 && `Chorale ignores ${ignored.map(keyOf).join(', ')}.`,
  ];
  return `${paragraphs.filter(Boolean).join('\n\n')}\n`;
}

/** The path below its section. */
function keyOf({ path }: Directive): string {
  const [heading] = SECTIONS.find(([, pattern]) => pattern.test(path))!;
  return `\`${path.split('.').slice(heading.match(/\w+/g)!.length).join('.')}\``;
}

function typeOf({ type, values, min, max, zeroIsDefault }: Directive): string {
  if (values !== undefined) return `${type}: ${values.join(', ')}`;
  if (min === undefined && max === undefined) return type;
  const range = min !== undefined && min === max ? `${min}` : max === undefined ? `≥ ${min}` : `${min ?? 0}–${max}`;
  return `${type}: ${range}${zeroIsDefault === true && (min ?? 0) > 0 ? ', 0 = default' : ''}`;
}

function meaningOf({ meaning, note, status, harmless = [], refusedValues = {} }: Directive): string {
  const refused = Object.keys(refusedValues).map((value) => `\`${value}\` is refused.`);
  const exceptions = harmless.filter((word) => word !== '').map((word) => `, except \`${word}\``);
  if (status === 'refused') refused.push(`In the file, any value is refused${exceptions.join('')}.`);
  return [meaning, ...refused, ...(note === undefined ? [] : [note])].join(' ');
}

function escape(text: string): string {
  return text.replaceAll('|', '\\|');
}
