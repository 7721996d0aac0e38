import { hostname } from 'node:os';
import { CkptLibrary, CreationFlags, OpenFlags } from 'chorale/ckpt';
import { B_01_01 } from 'chorale/sdk/library';
import { History } from '../history.js';

export const HOST = Number(hostname().slice(1));
export const history = new History(process.argv[2]!);
export const HOUR_NS = 3_600_000_000_000n;

export const openCkpt = () => new CkptLibrary().initialize({}, B_01_01);

export function openCheckpoint(ckpt: Awaited<ReturnType<typeof openCkpt>>, name: string) {
  const attributes = {
    creationFlags: CreationFlags.WR_ALL_REPLICAS,
    checkpointSize: 1 << 28,
    retentionDuration: HOUR_NS,
    maxSections: 100_000,
    maxSectionSize: 1 << 20,
    maxSectionIdSize: 64,
  };
  return ckpt.checkpointOpen(name, attributes, OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE, HOUR_NS);
}
