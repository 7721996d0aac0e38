import { resourceKeyOf } from './agents.js';
import type { ClusterConfiguration, ComponentConfiguration, GroupConfiguration } from './types.js';

/** Whether it is a result of digest-task.ts. */
export function isPublicDigest(digest: string | undefined): boolean {
  return digest?.startsWith('p') === true;
}

/**
 * A configuration without its commands, environments, agents' parameters and CSI attributes. The model needs to know only which of
 * them exist, and which agents get the same input.
 *
 * @param digest identifies the text, from which each node takes the rest
 */
export function outlineOf(configuration: ClusterConfiguration, digest: string): ClusterConfiguration {
  const applications = configuration.applications.map((application) => ({
    ...application,
    groups: application.groups.map((group) => groupOutline(group, digest)),
    instances: application.instances.map((instance) => ({
      ...instance,
      work: instance.work.map((work) => ({ ...work, attributes: [] })),
    })),
  }));
  return { ...configuration, applications };
}

/** A component as its name and the index of its other settings. */
type PackedComponent = readonly [name: string, settings: number];

/** An outline must fit one message. Most components have the same settings, so the text has each set of them once. */
export function encodeOutline(outline: ClusterConfiguration): string {
  const indexes = new Map<string, number>();
  const pack = ({ name, ...settings }: ComponentConfiguration): PackedComponent => {
    const key = JSON.stringify(settings);
    if (!indexes.has(key)) indexes.set(key, indexes.size);
    return [name, indexes.get(key)!];
  };
  const packed = JSON.stringify(outline, (key, value: unknown) =>
    key === 'components' ? (value as ComponentConfiguration[]).map(pack) : value,
  );
  return `[${[...indexes.keys()].join()}]\n${packed}`;
}

export function decodeOutline(text: string): ClusterConfiguration {
  const [table, packed] = text.split('\n') as [string, string];
  const settings = JSON.parse(table) as Omit<ComponentConfiguration, 'name'>[];
  const unpack = ([name, index]: PackedComponent): ComponentConfiguration => ({ name, ...settings[index]! });
  return JSON.parse(packed, (key, value: unknown) =>
    key === 'components' ? (value as PackedComponent[]).map(unpack) : value,
  ) as ClusterConfiguration;
}

function groupOutline(group: GroupConfiguration, digest: string): GroupConfiguration {
  const resources = new Map<string, number>();
  const outline = (component: ComponentConfiguration): ComponentConfiguration => {
    const key = resourceKeyOf(component);
    if (!resources.has(key)) resources.set(key, resources.size);
    const placeholder = (words: readonly string[]) => (words.length > 0 ? ['false', `${resources.get(key)}`] : []);
    const { command, instantiate, terminate, cleanup, agent } = component;
    return {
      ...component,
      command: placeholder(command),
      instantiate: placeholder(instantiate),
      terminate: placeholder(terminate),
      cleanup: placeholder(cleanup),
      environment: {},
      directory: '',
      user: '',
      ...(agent && { agent: { ...agent, name: 'lsb:false', parameters: {} } }),
      outlineOf: digest,
    };
  };
  return { ...group, units: group.units.map((unit) => ({ ...unit, components: unit.components.map(outline) })) };
}
