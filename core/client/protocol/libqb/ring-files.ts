import { closeSync, constants, openSync, unlinkSync, writeSync } from 'node:fs';
import { attempt } from '../../../base/errors.js';
import type { NativeAddon } from '../../../platform/native.js';
import type { NativeSharedMemory, SemaphorePlace } from '../../../platform/native-ipc.js';
import {
  DATA_PATH_AT,
  HEADER_BYTES,
  HEADER_FILE_BYTES,
  HEADER_PATH_AT,
  HeaderWord,
  SEMAPHORE_AT,
  ringBytes,
} from './layout.js';
import type { RingMemory } from './ring.js';

/** The initial allocation of a ring that the server writes, and the size of each later write that extends it. */
const FIRST_BYTES = 64 * 1024;
const ZEROS = new Uint8Array(FIRST_BYTES);

/** The size, owner and direction of a new ring. */
export interface RingCreation {
  readonly maxMessage: number;
  readonly uid: number;
  readonly gid: number;
  /**
   * The client writes the ring, so it is fully allocated at once: a process that touches unallocatable shared memory is killed. A ring
   * that the server writes is allocated on demand, because most clients receive little.
   */
  readonly forClientsMessages: boolean;
}

/** One ring's two files, mapped: `<base>-header` and `<base>-data`. */
export class RingFiles implements RingMemory {
  readonly header: ArrayBuffer;
  readonly data: ArrayBuffer;
  private readonly words: Int32Array;

  private constructor(
    private readonly native: NativeAddon,
    private readonly headerMemory: NativeSharedMemory,
    private readonly dataMemory: NativeSharedMemory,
    private readonly paths: readonly string[],
    public backed = dataMemory.buffer.byteLength,
  ) {
    this.words = new Int32Array(headerMemory.buffer);
    this.header = headerMemory.buffer;
    this.data = dataMemory.buffer;
  }

  /** The server's side: creates both files, owned by the client. On failure it removes them and throws the system's Error. */
  static create(native: NativeAddon, base: string, creation: RingCreation): RingFiles {
    const { maxMessage, uid, gid, forClientsMessages } = creation;
    const bytes = ringBytes(maxMessage, native.pageBytes);
    const backed = forClientsMessages ? bytes : Math.min(bytes, FIRST_BYTES);
    const paths = [`${base}-header`, `${base}-data`] as const;
    const owner = { create: true, uid, gid };
    const header = new native.SharedMemory(paths[0], HEADER_FILE_BYTES, owner);
    try {
      const data = new native.SharedMemory(paths[1], bytes, { ...owner, backed });
      const files = new RingFiles(native, header, data, paths, backed);
      files.initialize(...paths);
      return files;
    } catch (error) {
      header.close();
      removeFiles(paths);
      throw error;
    }
  }

  /**
   * The client's side: maps the server's files. The ring's size is derived from `maxMessage` and the data's path from the base name;
   * the header is not trusted for either. Throws the system's Error.
   */
  static open(native: NativeAddon, base: string, maxMessage: number, withFlowControl: boolean): RingFiles {
    const bytes = ringBytes(maxMessage, native.pageBytes);
    const header = new native.SharedMemory(`${base}-header`, withFlowControl ? HEADER_FILE_BYTES : HEADER_BYTES);
    try {
      const data = new native.SharedMemory(`${base}-data`, bytes);
      const files = new RingFiles(native, header, data, []);
      Atomics.add(files.words, HeaderWord.REFERENCES, 1);
      return files;
    } catch (error) {
      header.close();
      throw error;
    }
  }

  /** Frees the memory that is not needed yet: libqb allocates the whole ring when the client opens it. */
  trim(): void {
    if (this.backed < this.data.byteLength) this.dataMemory.discard(this.backed);
  }

  /** Allocates memory by writing zeros, so that a shortage is an error and not a SIGBUS. */
  back(end: number): number {
    const upTo = Math.min(Math.max(end, 2 * this.backed), this.data.byteLength);
    let file: number | undefined;
    try {
      file = openSync(this.paths[1]!, constants.O_WRONLY | constants.O_NOFOLLOW);
      while (this.backed < upTo)
        this.backed += writeSync(file, ZEROS, 0, Math.min(upTo - this.backed, ZEROS.length), this.backed);
    } catch (error) {
      // Without memory the client waits. A removed file is still mapped: it is allocated on access, or becomes `faulted`.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') this.backed = this.data.byteLength;
    }
    if (file !== undefined) closeSync(file);
    return this.backed;
  }

  get semaphore(): SemaphorePlace {
    return { memory: this.headerMemory, offset: SEMAPHORE_AT };
  }

  /** The peer has truncated a file. */
  get faulted(): boolean {
    const { sharedMemoryFaults } = this.native;
    return sharedMemoryFaults[this.headerMemory.place] !== 0 || sharedMemoryFaults[this.dataMemory.place] !== 0;
  }

  /** Whether the client may send, as a FlowControl value; only in the request ring. */
  get flowControl(): number {
    return Atomics.load(this.words, HeaderWord.FLOW_CONTROL);
  }

  set flowControl(value: number) {
    Atomics.store(this.words, HeaderWord.FLOW_CONTROL, value);
  }

  /** Removes the files, if this side created them, and unmaps them. */
  close(): void {
    removeFiles(this.paths);
    Atomics.sub(this.words, HeaderWord.REFERENCES, 1);
    this.headerMemory.close();
    this.dataMemory.close();
  }

  private initialize(headerPath: string, dataPath: string): void {
    // The system has accepted these paths, so they are shorter than PATH_BYTES.
    Buffer.from(this.header).write(headerPath, HEADER_PATH_AT);
    Buffer.from(this.header).write(dataPath, DATA_PATH_AT);
    this.headerMemory.initSemaphore(SEMAPHORE_AT);
    this.words[HeaderWord.SIZE] = this.data.byteLength / 4;
    Atomics.store(this.words, HeaderWord.REFERENCES, 1);
  }
}

/** The three rings of a connection. */
export class ConnectionRings {
  readonly requests: RingFiles;
  readonly responses: RingFiles;
  readonly events: RingFiles;

  /** If one ring fails, this closes the others and throws. */
  constructor(map: (kind: 'request' | 'response' | 'event') => RingFiles) {
    try {
      this.requests = map('request');
      this.responses = map('response');
      this.events = map('event');
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** The reason why the peer's memory is unusable, if it is. `isBroken` is that of this side's writers. */
  fault(isBroken: boolean): string | undefined {
    if (isBroken) return 'its read pointer is outside the ring';
    const cut = this.requests.faulted || this.responses.faulted || this.events.faulted;
    return cut ? 'it truncated a shared memory file' : undefined;
  }

  close(): void {
    for (const files of [this.responses, this.events, this.requests]) files?.close();
  }
}

function removeFiles(paths: readonly string[]): void {
  // The client may have removed them. Leftovers are removed with the directory.
  for (const path of paths) attempt(() => unlinkSync(path));
}
