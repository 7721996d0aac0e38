import type { Disk } from '../../base/disk.js';
import { Random } from './random.js';
import { SimRecords } from './sim-records.js';
import { SimVolume } from './sim-volume.js';

/** The faults of a disk: writes fail, never complete, or complete late. */
export const DISK_TROUBLES = ['full', 'hangs', 'slow'] as const;
export type DiskTrouble = (typeof DISK_TROUBLES)[number];

/** A node's state directory: survives its crashes, unless the simulation takes it away. */
export class SimDisk implements Disk {
  /** The services' own directories. */
  readonly volume: SimVolume;
  records = new SimRecords();
  private readonly entries = new Map<string, Uint8Array>();
  private readonly held = new Set<() => void>();
  private wrong: DiskTrouble | undefined;

  /** @param later runs an action after the write latency of a slow disk */
  constructor(
    private readonly later: (action: () => void) => void = () => undefined,
    random = new Random(1),
  ) {
    this.volume = new SimVolume(random, () => this.wrong);
  }

  get trouble(): DiskTrouble | undefined {
    return this.wrong;
  }

  /** A disk that recovers completes its pending writes. */
  set trouble(trouble: DiskTrouble | undefined) {
    this.wrong = trouble;
    if (trouble !== 'hangs') this.volume.resume();
    if (trouble === undefined) for (const write of this.held) if (this.held.delete(write)) write();
  }

  read(key: string): Uint8Array | undefined {
    if (this.entries.has(key) && this.volume.fails('read'))
      throw new Error('EIO: the simulated disk has failed to read');
    return this.entries.get(key)?.slice();
  }

  write(key: string, bytes: Uint8Array, done: (error?: Error) => void): void {
    const write = (): void => {
      this.put(key, bytes);
      done();
    };
    if (this.wrong === 'full') {
      // An empty file takes no block.
      if (bytes.length === 0) write();
      else done(new Error('the simulated disk is full'));
    } else if (this.volume.fails('write')) {
      done(new Error('EIO: the simulated disk has failed to write'));
    } else if (this.wrong === undefined) {
      write();
    } else {
      this.held.add(write);
      if (this.wrong === 'slow') this.later(() => this.held.delete(write) && write());
    }
  }

  put(key: string, bytes: Uint8Array): void {
    this.entries.set(key, bytes.slice());
  }

  /** The node's process has exited, and its pending writes are lost or torn. */
  forgetHeld(): void {
    this.held.clear();
    this.volume.crash();
  }

  /** Everything is lost. */
  clear(): void {
    this.entries.clear();
    this.volume.clear();
  }
}
