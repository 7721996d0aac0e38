import { childrenOf, type Losses, type ServiceEngine } from 'chorale/sdk/engine';
import { flagOf } from './configuration/findings.js';
import { documentOf } from './configuration/source.js';
import { placeText } from './service-text.js';
import type { Manager, ServiceState } from './types.js';

const AT_REST: readonly ServiceState[] = ['stopped', 'disabled'];

/** The services that run, or may run, and that the next `<rm>` section lacks or disables. */
export const losses: Losses<Manager & ServiceEngine> = ({ status }, next) => {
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
  return status.services
    .filter(({ name, state }) => !AT_REST.includes(state) && !kept.has(name))
    .map((one) => `${one.name} (${placeText(one, status)}) would no longer be kept running`);
};
