import { basename } from 'node:path';
import { u32At } from '../../base/bytes.js';
import type { DiskResult, ServiceDisk } from '../../base/service-disk.js';
import { SnapshotContent, migratedHeader } from '../../migrations/snapshots/header.js';
import { DirectoryDisk } from '../../platform/directory-disk.js';
import { Metadata, SnapshotHeader, type Voters } from '../../replication/durable/messages.proto.js';
import { promisedEpochOf, restoredMetadata } from '../../replication/durable/metadata.js';
import { isUse } from '../../replication/durable/usage.js';
import { EntryField, EntryKind, startOf } from '../../replication/durable/wire.js';
import { Kind, ORIGIN, encodeRecord } from '../../replication/storage/format.js';
import { Recovery } from '../../replication/storage/recovery.js';
import { SegmentWriter, bodyOf } from '../../replication/storage/segment-writer.js';
import type { Steps } from '../../replication/storage/steps.js';

/** A service's log, as found without its engine. */
export interface StoredLog {
  readonly directory: string;
  /** It has had a change, or that is unknown. */
  readonly isUsed: boolean;
  /** It belongs to no voters yet. */
  readonly isRestored: boolean;
  /** The last voters that are known to be committed, and all later ones. */
  readonly voters: readonly Voters[];
  readonly problem?: string;
}

export async function perform<T>(disk: ServiceDisk, steps: Steps<T>): Promise<T> {
  let step = steps.next({});
  while (step.done !== true) {
    const request = step.value;
    step = steps.next(await new Promise((resolve) => disk.submit(request, resolve)));
  }
  return step.value;
}

export async function inspectLog(directory: string): Promise<StoredLog> {
  const log = new Recovery(promisedEpochOf);
  const service = basename(directory).replace(/\.node\d+\.durable$/, '');
  const content = new SnapshotContent(service);
  let header: SnapshotHeader | undefined;
  await perform(
    new DirectoryDisk(directory),
    log.run((record) => (header === undefined ? (header = SnapshotHeader.decode(record)) : content.add(record))),
  );
  const { problem, entries } = log;
  if (problem !== undefined) return { directory, isUsed: true, isRestored: false, voters: [], problem };
  const isRestored = Metadata.decode(log.metadata).restored;
  let isUsed = isRestored || (header !== undefined && migratedHeader(header, content).used);
  let voters = header?.start?.voters === undefined ? [] : [header.start.voters];
  for (let index = log.snapshot.index + 1; index <= entries.lastIndex; index++) {
    const entry = entries.bytesAt(index);
    if (u32At(entry, EntryField.KIND) !== EntryKind.START) isUsed ||= isUse(service, entry);
    else {
      const start = startOf(entry);
      voters = [...(start.first || index <= log.committed ? [] : voters), start.voters];
    }
  }
  return { directory, isUsed, isRestored, voters };
}

/** Frees a log from its voters, as if it came from a backup: the next election continues it with those of the configuration. */
export async function releaseFromVoters(directory: string): Promise<void> {
  const files = new DirectoryDisk(directory);
  const log = new Recovery(promisedEpochOf);
  let last: DiskResult = {};
  const disk: ServiceDisk = { submit: (request, done) => files.submit(request, (result) => done((last = result))) };
  try {
    await perform(disk, log.run());
    if (log.problem !== undefined) throw new Error(log.problem);
    const writer = new SegmentWriter(log.segments, log.end);
    const body = bodyOf([
      encodeRecord(Kind.METADATA, ORIGIN, restoredMetadata(promisedEpochOf(log.metadata), log.metadata)),
    ]);
    const isWritten =
      (await perform(disk, writer.resume(log.tails))) && (await perform(disk, writer.append(body, log.committed)));
    if (!isWritten) throw new Error(last.error);
  } finally {
    files.release();
  }
}
