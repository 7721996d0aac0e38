import { childrenOf, type Losses, type NextSettings } from 'chorale/sdk/engine';
import { changesOf } from './configuration/diff.js';
import { flagOf, isUnknownAttribute } from './configuration/findings.js';
import { readConfiguration } from './configuration/read.js';
import { documentOf } from './configuration/source.js';
import type { RmConfiguration } from './configuration/types.js';
import type { ManagerEngine } from './engine.js';
import { placeText } from './service-text.js';
import type { ServiceState } from './types.js';

const AT_REST: readonly ServiceState[] = ['stopped', 'disabled'];

/** The services that run, or may run, and that the next `<rm>` section lacks, disables, or restarts with a new unknown attribute. */
export const losses: Losses<ManagerEngine> = ({ status, configuration }, next) => {
  const sections = next ? childrenOf([documentOf(next).root], 'rm') : [];
  const elements = sections.flatMap(([, { disabled }, children]) => (flagOf(disabled) === true ? [] : children));
  // Only the agent's metadata tells which attribute names an element without `name`.
  const kept = new Set(
    elements.flatMap(([type, attributes]) =>
      (attributes['name'] === undefined ? Object.values(attributes) : [attributes['name']]).map(
        (value) => `${type}:${value.trim()}`,
      ),
    ),
  );
  const active = status.services.filter(({ state }) => !AT_REST.includes(state));
  const misspelt = active.length > 0 && next && configuration ? misspeltRestarts(configuration, next) : undefined;
  return active.flatMap((one) => {
    const service = (): string => `${one.name} (${placeText(one, status)})`;
    if (!kept.has(one.name)) return `${service()} would no longer be kept running`;
    return misspelt?.services.includes(one.name) ? `${service()} would restart; ${misspelt.text}` : [];
  });
};

/** A misspelt attribute is ignored, so its resource restarts without the parameter. The types in use avoid a call of the agents. */
function misspeltRestarts(before: RmConfiguration, next: NextSettings) {
  const after = readConfiguration(documentOf(next), before.types);
  const known = new Set(before.warnings.map(({ text }) => text));
  const unknown = after.warnings.find((one) => isUnknownAttribute(one) && !known.has(one.text));
  if (unknown === undefined) return undefined;
  const restarts = changesOf(before, after).filter(({ kind, stop }) => kind === 'changed' && stop.length > 0);
  return { text: unknown.text, services: restarts.map(({ service }) => service) };
}
