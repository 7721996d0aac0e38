import { secretsOfSettings, withoutSecrets } from '../../../base/passwords.js';
import type { PluginContext, PluginSettings } from '../../../host/contract/plugin.js';
import { environmentOf } from './environment.js';

/** A shorter value would also be masked where a text has it by chance. */
const MIN_SECRET_LENGTH = 6;
const secrets = new WeakMap<PluginSettings, string[]>();

/** The service's present settings on this node, for a job. */
export function settingsText(context: PluginContext): string {
  return JSON.stringify({ ...context.settings, ...environmentOf(context)?.settings() });
}

export function parseSettings(text: string): PluginSettings {
  return Object.freeze(JSON.parse(text) as PluginSettings);
}

/** For an error or a line of the log, before it leaves the code's thread: the node records, replicates and shows those. */
export function hideSecrets(text: string, settings: PluginSettings): string {
  if (!secrets.has(settings)) {
    const long = secretsOfSettings(settings)
      .flatMap(partsOf)
      .filter(({ length }) => length >= MIN_SECRET_LENGTH);
    secrets.set(settings, long.flatMap(spellingsOf));
  }
  return withoutSecrets(text, secrets.get(settings)!);
}

/** `console.log` quotes each line of a value by itself, and an API quotes a token without its scheme. */
function partsOf(secret: string): string[] {
  const lines = secret.split('\n').map((line) => line.trim());
  return [...new Set([secret, ...lines, secret.replace(/^(basic|bearer|token) +/i, '')])];
}

function spellingsOf(secret: string): string[] {
  const inQuery = new URLSearchParams({ q: secret }).toString().slice(2);
  const inUrl = encodeURIComponent(secret.replace(/\p{Surrogate}/gu, ''));
  return [...new Set([secret, JSON.stringify(secret).slice(1, -1), secret.replaceAll('\\', '\\\\'), inQuery, inUrl])];
}
