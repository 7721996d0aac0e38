import {
  CLUSTER_DOCUMENT_KEY,
  FENCING_DOCUMENT_KEY,
  parseClusterDocument,
  type ClusterElement,
} from './cluster-document.js';
import { attempt } from './errors.js';
import { PARAMETER_SECTIONS } from './service-table.js';

/** Replaces a password. Its length is fixed, so that a replay shows what the recorded node showed. */
export const MASK = '***';

const PASSWORD = /pass(wd|word|phrase)?$/i;
const AGENT_SECRET = /^community$|secret(_?key)?$|token$|api_?key$|^hexadecimal_kg$/i;

/** Whether an agent's parameter is a credential. */
export function isSecretParameter(name: string): boolean {
  return PASSWORD.test(name) || AGENT_SECRET.test(name);
}

const QUOTED = String.raw`"[^"]+"|'[^']+'`;
const OPTION = String.raw`[\w.-]{0,64}(?:pass(?:wd|word|phrase)?\d?|pwd|community|secret(?:[_-]?key)?|token|api[_-]?key)`;
/** Each has two groups: the text before a password, and the password. The separator before an option also ends its value. */
const EMBEDDED = [
  // In mount options, two commas are a comma of the password.
  String.raw`(,${OPTION}=)(${QUOTED}|(?:,,|[^,])+)`,
  String.raw`(;${OPTION}=)(${QUOTED}|[^;]+)`,
  String.raw`([?&]${OPTION}=)([^&\s]+)`,
  String.raw`(\s${OPTION} ?= ?|(?:^|\s)--${OPTION} +(?!-))(${QUOTED}|\S+)`,
  String.raw`((?:^|["'=:])${OPTION}=)(${QUOTED}|(?!,[^,]).+?(?=(?<!,)[,;&\s][\w-]+=|$))`,
  // CIFS and Samba accept USER%PASSWORD.
  String.raw`(\buser(?:name)?=[^,%\s&]{1,256}%)((?:,,|[^,])+)`,
  String.raw`(:\/\/[^\s:/]{0,256}:)(?!\d+[/,])(\S{1,1024})(?=@)`,
].map((source) => new RegExp(source, 'gi'));

/** The credentials in a parameter: its whole value, or those inside mount options, a command line or a URL. */
export function secretsIn(name: string, value: string): string[] {
  if (isSecretParameter(name)) return value === '' ? [] : [value];
  const found = EMBEDDED.flatMap((pattern) => [...value.matchAll(pattern)].map((match) => match[2]!));
  // A program may print the password without its quotes, or without the flags that follow it.
  const bare = found.map((secret) => /^["'](.+)["']$/.exec(secret)?.[1] ?? /^[^,\s]{4,}/.exec(secret)?.[0] ?? secret);
  return [...new Set([...found, ...bare])];
}

/** The section with the settings of defined services. */
export const SERVICE_SETTINGS = 'service_settings';
/** The suffix of a key there that names a file with the setting's value. */
export const FROM_FILE = '_from_file';
const SECRET_SETTING = /secret|passw|credential|(key|auth|authorization|dsn)$/i;
/** With the rest of the file. */
const SETTINGS_SECTION = new RegExp(String.raw`^[ \t#]*${SERVICE_SETTINGS}\b.*`, 'ms');

/** The credentials among a defined service's settings. */
export function secretsOfSettings(settings: Readonly<Record<string, string>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) => {
    if (name.endsWith(FROM_FILE)) return [];
    return SECRET_SETTING.test(name) || name + FROM_FILE in settings ? value : secretsIn(name, value);
  });
}

/** A parameter's value with those credentials masked. */
export function maskedValue(name: string, value: string): string {
  if (isSecretParameter(name)) return value && MASK;
  return EMBEDDED.reduce((text, pattern) => text.replace(pattern, `$1${MASK}`), value);
}

/** Whether a cmap key holds a document that can have passwords. */
export function isDocumentKey(key: string): boolean {
  return key === CLUSTER_DOCUMENT_KEY || key === FENCING_DOCUMENT_KEY;
}

/** The value of such a key with its passwords masked. A text that is not a document is returned as it is. */
export function withoutPasswords(json: string): string {
  const root = attempt(() => parseClusterDocument(json));
  if (root === undefined) return json;
  const shown = JSON.stringify(masked(root));
  return shown === JSON.stringify(root) ? json : shown;
}

/** A plugin's setting. Other keys stay as they are, because programs such as corosync-qdevice read their configuration from cmap. */
const SETTING_KEY = new RegExp(String.raw`^(service\.\d+|${PARAMETER_SECTIONS.join('|')})\.`);

/** Whether `shownText` can differ from the value of this cmap key. */
export function isMaskedKey(key: string): boolean {
  return isDocumentKey(key) || SETTING_KEY.test(key);
}

/** The text of a cmap key, as clients and recordings get it. */
export function shownText(key: string, text: string): string {
  if (isDocumentKey(key)) return withoutPasswords(text);
  return SETTING_KEY.test(key) ? maskedSetting(key, text) : text;
}

/** Like `maskedValue`, for a key of a configuration file. A number under `token` is a timeout, and `bypass: yes` is a flag. */
export function maskedSetting(key: string, text: string): string {
  const name = key.slice(key.lastIndexOf('.') + 1);
  const isHarmless = /^(yes|no|on|off|true|false|[01])$/i.test(text) || (name === 'token' && /^\d{1,7}\b/.test(text));
  return isHarmless ? text : maskedValue(name, text);
}

const XML_ATTRIBUTE = /\s([\w-]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/g;
const SETTING_LINE = /^[ \t#]*([\w.-]+)[ \t]*:(.*)/gm;
/** In a line that does not parse, such as `password = x` or `device { password: x }`. */
const MISWRITTEN = /(?:^|\{)[ \t]*(pass(?:wd|word|phrase))(?:[ \t]*[:=][ \t]*|[ \t]+)([^\s"'{:=]\S*)/gm;
/** The parser ignores these around and inside a key. */
const INVISIBLE = /(?![ \t\r\n])[\p{Cc}\p{Cf}\p{Z}]/gu;
const JSON_MEMBER = /"([\w-]+)"\s*:\s*"([^"]*)"/g;
/** The minimum length of `totem.key`. */
export const MIN_KEY_BYTES = 128;

/** Whether the text of a configuration file has a password or an inline key, also in a comment or an unused section. */
export function hasPasswords(text: string): boolean {
  const visible = text.replace(INVISIBLE, '');
  const ofServices = [...(SETTINGS_SECTION.exec(visible)?.[0] ?? '').matchAll(SETTING_LINE)];
  if (ofServices.some(([, name]) => SECRET_SETTING.test(name!) && !name!.endsWith(FROM_FILE))) return true;
  return [XML_ATTRIBUTE, SETTING_LINE, MISWRITTEN, JSON_MEMBER]
    .flatMap((pattern) => [...visible.matchAll(pattern)])
    .some(([, name = '', first, second]) => isSecretSetting(name, first ?? second!));
}

/** The sections with the parameters of handlers, fence agents and components. A secret there can have any name. */
export const PRIVATE_SECTIONS: readonly string[] = [SERVICE_SETTINGS, 'fencing', ...PARAMETER_SECTIONS];
const PRIVATE_SECTION = new RegExp(
  String.raw`^[ \t#]*(?:${PRIVATE_SECTIONS.join('|')})(?:\.[\w.-]+[ \t]*:|[ \t:]*(?:\{|\r?$))`,
  'm',
);

/** Whether the text of a configuration file is to be kept from other users and from the network. */
export function mayHaveSecrets(text: string): boolean {
  return PRIVATE_SECTION.test(text.replace(INVISIBLE, '')) || hasPasswords(text);
}

/** The text of a cluster.conf with its passwords masked. */
export function xmlWithoutPasswords(text: string): string {
  return text.replace(XML_ATTRIBUTE, (whole, name: string, first: string | undefined, second: string) => {
    const value = first ?? second;
    return isSecretSetting(name, value) ? whole.split(value.trim()).join(MASK) : whole;
  });
}

/** A line of corosync.conf, which may be a comment, with its value masked if that has a password. */
export function lineWithoutPasswords(line: string): string {
  const settings = [...line.replace(INVISIBLE, '').matchAll(SETTING_LINE)];
  return settings.some(([, name, value]) => isSecretSetting(name!, value!)) ? line.replace(/:.*/s, `: ${MASK}`) : line;
}

function isSecretSetting(name: string, written: string): boolean {
  const value = written.replaceAll('&amp;', '&').trim();
  // `secret: {` begins a section.
  if (value === '{') return false;
  return maskedSetting(name, value) !== value || (name === 'key' && value.length >= MIN_KEY_BYTES);
}

/**
 * An attribute of a document with its passwords masked.
 * @param isResource the element is inside `<rm>`
 */
export function maskedAttribute(element: string, isResource: boolean, key: string, value: string): string {
  if (element === 'totem' && key === 'key') return MASK;
  const isOfAgent = isResource || ['fencedevice', 'device', 'service'].includes(element);
  // Elsewhere, `token` is a timeout.
  return maskedValue(isOfAgent || PASSWORD.test(key) ? key : '', value);
}

function masked([name, attributes, children]: ClusterElement, isResource = false): ClusterElement {
  const shown = Object.entries(attributes).map(([key, value]) => [key, maskedAttribute(name, isResource, key, value)]);
  return [
    name,
    Object.fromEntries(shown) as ClusterElement[1],
    children.map((child) => masked(child, isResource || name === 'rm')),
  ];
}

/** Masks each occurrence of the secrets in a program's output. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  // A program may trim a value, or strip its quotes.
  const forms = secrets.map((secret) => secret.trim().replace(/^"(.+)"$/, '$1')).filter((secret) => secret !== '');
  return forms.sort((a, b) => b.length - a.length).reduce((rest, secret) => rest.replaceAll(secret, MASK), text);
}
