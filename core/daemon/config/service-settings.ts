import { readFile, stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import type { ConfigSection } from '../../base/config-tree.js';
import { messageOf } from '../../base/errors.js';
import { FROM_FILE, SERVICE_SETTINGS, secretsOfSettings } from '../../base/passwords.js';
import { assignmentsIn, sectionsIn, type Assignment, type Section } from './directive-tree.js';
import type { Report } from './errors.js';
import type { ServiceSettings } from './model.js';
import type { ConfigStore } from './store.js';
import { sectionsAt } from './syntax/tree.js';
import { decodeConfig } from '../../platform/text/decode.js';

const MAX_FILE_BYTES = 64 * 1024;
const EXAMPLE = `write "${SERVICE_SETTINGS} {", then "SERVICE {", then "KEY: VALUE"`;
export const RECORDED_SECRET = `which system.manage_config would send to the recordings of all nodes; use "KEY${FROM_FILE}: PATH" instead, or remove system.flight_recorder`;

/** Reads the `service_settings` sections. They stay out of cmap, and no message quotes a value. */
export async function serviceSettingsOf(
  sections: readonly Section[],
  store: ConfigStore,
  report: Report,
): Promise<ServiceSettings> {
  const items = sections.flatMap((section) => section.items);
  const services = sections.flatMap((one) => sectionsAt(one, '*'));
  for (const { origin } of [...assignmentsIn(items), ...services.flatMap((one) => sectionsAt(one, '*'))])
    report.warn({ origin, key: SERVICE_SETTINGS }, `this line is ignored; ${EXAMPLE}`);
  const isRecorded = (store.string('system.flight_recorder') ?? 'no') !== 'no';
  const exposed = isRecorded && store.string('system.manage_config') === 'yes' && sections.find(hasInlineSecret);
  if (exposed)
    report.problem('totem', { origin: exposed.origin, key: SERVICE_SETTINGS }, `has a secret, ${RECORDED_SECRET}`);
  const settings: Record<string, Record<string, string>> = {};
  for (const name of new Set(services.map((service) => service.name))) {
    const own = sectionsIn(items, name);
    const path = `${SERVICE_SETTINGS}.${name}`;
    if (/^[a-z][a-z0-9_-]{0,31}$/.test(name))
      settings[name] = await valuesOf(assignmentsIn(own.flatMap((one) => one.items)), path, report);
    else
      report.warn(
        { origin: own[0]!.origin, key: path },
        'is ignored; give the "name" of the definition, and not its file',
      );
  }
  return settings;
}

export function hasInlineSecret(section: ConfigSection): boolean {
  const items = sectionsAt(section, '*').flatMap((service) => service.items);
  return items.some((item) => item.kind === 'assignment' && secretsOfSettings({ [item.key]: item.value }).length > 0);
}

async function valuesOf(lines: readonly Assignment[], path: string, report: Report): Promise<Record<string, string>> {
  const values = new Map<string, string>();
  for (const { key, value, origin } of lines) {
    const at = { origin, key: `${path}.${key}` };
    const name = key.endsWith(FROM_FILE) ? key.slice(0, -FROM_FILE.length) : key;
    if (values.delete(name)) report.warn(at, `replaces an earlier value of "${name}"; remove one of them`);
    values.set(key, value);
    try {
      if (name !== key) values.set(name, await contentsOf(value));
    } catch (error) {
      report.warn(at, `cannot be read, so the service lacks "${name}": ${messageOf(error)}; correct that, and reload`);
    }
  }
  return Object.fromEntries(values);
}

async function contentsOf(file: string): Promise<string> {
  if (!isAbsolute(file)) throw new Error('it is not an absolute path');
  const stats = await stat(file);
  if (!stats.isFile() || stats.size > MAX_FILE_BYTES) throw new Error(`${file} is not a regular file of up to 64 KiB`);
  const text = decodeConfig(await readFile(file)).trim();
  if (text === '') throw new Error(`${file} is empty`);
  return text;
}
