import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { failed } from '../../client/command/context.js';
import { diskDirectoryOf } from '../../base/service-disk.js';
import { DirectoryDisk } from '../../platform/directory-disk.js';
import { syncDirectory } from '../../platform/durable-file.js';
import { using } from '../../platform/file-system.js';
import {
  isTerminal,
  namedFile,
  scratchFile,
  statIfPresent,
  writeStream,
  type Stream,
} from '../../platform/named-file.js';
import { packageVersion } from '../../platform/version.js';
import type { DurableState } from '../../client/protocol/control.js';
import { promisedEpochOf } from '../../replication/durable/metadata.js';
import { COMMIT_DELAY_MS } from '../../replication/storage/log-writer.js';
import { Recovery } from '../../replication/storage/recovery.js';
import { SnapshotCursor } from '../../replication/storage/snapshot-file.js';
import { perform } from '../../daemon/state/stored-log.js';
import { BackupWriter, Section } from './backup-file.js';
import { explainedAs, namesIn, scratchFailure } from './files.js';

/** A running node may compact its log during each attempt, however long the attempt takes. */
const MIN_ATTEMPTS = 3;

export interface BackupOptions extends Pick<DurableState, 'missing'> {
  readonly file: string;
  readonly stateDir: string;
  readonly nodeId: number;
  /** Of a running node: the backup must reach these indices. Without them, it takes all that a stopped node has. */
  readonly services?: DurableState['services'];
  readonly timeoutMs: number;
  readonly progress: (bytes: number) => void;
}

export interface BackupSummary extends Pick<DurableState, 'missing'> {
  readonly bytes: number;
  /** The file that was written in place of the requested one, which a partial backup must not replace. */
  readonly file?: string;
  readonly services: DurableState['services'];
}

/** Copies the logs in a state directory to one file, which appears atomically, or to a stream. The daemon does none of the work. */
export async function takeBackup(options: BackupOptions): Promise<BackupSummary> {
  const { file, stateDir, nodeId } = options;
  const suffix = diskDirectoryOf('', nodeId);
  const found = (await namesIn(stateDir)).flatMap((name) =>
    name.endsWith(suffix) ? [name.slice(0, -suffix.length)] : [],
  );
  const services = options.services ?? found.map((service) => ({ service, index: undefined }));
  if (services.length === 0)
    throw failed(`there is no durable state of node ${nodeId} in ${stateDir}: check the state directory`);
  const missing = [...(options.missing ?? [])];
  for (const service of found) {
    const reason = `it is not loaded on this node; load it, or remove ${join(stateDir, service + suffix)} if it is no longer used`;
    if (![...services, ...missing].some((known) => known.service === service)) missing.push({ service, reason });
  }
  const fill = async (handle: FileHandle): Promise<BackupSummary> => {
    const writer = new BackupWriter(handle);
    const copied = [];
    for (const { service, index } of services) {
      const result = await copy(service, index, writer, options);
      if (typeof result === 'number') copied.push({ service, index: result });
      else missing.push({ service, reason: result });
    }
    if (copied.length === 0) throw failed(missing.at(-1)!.reason);
    const lacks = missing.length > 0 && { missing };
    await writer.finish({ takenAt: new Date().toISOString(), version: packageVersion(), ...lacks });
    return { bytes: writer.size, services: copied, ...lacks };
  };
  try {
    const target = namedFile(file, 1);
    return await (target.kind === 'file' ? toFile(target.path, fill) : toStream(target, fill));
  } catch (error) {
    throw explainedAs(`${file === '-' ? 'standard output' : file} cannot be written`, error);
  }
}

type Fill = (handle: FileHandle) => Promise<BackupSummary>;

async function toFile(path: string, fill: Fill): Promise<BackupSummary> {
  if (statIfPresent(path)?.isFile() === false) throw failed(`${path} is not a regular file: name the file to write`);
  const temporary = `${path}.${process.pid}.new`;
  try {
    const summary = await using(await open(temporary, 'wx', 0o600), fill);
    // Another backup may have written the file meanwhile.
    const file = summary.missing !== undefined && (statIfPresent(path)?.size ?? 0) > 0 ? `${path}.partial` : path;
    await rename(temporary, file);
    await syncDirectory(dirname(path));
    return file === path ? summary : { ...summary, file };
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    const { code, syscall, path: missing } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' && syscall === 'open' && missing === temporary)
      throw failed(`the directory ${dirname(path)} does not exist: create it, or name another file`);
    throw error;
  }
}

/** A copy begins again if the node compacts its log, so a stream gets only the finished backup. */
async function toStream(stream: Stream, fill: Fill): Promise<BackupSummary> {
  if (isTerminal(stream)) throw failed('a backup is not written to a terminal: redirect the output, or name a file');
  return using(await scratchFile().catch(scratchFailure), async (scratch) => {
    const summary = await fill(scratch).catch(scratchFailure);
    await writeStream(stream, scratch.createReadStream({ start: 0 }));
    return summary;
  });
}

/** Returns the index of the last change in the copy, or the reason why there is no copy. */
async function copy(
  service: string,
  wanted: number | undefined,
  writer: BackupWriter,
  options: BackupOptions,
): Promise<number | string> {
  const directory = join(options.stateDir, diskDirectoryOf(service, options.nodeId));
  const disk = new DirectoryDisk(directory);
  const start = writer.size;
  const deadline = performance.now() + options.timeoutMs;
  for (let attempt = 1; ; attempt++) {
    const log = new Recovery(promisedEpochOf);
    await perform(disk, log.run());
    // The files of a running node change while they are read. That looks like damage, but what precedes it is valid.
    const index = wanted === undefined ? log.entries.lastIndex : log.committed;
    let { problem } = log;
    if (wanted !== undefined) {
      problem =
        index >= wanted && log.segments.length > 0
          ? undefined
          : (problem ?? `the disk has change ${index}, and the cluster has ${wanted}`);
    }
    writer.size = start;
    problem ??= await write(service, log, index, disk, writer, options);
    if (problem === undefined) return index;
    if (wanted === undefined || (attempt >= MIN_ATTEMPTS && performance.now() > deadline)) {
      writer.size = start;
      return `${directory} cannot be backed up: ${problem}. Take the backup on another node`;
    }
    await delay(COMMIT_DELAY_MS);
  }
}

/** Returns the problem, if the snapshot cannot be read. */
async function write(
  service: string,
  { snapshot, entries, metadata }: Recovery,
  index: number,
  disk: DirectoryDisk,
  writer: BackupWriter,
  { progress }: BackupOptions,
): Promise<string | undefined> {
  const position = { epoch: snapshot.epoch, index: snapshot.index };
  await writer.writeJson(Section.SERVICE, {
    service,
    snapshot: position,
    hasSnapshot: snapshot.file > 0,
    index,
    metadata: Buffer.from(metadata).toString('base64'),
  });
  for (const cursor = new SnapshotCursor(snapshot); !cursor.isAtEnd;) {
    const block = await perform(disk, cursor.next());
    if ('error' in block) return block.error;
    await writer.write(Section.SNAPSHOT, block.records);
    progress(writer.size);
  }
  await writer.write(Section.ENTRIES, entries.records(snapshot.index, index));
  return undefined;
}
