import { childrenOf, type ClusterElement } from '../../../base/cluster-document.js';
import { KNOWN_GROUPS } from '../../../base/known-groups.js';

/** Work that a cluster.conf asks for, and that a plugin, a daemon of the cluster suite or Pacemaker must do. */
export interface Duty {
  /** The element that asks for it. */
  readonly element: string;
  readonly plugin: string;
  /** The plugin's service, which the suite's daemon would rival. */
  readonly service: string;
  readonly original: string;
  /** The process groups of the other programs that do this work. */
  readonly groups: readonly string[];
  /** Matches Pacemaker's configuration if it has such work. */
  readonly inCib: RegExp;
  readonly consequence: string;
  isAskedBy(root: ClusterElement): boolean;
}

const NO_SERVICES = ['failoverdomains', 'resources', 'resource-defaults', 'events'];

export const FENCING: Duty = {
  element: 'fencedevices',
  plugin: 'chorale/fence',
  service: 'fence',
  original: 'fenced',
  groups: [KNOWN_GROUPS.fenced, KNOWN_GROUPS.pacemakerFencer],
  inCib: /<primitive\s[^>]*class="stonith"/,
  consequence: 'a failed node is not fenced',
  isAskedBy: (root) =>
    usedAgents(root).length > 0 ||
    childrenOf([root], 'fence_daemon').some(([, { watchdog_timeout: seconds }]) => Number(seconds) > 0),
};

export const SERVICES: Duty = {
  element: 'rm',
  plugin: 'chorale/rgmanager',
  service: 'rgmanager',
  original: 'rgmanager',
  groups: [KNOWN_GROUPS.pacemakerController],
  inCib: /<primitive\s(?![^>]*class="stonith")/,
  consequence: 'no service runs',
  isAskedBy: (root) =>
    !disablesServices(root) &&
    childrenOf([root], 'rm').some(([, , children]) => children.some(([name]) => !NO_SERVICES.includes(name))),
};

export const DUTIES = [FENCING, SERVICES];

/** pcs and Pacemaker's guides redirect all fencing to Pacemaker with this agent. */
export function redirectsToPacemaker(root: ClusterElement): boolean {
  return usedAgents(root).some((agent) => /(?:^|\/)fence_pcmk$/.test(agent));
}

function disablesServices(root: ClusterElement): boolean {
  return childrenOf([root], 'rm').some(([, { disabled = '' }]) =>
    /^(?:0*[1-9]\d*|yes|true|on)$/i.test(disabled.trim()),
  );
}

/** The agent of each device in a node's methods; empty for a device that is not defined. */
function usedAgents(root: ClusterElement): string[] {
  const below = (...path: string[]) => path.reduce<readonly ClusterElement[]>(childrenOf, [root]);
  const agents = new Map(below('fencedevices', 'fencedevice').map(([, { name, agent }]) => [name, agent]));
  const uses = below('clusternodes', 'clusternode', 'fence', 'method', 'device');
  return uses.map(([, { name }]) => agents.get(name)?.trim() ?? '');
}
