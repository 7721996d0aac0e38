import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { attempt, messageOf } from '../base/errors.js';
import type { RecordDisk, RecordRequest, RecordResult, StoredRecord } from '../base/record-disk.js';
import { checkMounted, deviceOf } from './file-disk.js';
import { NEW_FILE, makeDirectory, open, readText, readdir, remove, rename, using } from './file-system.js';
import { SpareFiles } from './spare-files.js';

const BOOT_ID = '/proc/sys/kernel/random/boot_id';
const SUFFIX = '.json';
const MAX_NAME_LENGTH = 200;
/** Marks a file that is named by a hash. No encoded name has this character. */
const HASHED = '=';

/**
 * One file for each record, in a directory that is named after the boot id. Nothing is synced: the page cache outlives the daemon, and
 * a file that a power loss has damaged belongs to an earlier boot.
 */
export class RecordDirectory implements RecordDisk {
  private readonly device: number | undefined;
  /** The last request for each file. */
  private readonly pending = new Map<string, Promise<unknown>>();
  private bootId: string | undefined;
  private spares: SpareFiles | undefined;

  constructor(
    private readonly root: string,
    private readonly bootIdFile = BOOT_ID,
  ) {
    this.device = attempt(() => deviceOf(dirname(root)));
  }

  submit(request: RecordRequest, done: (result: RecordResult) => void): void {
    const { pending } = this;
    const file = request.op === 'write' ? fileOf(request.name) : request.op;
    const result = Promise.all(request.op === 'load' ? [...pending.values()] : [pending.get(file)])
      .then(() => this.run(request, file))
      .catch((error: unknown) => ({ error: messageOf(error) }));
    pending.set(file, result);
    void result.then((value) => {
      if (pending.get(file) === result) pending.delete(file);
      done(value);
    });
  }

  private async run(request: RecordRequest, file: string): Promise<RecordResult> {
    this.bootId ||= (await readText(this.bootIdFile)).trim();
    if (this.bootId === '') throw new Error(`${this.bootIdFile} is empty`);
    await checkMounted(dirname(this.root), this.device);
    const directory = join(this.root, this.bootId);
    const spares = (this.spares ??= new SpareFiles(directory));
    if (request.op === 'load') return this.load(directory, spares);
    const path = join(directory, file);
    const json =
      request.op === 'check'
        ? '{}'
        : request.json && `{"name":${JSON.stringify(request.name)},"value":${request.json}}\n`;
    if (json !== undefined) await replace(path, json, spares);
    if (json === undefined || request.op === 'check') await spares.recycle(path);
    return {};
  }

  private async load(directory: string, spares: SpareFiles): Promise<RecordResult> {
    const records: StoredRecord[] = [];
    const expired: string[] = [];
    for (const file of await recordsIn(directory)) records.push(await read(directory, file));
    for (const boot of await namesIn(this.root)) {
      if (boot === this.bootId) continue;
      const old = join(this.root, boot);
      const files = await recordsIn(old).catch(() => []);
      // Records that stay would be reported again, after the resource may have run in this boot.
      await remove(old, { recursive: true }).then(
        () => expired.push(...files.flatMap((file) => nameOf(file) ?? [])),
        () => undefined,
      );
    }
    // The first write reports a directory that cannot be made.
    await makeDirectory(directory, { recursive: true }).catch(() => undefined);
    await spares.fill();
    return { records, expired };
  }
}

function fileOf(name: string): string {
  const encoded = encodeURIComponent(Buffer.from(name).toString()).replaceAll('%3A', ':');
  const isShort = encoded.length <= MAX_NAME_LENGTH;
  return (isShort ? encoded : HASHED + createHash('sha256').update(name).digest('hex')) + SUFFIX;
}

function nameOf(file: string): string | undefined {
  return file.startsWith(HASHED) ? undefined : attempt(() => decodeURIComponent(file.slice(0, -SUFFIX.length)));
}

async function read(directory: string, file: string): Promise<StoredRecord> {
  const path = join(directory, file);
  try {
    const text = await readText(path);
    // The parser's message could quote a password.
    const { name, value } = attempt(() => JSON.parse(text) as Partial<StoredRecord> | null) ?? {};
    if (typeof name !== 'string' || fileOf(name) !== file || value === undefined) throw new Error('it is damaged');
    return { name, value };
  } catch (cause) {
    const [name, error] = [nameOf(file), `${path} cannot be read (${messageOf(cause)})`];
    if (name === undefined) throw new Error(error, { cause });
    return { name, error };
  }
}

async function replace(path: string, text: string, spares: SpareFiles): Promise<void> {
  const fresh = `${path}.new`;
  const write = async (): Promise<void> =>
    using(await open(fresh, NEW_FILE), (file) => file.write([Buffer.from(text)], 0));
  try {
    await write().catch(async () => {
      await makeDirectory(dirname(path), { recursive: true });
      await remove(fresh);
      await write();
    });
  } catch (error) {
    await remove(fresh);
    if (/ENOSPC|EDQUOT/.test(messageOf(error)) && (await spares.write(path, text))) return;
    throw error;
  }
  await rename(fresh, path);
  await spares.fill();
}

async function recordsIn(directory: string): Promise<string[]> {
  return (await namesIn(directory)).filter((name) => name.endsWith(SUFFIX)).sort();
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
}
