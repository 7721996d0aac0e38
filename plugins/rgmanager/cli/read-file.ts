import { readClusterConf } from 'chorale/sdk/cli';
import type { RmConfiguration } from '../configuration/types.js';
import { loadHere } from './local-host.js';

/** A cluster.conf as JSON, and its `<rm>` section. Rejects with the line and the cause if the file is not XML. */
export async function readConfigurationFile(
  path: string,
  nodeId?: number,
): Promise<{ document: string; configuration: RmConfiguration }> {
  const source = await readClusterConf(path);
  return {
    document: JSON.stringify(source.root),
    configuration: await loadHere({ ...source, ...(nodeId !== undefined && { nodeId }) }),
  };
}
