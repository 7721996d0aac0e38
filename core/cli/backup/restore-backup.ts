import { chown, readFile, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { failed } from '../../client/command/context.js';
import { printable } from '../../base/printable.js';
import { diskDirectoryOf, type ServiceDisk } from '../../base/service-disk.js';
import { DURABLE_PLUGINS } from '../../base/service-table.js';
import { DirectoryDisk } from '../../platform/directory-disk.js';
import { syncDirectory } from '../../platform/durable-file.js';
import type { DurableState } from '../../client/protocol/control.js';
import { DEPLOYMENTS } from '../../client/protocol/deployment.js';
import { restoredMetadata } from '../../replication/durable/metadata.js';
import { NO_SNAPSHOT } from '../../replication/storage/format.js';
import { Recovery } from '../../replication/storage/recovery.js';
import { SegmentWriter, bodiesOfEntries } from '../../replication/storage/segment-writer.js';
import { writeSnapshot } from '../../replication/storage/snapshot-file.js';
import { REPLACED, replacedSuffix } from '../../daemon/state/owner.js';
import { perform } from '../../daemon/state/stored-log.js';
import { BackupReader, Section, type BackupSource, type BackupTrailer, type ServiceHeader } from './backup-file.js';
import { backupSource } from './backup-source.js';
import { explainedAs, namesIn, progressOf } from './files.js';

const SERVICE_NAME = /^[a-z][a-z0-9_-]{0,31}$/;
const DEPLOYED_NAMES = `${DEPLOYMENTS}.names`;
const STAGED = '.restoring';
const UNFENCED =
  "Warning: the backup's applications start with the daemon, and the new cluster has no fencing. The old hosts must be off. " +
  'Set up fencing again after the joins.';

export interface BackupContents extends BackupTrailer {
  readonly services: DurableState['services'];
}

export interface RestoreOptions {
  readonly file: string | BackupSource;
  readonly stateDir: string;
  readonly nodeId: number;
  /** Existing state is moved aside. Otherwise it is an error. */
  readonly replace: boolean;
  readonly progress: (bytes: number) => void;
}

/** Reads all of a backup. Rejects with a CommandError if it is damaged. */
export function checkBackup(file: string | BackupSource): Promise<BackupContents> {
  return readBackup(file, async (reader) => {
    for (const section of [Section.SNAPSHOT, Section.ENTRIES]) {
      const records = reader.records(section);
      while (records.next().done !== true);
    }
  });
}

/** Verifies a backup for `chorale init`, and resolves to the bundled plugins that it needs and the function that restores it. */
export async function openBackup(name: string, say: (line: string) => void) {
  const file = await backupSource(name, progressOf(say));
  const { services, missing = [] } = await checkBackup(file);
  for (const { service, reason } of missing) say(printable(`Warning: the backup lacks service ${service}: ${reason}`));
  if (services.some(({ service }) => DURABLE_PLUGINS.has(service))) say(UNFENCED);
  const restore = async (stateDir: string, nodeId: number): Promise<string[]> => {
    const restored = await restoreBackup({ file, stateDir, nodeId, replace: false, progress: progressOf(say) });
    const names = restored.services.map(({ service }) => service);
    say(`Restored the backup of ${printable(restored.takenAt)}: ${names.join(', ')}.`);
    const except = names.includes(DEPLOYMENTS)
      ? ' Deployed services need none. Effects wait until their "service_settings" are pushed too.'
      : '';
    if (names.some((name) => name !== 'coordination' && name !== DEPLOYMENTS && !DURABLE_PLUGINS.has(name)))
      say(`Before other hosts join, add the "service" sections of its plugins with "chorale config push".${except}`);
    return names.map((name) => join(stateDir, diskDirectoryOf(name, nodeId)));
  };
  return { plugins: services.flatMap(({ service }) => DURABLE_PLUGINS.get(service) ?? []), restore };
}

/** Writes the services' directories beside their places, and renames them once the whole backup has been read. The caller holds the lock. */
export async function restoreBackup(options: RestoreOptions): Promise<BackupContents & { readonly kept: string[] }> {
  const { file, stateDir, nodeId, replace } = options;
  const directoryOf = (service: string): string => join(stateDir, diskDirectoryOf(service, nodeId));
  const names = await namesIn(stateDir);
  const staged: string[] = [];
  try {
    const contents = await readBackup(file, async (reader, header) => {
      const directory = directoryOf(header.service);
      if (!replace && names.includes(basename(directory))) {
        throw failed(`${directory} exists already: with --replace, it is renamed and the backup takes its place`);
      }
      staged.push(directory + STAGED);
      await stage(reader, header, directory + STAGED, options);
    });
    const later = replace && names.includes(DEPLOYED_NAMES) ? await deployedSince(contents, stateDir) : [];
    const kept: string[] = [];
    const suffix = replacedSuffix();
    const moveAside = async (path: string): Promise<void> => {
      await rename(path, path + suffix);
      kept.push(path + suffix);
    };
    for (const { service } of contents.services) {
      const directory = directoryOf(service);
      if (names.includes(basename(directory))) await moveAside(directory);
      await rename(directory + STAGED, directory);
    }
    for (const service of later)
      if (names.includes(diskDirectoryOf(service, nodeId))) await moveAside(directoryOf(service));
    // The copy of the `cluster.` keys that 0.7.0 has left would be imported into the restored map.
    for (const name of names) {
      const isCopy = [`clustermap.node${nodeId}.keys-`, 'clustermap.keys-'].some((prefix) => name.startsWith(prefix));
      if (isCopy && !name.includes(REPLACED)) await moveAside(join(stateDir, name));
    }
    await syncDirectory(stateDir);
    return { ...contents, kept };
  } catch (error) {
    for (const directory of staged) await rm(directory, { recursive: true, force: true }).catch(() => undefined);
    throw explainedAs(`the backup cannot be restored to ${stateDir}`, error);
  }
}

/** The restored deployments do not know these services. Their states would hold up backups and removals, and return with their names. */
async function deployedSince({ services, missing = [] }: BackupContents, stateDir: string): Promise<string[]> {
  if (!services.some(({ service }) => service === DEPLOYMENTS)) return [];
  const deployed = (await readFile(join(stateDir, DEPLOYED_NAMES), 'utf8')).split('\n');
  return deployed.filter((name) => ![...services, ...missing].some(({ service }) => service === name));
}

async function readBackup(
  file: string | BackupSource,
  readService: (reader: BackupReader, header: ServiceHeader) => Promise<void>,
): Promise<BackupContents> {
  let reader: BackupReader;
  try {
    reader = new BackupReader(typeof file === 'string' ? await backupSource(file) : file);
  } catch (error) {
    throw explainedAs('the backup cannot be read', error);
  }
  try {
    const services: { service: string; index: number }[] = [];
    while (reader.section === Section.SERVICE) {
      const header = reader.json<ServiceHeader | null>(Section.SERVICE);
      if (!isValid(header) || services.some(({ service }) => service === header.service)) throw reader.damaged();
      await readService(reader, header);
      services.push({ service: header.service, index: header.index });
    }
    const trailer = reader.json<BackupTrailer | null>(Section.END);
    if (trailer === null || reader.offset !== reader.size) throw reader.damaged();
    const { missing } = trailer;
    return {
      takenAt: String(trailer.takenAt),
      version: String(trailer.version),
      services,
      ...(Array.isArray(missing) && { missing }),
    };
  } finally {
    reader.close();
  }
}

function isValid(header: Partial<ServiceHeader> | null): header is ServiceHeader {
  const { service, snapshot, index } = header ?? {};
  return (
    typeof service === 'string' &&
    SERVICE_NAME.test(service) &&
    [snapshot?.epoch, snapshot?.index, index].every(Number.isSafeInteger)
  );
}

async function stage(
  reader: BackupReader,
  header: ServiceHeader,
  directory: string,
  options: RestoreOptions,
): Promise<void> {
  await rm(directory, { recursive: true, force: true });
  const files = new DirectoryDisk(directory);
  let problem: string | undefined;
  const disk: ServiceDisk = {
    submit: (request, done) =>
      files.submit(request, (result) => {
        problem ??= result.error;
        options.progress(reader.offset);
        done(result);
      }),
  };
  try {
    let snapshot = NO_SNAPSHOT;
    if (header.hasSnapshot) {
      const written = await perform(
        disk,
        writeSnapshot(1, reader.records(Section.SNAPSHOT), () => false),
      );
      if ('size' in written) snapshot = { ...header.snapshot, file: 1, size: written.size };
    }
    const metadata = restoredMetadata(0, Buffer.from(header.metadata ?? '', 'base64'));
    const checkpoint = { last: snapshot, snapshot, metadata };
    const bodies = bodiesOfEntries(reader.records(Section.ENTRIES));
    if (problem === undefined)
      await perform(disk, new SegmentWriter().begin({ generation: 1, file: 1 }, checkpoint, bodies, header.index));
    if (problem !== undefined) throw failed(`the backup cannot be restored to ${options.stateDir}: ${problem}`);
    const log = new Recovery();
    await perform(disk, log.run());
    if (log.problem !== undefined || log.entries.lastIndex !== header.index) throw reader.damaged();
  } finally {
    files.release();
  }
  if (process.getuid?.() !== 0) return;
  // The daemon may run as another user.
  const { uid, gid } = await stat(options.stateDir);
  for (const name of [...(await readdir(directory)), '.']) await chown(join(directory, name), uid, gid);
}
