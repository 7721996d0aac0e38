import { CreationFlags, OpenFlags } from 'chorale/ckpt';
import type { Ckpt, CkptCheckpoint } from 'chorale/ckpt';
import { SA_TIME_END } from 'chorale/sdk';

/** The name of the checkpoint, which has a section for each session, and of the queue of requests. */
export const NAME = 'sessions';

const ATTRIBUTES = {
  creationFlags: CreationFlags.WR_ALL_REPLICAS,
  checkpointSize: 200_000_000,
  retentionDuration: SA_TIME_END,
  maxSections: 200_000,
  maxSectionSize: 1000,
  maxSectionIdSize: 32,
};

export function openSessions(ckpt: Ckpt): Promise<CkptCheckpoint> {
  return ckpt.checkpointOpen(NAME, ATTRIBUTES, OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE, SA_TIME_END);
}

const decoder = new TextDecoder();
export const text = (data: Uint8Array): string => decoder.decode(data);
