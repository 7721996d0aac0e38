import { constants, readFileSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { attempt } from '../base/errors.js';
import { loadNative } from './native.js';

const { O_DIRECT, O_EXCL, O_RDONLY, O_RDWR, O_SYNC } = constants;
const PAGE_BYTES = 4096;
/** The sector size of a plain file, and the unit in which sysfs reports a device's size. */
const DEFAULT_SECTOR_BYTES = 512;

const NO_MEMORY = new Uint8Array();

export interface SectorDeviceOptions {
  readonly write?: boolean;
  /** Fails if a file system, a volume or the like uses the block device. */
  readonly alone?: boolean;
}

/**
 * A block device or plain file that other machines may share. Reads bypass the page cache, and a write is on the disk when its promise
 * resolves. One read and one write may be pending at a time. They run in the thread pool, so a hanging disk blocks a thread and not
 * the event loop.
 */
export class SectorDevice implements AsyncDisposable {
  private readMemory: Uint8Array = NO_MEMORY;
  private writeMemory: Uint8Array = NO_MEMORY;

  private constructor(
    private readonly file: FileHandle,
    readonly sectorBytes: number,
    readonly bytes: number,
    /** False on a file system without direct I/O: other machines' writes may not be seen. */
    readonly isDirect: boolean,
  ) {}

  /** Rejects with an Error that names the cause, or with the system's error. */
  static async open(path: string, { write = false, alone = false }: SectorDeviceOptions = {}): Promise<SectorDevice> {
    const flags = (write ? O_RDWR | O_SYNC : O_RDONLY) | (alone ? O_EXCL : 0);
    let isDirect = true;
    const file = await open(path, flags | O_DIRECT).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EINVAL') throw error;
      isDirect = false;
      return open(path, flags);
    });
    try {
      const stats = await file.stat();
      if (stats.isFile()) return new SectorDevice(file, DEFAULT_SECTOR_BYTES, stats.size, isDirect);
      if (!stats.isBlockDevice()) throw new Error(`${path} is neither a block device nor a plain file`);
      const { sectorBytes, bytes } = geometry(stats.rdev);
      return new SectorDevice(file, sectorBytes, bytes, isDirect);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Reads from the offset `at`. The next read reuses the result's memory. */
  async read(at: number, length: number): Promise<Uint8Array> {
    this.readMemory = roomFor(length, this.readMemory);
    const { bytesRead } = await this.file.read(this.readMemory, 0, length, at);
    if (bytesRead === length) return this.readMemory.slice(0, length);
    throw new Error(`the device ends at ${at + bytesRead}, and ${length} bytes at ${at} were asked for`);
  }

  /** `bytes`: whole sectors. */
  async write(at: number, bytes: Uint8Array): Promise<void> {
    this.writeMemory = roomFor(bytes.length, this.writeMemory);
    this.writeMemory.set(bytes);
    const { bytesWritten } = await this.file.write(this.writeMemory, 0, bytes.length, at);
    if (bytesWritten !== bytes.length)
      throw new Error(`${bytesWritten} of ${bytes.length} bytes were written at ${at}`);
  }

  /** Closes the device. */
  close(): Promise<void> {
    return this.file.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Direct I/O needs page-aligned memory, which a frame arena provides. */
function roomFor(length: number, memory: Uint8Array): Uint8Array {
  if (memory.length >= length) return memory;
  const { Arena } = loadNative();
  return new Uint8Array(new Arena(PAGE_BYTES, Math.ceil(length / PAGE_BYTES), 0).arena);
}

/** The geometry of a block device, by its device number. */
function geometry(device: number): { readonly sectorBytes: number; readonly bytes: number } {
  const major = (device >> 8) & 0xfff;
  const minor = (device & 0xff) | ((device >> 12) & 0xf_ff00);
  const folder = `/sys/dev/block/${major}:${minor}`;
  // The queue belongs to the whole disk; a partition is a subdirectory of it.
  const sectorBytes =
    numberIn(`${folder}/queue/logical_block_size`) ?? numberIn(`${folder}/../queue/logical_block_size`);
  return {
    sectorBytes: sectorBytes ?? DEFAULT_SECTOR_BYTES,
    bytes: (numberIn(`${folder}/size`) ?? 0) * DEFAULT_SECTOR_BYTES,
  };
}

function numberIn(path: string): number | undefined {
  return attempt(() => Number(readFileSync(path, 'utf8')));
}
