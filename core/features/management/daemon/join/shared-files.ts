import { readFile } from 'node:fs/promises';
import { KeyFile } from '../../../../platform/key-file.js';
import type { ClusterConfig } from '../../../../daemon/config/model.js';
import { MAX_KEY_BYTES } from '../../../../daemon/encryption/secret.js';
import { unlessMissing } from '../../../../daemon/state/lock.js';
import type { SharedFile } from '../../protocol/join-channel.js';

/** The secrets that a joining host needs besides the ring's key. A certificate names one host, so it is not among them. */
export async function sharedFiles({
  system: { http },
  access = [],
  satellites,
  rings,
}: ClusterConfig): Promise<SharedFile[]> {
  const masters = satellites
    ? [satellites.keyFile, satellites.secondKeyFile ?? new KeyFile(satellites.keyFile).next]
    : [];
  const keys = [...masters, ...(rings?.keyFiles ?? [])];
  const files: SharedFile[] = [];
  const tokens = [http?.tokenFile, http?.adminTokenFile, ...access.map(({ tokenFile }) => tokenFile)];
  for (const path of [...keys, ...tokens].filter((one) => one !== undefined)) {
    const bytes = (await readFile(path).catch(unlessMissing))?.toString('base64', 0, MAX_KEY_BYTES);
    if (bytes !== undefined) files.push({ path, bytes, isKey: keys.includes(path) });
  }
  return files;
}
