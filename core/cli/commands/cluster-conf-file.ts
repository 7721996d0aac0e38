import type { ClusterElement } from '../../base/cluster-document.js';

/**
 * Reads a cluster.conf as the daemon does, without validating its settings. `lines` has the line of each element in `<rm>`.
 * Rejects with the line and the cause if the file cannot be read or is not XML.
 */
export async function readClusterConf(file: string): Promise<{ root: ClusterElement; lines: number[] }> {
  const [{ FileSource }, { contentOf }, { Report }, { thisHost }, { nodeOf, resourceLines }] = await Promise.all([
    import('../../daemon/config/sources/file.js'),
    import('../../daemon/config/sources/content.js'),
    import('../../daemon/config/errors.js'),
    import('../../daemon/config/host.js'),
    import('../../daemon/config/cluster-conf/document.js'),
  ]);
  const content = await contentOf(new FileSource(file, { ...thisHost(undefined), anyHost: true }), new Report());
  if (!('cluster' in content) || content.cluster.name !== 'cluster')
    throw new Error(`${file} is not a cluster.conf: it has no <cluster> element`);
  return { root: nodeOf(content.cluster), lines: resourceLines(content.cluster) };
}
