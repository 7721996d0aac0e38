import type { ClusterElement } from '../../../base/cluster-document.js';
import { AGENT_RESOURCE, CLUSTER, RESOURCES, entryIn, type ElementRule } from './schema.js';

/** @internal Empties each attribute that the schema does not list, such as an agent's parameter. A secret there can have any name. */
export function withoutUnknownValues(cluster: ClusterElement): ClusterElement {
  return emptied(cluster, CLUSTER);
}

function emptied([name, attributes, children]: ClusterElement, rule: ElementRule): ClusterElement {
  const known = Object.entries(attributes).map(([key, value]) => [key, entryIn(rule.attributes, key) ? value : '']);
  return [
    name,
    Object.fromEntries(known) as ClusterElement[1],
    children.map((child) => emptied(child, ruleOf(child[0], rule))),
  ];
}

function ruleOf(name: string, parent: ElementRule): ElementRule {
  return entryIn(parent.children, name) ?? (parent.hasResources ? (entryIn(RESOURCES, name) ?? AGENT_RESOURCE) : {});
}
