import type { Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { isOpenaisFile } from '../openais/detect.js';
import type { SourceContent } from './source.js';

/** Converts a source's content to sections, the common form for all later steps. */
export async function sectionsOf(content: SourceContent, environment: Environment, report: Report): Promise<Section> {
  if ('root' in content) {
    if (!isOpenaisFile(content.root)) return content.root;
    const { openaisSectionsOn } = await import('../openais/read.js');
    return openaisSectionsOn(environment, content.root, report);
  }
  const { clusterSectionsOn } = await import('../cluster-conf/read.js');
  return clusterSectionsOn(environment, content.cluster, report);
}
