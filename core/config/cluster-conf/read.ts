import type { Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import type { ClusterElement } from './element.js';
import { LOG_DIRECTORY } from './logging.js';
import { override } from './overrides.js';
import { clusterSections } from './sections.js';

/** cman_tool requests the openais services with this entry in its module chain. */
const OPENAIS_CHAIN = /(?:^|:)openaisserviceenable/;
const OPENAIS = ['clm', 'evt', 'ckpt', 'msg', 'lck', 'tmr'].map((name) => `openais_${name}`);

/** Translates a cluster.conf into sections, with this host's overrides applied. */
export async function clusterSectionsOn(
  environment: Environment,
  cluster: ClusterElement,
  report: Report,
): Promise<Section> {
  await override(cluster, environment, report);
  const chain = environment.variables?.['COROSYNC_DEFAULT_CONFIG_IFACE'] ?? '';
  const services = OPENAIS_CHAIN.test(chain) ? OPENAIS : [];
  return clusterSections(cluster, { hasLogDirectory: environment.hasDirectory(LOG_DIRECTORY), services }, report);
}
