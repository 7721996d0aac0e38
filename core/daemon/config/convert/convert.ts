import { buildConfig } from '../build.js';
import { DUTIES } from '../cluster-conf/duties.js';
import { loads } from '../cluster-conf/services.js';
import { collect } from '../collect.js';
import type { Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import { Report } from '../errors.js';
import { isCorosync2File, isOpenaisFile } from '../openais/detect.js';
import { convertedCorosync2Sections, convertedOpenaisSections } from '../openais/read.js';
import type { ListedNode } from '../openais/rings.js';
import { sourceOf } from '../sources/choose.js';
import { contentOf } from '../sources/content.js';
import { sectionsOf } from '../sources/sections.js';
import { pairNotice } from '../validation/pair.js';
import { clusterOf } from './cluster-conf.js';
import { corosyncConfText } from './corosync-conf.js';
import { ldifText } from './ldif.js';
import { warnOfOmittedElements } from './omitted-elements.js';
import { clusterConfText } from './xml-text.js';

export type ConfigFormat = 'corosync.conf' | 'cluster.conf' | 'ldif';

export interface ConvertOptions {
  /** The default is cluster.conf for a corosync.conf of version 3, and otherwise corosync.conf. */
  readonly to?: ConfigFormat | undefined;
  /** The distinguished name below which the LDIF puts the cluster. */
  readonly base?: string | undefined;
  /** The nodelist for a file of openais or Corosync 1. */
  readonly nodes?: readonly ListedNode[];
}

/** A configuration in another format, and a warning for each setting that has no equivalent there. */
export interface ConvertedConfig {
  /** A corosync.conf or a cluster.conf. */
  readonly text: string;
  /** The same cluster.conf as LDIF, if that was asked for. */
  readonly ldif?: string;
  readonly remarks: readonly string[];
}

/** @throws ConfigError if the file has errors or cannot be converted */
export async function convertConfig(
  name: string,
  environment: Environment,
  { to, base = '', nodes = [] }: ConvertOptions = {},
): Promise<ConvertedConfig> {
  const source = sourceOf(name, environment);
  const report = new Report();
  const refuse = (text: string): void =>
    report.problem('parse', { origin: { file: source.name, line: 0 }, key: '' }, text);
  let content = await contentOf(source, report);
  let format = to ?? 'corosync.conf';
  if ('root' in content && isOpenaisFile(content.root)) {
    content = { root: await convertedOpenaisSections(environment, content.root, nodes, report) };
    if (format !== 'corosync.conf' && isOpenaisFile(content.root))
      refuse('a cluster.conf lists its nodes; name each with --node NAME=ADDRESS');
    report.throwIfFailed();
  } else {
    if (nodes.length > 0)
      refuse('--node is only for the files of openais and Corosync 1, which have no nodelist; omit it');
    if ('root' in content && isCorosync2File(content.root))
      content = { root: convertedCorosync2Sections(environment, content.root, report) };
    else if ('root' in content) format = to ?? 'cluster.conf';
  }
  const root = await sectionsOf(content, environment, report);
  const config = await buildConfig(collect(root, report), source.name, environment, report);
  const remarks = (): string[] => [...report.warnings, ...[pairNotice(config)].filter((text) => text !== undefined)];
  if (format === 'corosync.conf') {
    if ('cluster' in content) warnOfOmittedElements(content.cluster, report);
    return {
      text: corosyncConfText('root' in content ? content.root : withoutDuties(root), report),
      remarks: remarks(),
    };
  }
  const cluster = 'cluster' in content ? content.cluster : clusterOf(root, config, report);
  return {
    text: clusterConfText(cluster),
    ...(format === 'ldif' && { ldif: ldifText(cluster, base) }),
    remarks: remarks(),
  };
}

/** Fence devices and services are not converted, so the plugins that they imply would have nothing to do. */
function withoutDuties(root: Section): Section {
  const isDuty = (item: Section['items'][number]): boolean =>
    item.kind === 'section' && item.isImplied === true && DUTIES.some(({ plugin }) => loads([item], plugin));
  return { ...root, items: root.items.filter((item) => !isDuty(item)) };
}
