import { bundledNameOf } from '../../../base/service-table.js';
import { impliedAisServices, serviceSection } from '../ais-services.js';
import { assignment, type Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { copied } from './copies.js';
import { nodeOf } from './document.js';
import { DUTIES, SERVICES, redirectsToPacemaker, type Duty } from './duties.js';
import { childrenOf, descendant, type ClusterElement } from './element.js';

/** Built-in engines, which cman's files list nevertheless. */
const BUILT_IN = /^corosync_/;

/** The services that a cluster.conf lists, and those that it implies. */
export async function serviceSections(cluster: ClusterElement, host: Environment, report: Report): Promise<Section[]> {
  const { origin } = descendant(cluster, 'cman') ?? cluster;
  const nameOf = ({ attributes }: ClusterElement): string => attributes.get('name')?.value ?? '';
  const own = childrenOf(cluster, 'service').filter((element) => !BUILT_IN.test(nameOf(element)));
  const names = own.map(nameOf);
  const unlisted = DUTIES.filter(({ plugin }) => !names.map(bundledNameOf).includes(plugin));
  return [
    ...(names.includes('chorale/cman') ? [] : [serviceSection('chorale/cman', origin)]),
    ...own.map((element) => copied(element)),
    ...(loadsOpenais(cluster, host) ? impliedAisServices(names, origin) : []),
    ...(await dutySections(unlisted, cluster, host, report)),
  ];
}

/** cman_tool passes a chain of modules, from which `-A` omits the one that loads the SA Forum services. */
function loadsOpenais(cluster: ClusterElement, { variables }: Environment): boolean {
  const chain = variables?.['COROSYNC_DEFAULT_CONFIG_IFACE'];
  if (chain && !/(?:^|:)openaisserviceenable/.test(chain)) return false;
  return /^(?:0*|no|off|false)$/i.test(descendant(cluster, 'cman')?.attributes.get('disable_openais')?.value ?? '');
}

/** The plugins for the work that the file asks for, and that no other program is there to do. */
async function dutySections(
  duties: readonly Duty[],
  cluster: ClusterElement,
  host: Environment,
  report: Report,
): Promise<Section[]> {
  const root = nodeOf(cluster);
  const sections: Section[] = [];
  for (const duty of duties.filter((one) => one.isAskedBy(root))) {
    if (duty !== SERVICES && redirectsToPacemaker(root)) continue;
    const { origin } = descendant(cluster, duty.element) ?? cluster;
    const rival = redirectsToPacemaker(root) ? 'Pacemaker, because of fence_pcmk' : await rivalOn(host, duty);
    if (rival !== undefined) {
      const remedy = `if Chorale is to do this work, add <service name="${duty.plugin}"/> to <cluster>`;
      report.warn({ origin, key: duty.element }, `is left to ${rival}; ${remedy}`);
      continue;
    }
    const section = serviceSection(duty.plugin, origin);
    // Nobody has chosen this plugin, so the services may have been started in another way on the nodes that lack it.
    const settings = duty === SERVICES ? [assignment('await_members', 'yes', origin)] : [];
    sections.push({ ...section, items: [...section.items, ...settings], isImplied: true });
  }
  return sections;
}

/** The other programs start after this daemon, so only the host's files can tell that they will. */
async function rivalOn(host: Environment, { original, inCib }: Duty): Promise<string | undefined> {
  const path = host.findProgram?.(original);
  if (path !== undefined) return `the original ${path}`;
  return inCib.test((await host.pacemakerConfiguration?.()) ?? '') ? 'Pacemaker, which has such resources' : undefined;
}

/** Whether one of the sections loads this plugin. */
export function loads(sections: readonly Section[], plugin: string): boolean {
  return sections.some(({ items }) =>
    items.some((item) => item.kind === 'assignment' && item.key === 'name' && item.value === plugin),
  );
}
