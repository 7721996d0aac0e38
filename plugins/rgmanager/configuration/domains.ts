import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import type { Findings } from './findings.js';
import type { FailoverDomain } from './types.js';

/** By name; undefined for one with an error. */
export function domainsOf(root: ClusterElement, findings: Findings): Map<string, FailoverDomain | undefined> {
  const nodes = childrenOf(childrenOf([root], 'clusternodes'), 'clusternode');
  const nodeIds = new Map(nodes.map(([, { name = '', nodeid }]) => [name.trim(), Number(nodeid)]));
  const domains = new Map<string, FailoverDomain | undefined>();
  for (const element of named(childrenOf(childrenOf([root], 'rm'), 'failoverdomains'), 'failoverdomain', findings)) {
    const errors = findings.errorCount;
    const domain = domainOf(element, nodeIds, findings);
    if (domains.has(domain.name)) findings.error(element, 'the domain is defined twice: rename one');
    domains.set(domain.name, findings.errorCount === errors ? domain : undefined);
  }
  return domains;
}

function domainOf(element: ClusterElement, nodeIds: ReadonlyMap<string, number>, findings: Findings): FailoverDomain {
  findings.warnOfUnknown(element, ['name', 'ordered', 'restricted', 'nofailback']);
  const values = findings.values(element);
  const [ordered = false, restricted = false, nofailback = false] = ['ordered', 'restricted', 'nofailback'].map(
    values.flag,
  );
  const members = new Map<string, FailoverDomain['members'][number]>();
  for (const member of named([element], 'failoverdomainnode', findings)) {
    findings.warnOfUnknown(member, ['name', 'priority']);
    const name = member[1]['name']!.trim();
    const nodeId = nodeIds.get(name);
    const priority = findings.values(member).count('priority', 0, 100) ?? 0;
    if (nodeId === undefined)
      findings.warn(
        member,
        `it is ignored, because <clusternodes> has no such node${findings.suggest(name, nodeIds.keys())}`,
      );
    else if (members.has(name)) findings.warn(member, 'it is ignored, because the domain already has this node');
    else members.set(name, { nodeId, name, priority: ordered ? priority : 0 });
  }
  if (restricted && members.size === 0)
    findings.warn(element, 'it is restricted and has no nodes, so its services run nowhere');
  return { name: element[1]['name']!.trim(), ordered, restricted, nofailback, members: [...members.values()] };
}

/** The children, which must be of one type and have names. */
function named(parents: readonly ClusterElement[], type: string, findings: Findings): ClusterElement[] {
  return parents
    .flatMap(([, , children]) => children)
    .filter((child) => {
      if (child[0] !== type) return findings.error(child, `only <${type}> belongs here: correct or move it`);
      return (child[1]['name']?.trim() ?? '') !== '' || findings.error(child, 'add the attribute name');
    });
}
