import { secretsIn } from 'chorale/sdk/engine';
import type { ClusterConfiguration, ComponentConfiguration } from './types.js';

/** `maskedValue` puts it in the place of a password. */
export const MASK = '***';

/** A member of a JSON object whose value has a mask. */
const MASKED = /"([\w-]+)"\s*:\s*"([^"\n]*\*\*\*[^"\n]*)"/g;

/** Whether a text is the output of `chorale amf export` without its passwords. */
export function hasMaskedPassword(text: string): boolean {
  if (!text.includes(MASK)) return false;
  return [...text.matchAll(MASKED)].some(([, name, value]) => isMasked(name!, value!));
}

export function isMasked(name: string, value: string): boolean {
  return secretsIn(name, value).includes(MASK);
}

/** Each status asks, and a search of thousands of components is slow. */
const searched = new WeakMap<ClusterConfiguration, readonly string[]>();

export function applicationsWithPasswords(configuration: ClusterConfiguration): readonly string[] {
  let names = searched.get(configuration);
  names ??= configuration.applications
    .filter(({ groups }) => groups.some(({ units }) => units.some(({ components }) => components.some(hasPassword))))
    .map(({ name }) => name);
  searched.set(configuration, names);
  return names;
}

function hasPassword({
  agent,
  environment,
  command,
  instantiate,
  terminate,
  cleanup,
}: ComponentConfiguration): boolean {
  const commands = [command, instantiate, terminate, cleanup].map((words) => ['', words.join(' ')] as const);
  const values = [...Object.entries(agent?.parameters ?? {}), ...Object.entries(environment), ...commands];
  return values.some(([name, value]) => secretsIn(name, value).length > 0);
}
