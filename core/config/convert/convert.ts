import { buildConfig } from '../build.js';
import { collect } from '../collect.js';
import type { Environment } from '../environment.js';
import { Report } from '../errors.js';
import { sourceOf } from '../sources/choose.js';
import { sectionsOf } from '../sources/sections.js';
import { clusterOf } from './cluster-conf.js';
import { corosyncConfText } from './corosync-conf.js';
import { warnOfOmittedElements } from './omitted-elements.js';
import { clusterConfText } from './xml-text.js';

/** A configuration in the other format, and a warning for each setting that has no equivalent there. */
export interface ConvertedConfig {
  readonly text: string;
  readonly remarks: readonly string[];
}

/**
 * Converts a cluster.conf to a corosync.conf, or the reverse.
 * @throws ConfigError if the file has errors or cannot be converted
 */
export async function convertConfig(name: string, environment: Environment): Promise<ConvertedConfig> {
  const source = sourceOf(name, environment);
  const report = new Report();
  const content = await source.read(report);
  const root = await sectionsOf(content, environment, report);
  const config = await buildConfig(collect(root, report), source.name, environment, report);
  if ('cluster' in content) warnOfOmittedElements(content.cluster, report);
  const text = 'cluster' in content ? corosyncConfText(root, report) : clusterConfText(clusterOf(root, config, report));
  return { text, remarks: report.warnings };
}
