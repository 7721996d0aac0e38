import { joinPath, type Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { IN_OPENAIS_FILES, warningFor } from './without-effect.js';
import { translateCorosync2 } from './corosync2.js';
import { translateLogging } from './logging.js';
import { listLocalNode, listNodes } from './nodelist.js';
import { translateQuorum } from './quorum.js';
import { translateRings, type ListedNode } from './rings.js';
import { translateServices } from './services.js';
import { translateTotem } from './totem.js';
import { Translation, lineIn, placeOf, remove } from './translation.js';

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

/** Translates a file of Corosync 2 with a nodelist in the same way. */
export function convertedCorosync2Sections(host: Environment, written: Section, report: Report): Section {
  const file = new Translation(written, host, report, true);
  report.throwIfFailed();
  translateCorosync2(file);
  dropSettingsWithoutEffect(file, file.root, '');
  return file.result();
}

async function translate(file: Translation, given: readonly ListedNode[]): Promise<Section> {
  const { report } = file;
  // After a syntax error, any setting may seem to be missing.
  report.throwIfFailed();
  translateTotem(file);
  translateLogging(file);
  translateServices(file);
  dropSettingsWithoutEffect(file, file.root, '');
  const nodes = translateRings(file, given);
  translateQuorum(file, nodes.length > 0);
  const managed = lineIn(file.section('system'), 'manage_config');
  if (managed?.value === 'yes' && !file.isConversion)
    report.problem('totem', placeOf('system', managed), `needs a nodelist: ${file.listingAdvice()}`);
  if (nodes.length > 0) await listNodes(file, nodes);
  else if (!file.isConversion) await listLocalNode(file);
  return file.result();
}

function dropSettingsWithoutEffect(file: Translation, parent: Section, path: string): void {
  const dropped = new Set<string>();
  for (const item of parent.items) {
    if (item.kind === 'section') {
      dropSettingsWithoutEffect(file, item, joinPath(path, item.name));
      continue;
    }
    const name = `${parent.name || 'cluster'}.${item.key}`;
    if (!Object.hasOwn(IN_OPENAIS_FILES, name)) continue;
    dropped.add(item.key);
    const text = warningFor(IN_OPENAIS_FILES, name, item.value);
    if (text !== undefined) file.report.warn(placeOf(path, item), text);
  }
  remove(parent, ...dropped);
}
