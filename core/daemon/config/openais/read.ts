import type { Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { translateLogging } from './logging.js';
import { listLocalNode, listNodes } from './nodelist.js';
import { translateQuorum } from './quorum.js';
import { translateRings, type ListedNode } from './rings.js';
import { translateServices } from './services.js';
import { translateTotem } from './totem.js';
import { Translation, lineIn, placeOf } from './translation.js';

/** Translates a file of openais or Corosync 1 for this host. A setting that cannot be honoured is an error. */
export async function openaisSectionsOn(host: Environment, written: Section, report: Report): Promise<Section> {
  return { ...(await translate(new Translation(written, host, report, false), [])), written };
}

/** Translates such a file for all hosts, and replaces those settings. Without members or `nodes`, the result has no nodelist either. */
export function convertedOpenaisSections(
  host: Environment,
  written: Section,
  nodes: readonly ListedNode[],
  report: Report,
): Promise<Section> {
  return translate(new Translation(written, host, report, true), nodes);
}

async function translate(file: Translation, given: readonly ListedNode[]): Promise<Section> {
  const { root, report } = file;
  // After a syntax error, any setting may seem to be missing.
  report.throwIfFailed();
  translateTotem(file);
  translateLogging(file);
  translateServices(file);
  const nodes = translateRings(file, given);
  translateQuorum(file, nodes.length > 0);
  const managed = lineIn(file.section('system'), 'manage_config');
  if (managed?.value === 'yes' && !file.isConversion)
    report.problem('totem', placeOf('system', managed), `needs a nodelist: ${file.listingAdvice()}`);
  if (nodes.length > 0) await listNodes(file, nodes);
  else if (!file.isConversion) await listLocalNode(file);
  return { ...root, items: root.items.filter((item) => item.kind === 'assignment' || item.items.length > 0) };
}
