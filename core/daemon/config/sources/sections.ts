import type { Section } from '../directive-tree.js';
import type { Environment } from '../environment.js';
import type { Report } from '../errors.js';
import { isCorosync2File, isOpenaisFile } from '../openais/detect.js';
import type { SourceContent } from './source.js';

/** Converts a source's content to sections, the common form for all later steps. */
export async function sectionsOf(content: SourceContent, environment: Environment, report: Report): Promise<Section> {
  if ('root' in content) {
    if (isCorosync2File(content.root)) {
      const { origin } = content.root;
      report.warn(
        { origin, key: '' },
        `has settings of Corosync 2, which "chorale config convert ${origin.file}" replaces`,
      );
    }
    if (!isOpenaisFile(content.root)) return content.root;
    const { openaisSectionsOn } = await import('../openais/read.js');
    return openaisSectionsOn(environment, content.root, report);
  }
  const { clusterSectionsOn } = await import('../cluster-conf/read.js');
  return clusterSectionsOn(environment, content.cluster, report);
}
