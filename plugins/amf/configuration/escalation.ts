import { CLUSTER } from './directives.js';
import type { ClusterConfiguration, GroupConfiguration, NodeConfiguration } from './types.js';

/** The settings with which a node or an SG asks for the specification's escalation. */
export const ESCALATION_KEYS = [
  ...['failoverMax', 'failoverProbation'],
  ...['restartMax', 'restartProbation', 'unitRestartMax', 'unitRestartProbation'],
];

const LIMITS = CLUSTER.children
  .flatMap((child) => [child, ...child.children])
  .flatMap(({ directives }) => directives.filter(({ key }) => ESCALATION_KEYS.includes(key)));

/** A configuration that was loaded beside an earlier release lacks `escalates`, so its values count too. */
export function asksForEscalation(of: NodeConfiguration | GroupConfiguration): boolean {
  return of.escalates === true || LIMITS.some(({ key, initial }) => (Reflect.get(of, key) ?? initial) !== initial);
}

export function hasOnlyAgents({ units }: GroupConfiguration): boolean {
  return units.every(({ components }) => components.every(({ agent }) => agent !== undefined));
}

/** The configuration as releases up to 0.5.0 read it from the same file. */
export function withoutEscalationMarks(configuration: ClusterConfiguration): ClusterConfiguration {
  const { nodes, applications } = configuration;
  const isMarked = ({ escalates }: { escalates?: true }): boolean => escalates === true;
  if (!nodes.some(isMarked) && !applications.some(({ groups }) => groups.some(isMarked))) return configuration;
  const omit = (key: string, value: unknown): unknown => (key === 'escalates' && value === true ? undefined : value);
  return JSON.parse(JSON.stringify(configuration, omit)) as ClusterConfiguration;
}
