import { buildConfig } from '../../../../core/daemon/config/build.js';
import { clusterSectionsOn } from '../../../../core/daemon/config/cluster-conf/read.js';
import { parseClusterXml } from '../../../../core/daemon/config/cluster-conf/xml.js';
import { collect } from '../../../../core/daemon/config/collect.js';
import type { Section } from '../../../../core/daemon/config/directive-tree.js';
import { ConfigError, Report } from '../../../../core/daemon/config/errors.js';
import type { LoadedConfig } from '../../../../core/daemon/config/load.js';
import { fakeHost, type FakeHost } from './host.js';

export const CLUSTER_CONF = '/etc/cluster/cluster.conf';

/** Two nodes, and whatever else is put into the cluster. */
export function clusterConf(more = '', { attributes = '', nodes = nodeElements(2) } = {}): string {
  return `<?xml version="1.0"?>\n<cluster name="alpha" config_version="3" ${attributes}>\n${more}\n<clusternodes>\n${nodes}</clusternodes>\n</cluster>\n`;
}

export function nodeElements(count: number, inside = ''): string {
  const numbers = Array.from({ length: count }, (_, index) => index + 1);
  return numbers.map((id) => `\t<clusternode name="10.0.0.${id}" nodeid="${id}">${inside}</clusternode>\n`).join('');
}

/** What a cluster.conf says, section by section. */
export function sectionsOf(text: string, host: FakeHost = {}, report = new Report()): Promise<Section> {
  return clusterSectionsOn(fakeHost(host), parseClusterXml(text, CLUSTER_CONF, report), report);
}

/** A key of a section, as `totem.token`; undefined if it is not set. */
export function keyOf(root: Section, path: string): string | undefined {
  const names = path.split('.');
  const key = names.pop()!;
  const inner = names.reduce<Section | undefined>(
    (section, name) => section?.items.find((item): item is Section => item.kind === 'section' && item.name === name),
    root,
  );
  return inner?.items.flatMap((item) => (item.kind === 'assignment' && item.key === key ? [item.value] : []))[0];
}

/** Reads a cluster.conf on a fake host into the model. */
export async function loadCluster(text: string, host: FakeHost = {}): Promise<LoadedConfig> {
  const report = new Report();
  const collected = collect(await sectionsOf(text, host, report), report);
  return { config: await buildConfig(collected, CLUSTER_CONF, fakeHost(host), report), warnings: report.warnings };
}

/** The error that reading ends with. */
export async function clusterFailure(text: string, host: FakeHost = {}): Promise<ConfigError> {
  try {
    await loadCluster(text, host);
  } catch (error) {
    if (error instanceof ConfigError) return error;
    throw error;
  }
  throw new Error('the configuration was accepted');
}
