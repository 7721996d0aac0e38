import { concat } from '../../base/bytes.js';
import type { Clock, Timer } from '../../base/clock.js';
import { SECTOR_BYTES, type DiskRequest, type DiskResult, type ServiceDisk } from '../../base/service-disk.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import type { Random } from './random.js';
import type { DiskTrouble } from './sim-disk.js';

/** The longest latency of a slow disk. */
const SLOWEST_MS = 400;

/** Follows a service's name in the directory of its capability `snapshotDisk`. */
export const SNAPSHOT_SUFFIX = '.stopped';

/** The errors of a disk that is otherwise healthy. */
export interface DiskErrors {
  /** The probability that a request fails. */
  readonly chance: number;
  /** Default: all kinds of request. */
  readonly ops?: readonly DiskRequest['op'][];
  /** `open`: the request has no effect. `sync`: a change is visible, but has not reached the disk. Default: either. */
  readonly at?: 'open' | 'sync';
}

interface Pending {
  readonly directory: string;
  readonly request: DiskRequest;
  readonly done: (result: DiskResult) => void;
  readonly later: (delayMs: number, action: () => void) => void;
  isHeld: boolean;
}

/** A file with its page cache. */
class SimFile {
  bytes = new Uint8Array(0);
  size = 0;
  /** The stored size, and the stored sectors that differ from the page cache. */
  private stored: { readonly size: number; readonly sectors: Map<number, Uint8Array> } | undefined;
  /** After a failed writeback Linux marks the pages clean: they stay readable, and no sync stores them until they are written again. */
  private readonly unwritten = new Set<number>();

  /** Changes the page cache only. */
  write(offset: number, data: Uint8Array, willSync = false): void {
    const end = offset + data.length;
    const room = Math.ceil(end / SECTOR_BYTES) * SECTOR_BYTES;
    if (room > this.bytes.length) {
      const grown = new Uint8Array(Math.max(room, 2 * this.bytes.length));
      grown.set(this.bytes);
      this.bytes = grown;
    }
    if (!willSync) {
      const { sectors } = (this.stored ??= { size: this.size, sectors: new Map() });
      for (let at = offset - (offset % SECTOR_BYTES); at < end; at += SECTOR_BYTES) {
        if (!sectors.has(at)) sectors.set(at, this.bytes.slice(at, at + SECTOR_BYTES));
      }
    }
    for (const at of this.unwritten) if (at + SECTOR_BYTES > offset && at < end) this.unwritten.delete(at);
    this.bytes.set(data, offset);
    this.size = Math.max(this.size, end);
  }

  /** Like O_DSYNC, a write syncs only its own range. */
  sync(from = 0, to = Infinity): void {
    if (this.stored === undefined) return;
    const { sectors, size } = this.stored;
    for (const at of sectors.keys()) {
      if (at + SECTOR_BYTES > from && at < to && !this.unwritten.has(at)) sectors.delete(at);
    }
    this.stored = sectors.size === 0 ? undefined : { sectors, size: Math.min(Math.max(size, to), this.size) };
  }

  failSync(): void {
    for (const at of this.stored?.sectors.keys() ?? []) this.unwritten.add(at);
  }

  truncate(length: number): void {
    if (length > this.size) this.write(length, new Uint8Array(0));
    this.bytes.fill(0, length);
    this.size = length;
    if (this.stored === undefined) return;
    for (const [at, old] of this.stored.sectors) old.fill(0, Math.max(0, length - at));
    this.stored = { ...this.stored, size: Math.min(this.stored.size, length) };
  }

  /** Any subset of the unsynced sectors has reached the disk, and the size is the old one, the new one or between them. */
  losePower(random: Random): void {
    if (this.stored === undefined) return;
    const lost = random.pick([0, 0.1, 0.5, 1]);
    for (const [at, old] of this.stored.sectors)
      if (random.chance(lost) || this.unwritten.has(at)) this.bytes.set(old, at);
    this.unwritten.clear();
    const { size } = this.stored;
    const between = random.between(size, this.size);
    this.truncate(random.pick([size, this.size, Math.max(size, between - (between % SECTOR_BYTES))]));
    this.stored = undefined;
  }
}

/** The directories of a simulated node's services, with the faults of a real disk. */
export class SimVolume {
  /** The mean latency of a request to a healthy disk. */
  latencyMs = 0.25;
  errors: DiskErrors | undefined;
  /** Whether a crash takes the page cache. Default: half of them do. */
  losesPower: boolean | undefined;
  /** The size of the file system. */
  capacityBytes = Infinity;
  /** By directory and name. */
  private readonly files = new Map<string, SimFile>();
  /** By path: what the disk has under a name whose change has not been synced into its directory. */
  private readonly unsyncedNames = new Map<string, SimFile | undefined>();
  private pending: Pending[] = [];

  constructor(
    private readonly random: Random,
    private readonly trouble: () => DiskTrouble | undefined = () => undefined,
  ) {}

  /** The capability `disk` of one engine. */
  diskOf(user: Pick<CapabilityUser, 'service' | 'run'>, clock: Clock): ServiceDisk {
    const later = delays(clock);
    return {
      submit: (request, done) => {
        const finish = (result: DiskResult): void => user.run('a disk request', () => done(result));
        const pending = { directory: `${user.service}/`, request, done: finish, later, isHeld: false };
        this.pending.push(pending);
        this.schedule(pending);
      },
    };
  }

  /** The files, as `service/name`. Changing their bytes damages them. */
  contents(): Map<string, Uint8Array> {
    return new Map([...this.files].map(([path, file]) => [path, file.bytes.subarray(0, file.size)]));
  }

  get freeBytes(): number {
    let free = this.capacityBytes;
    for (const { size } of this.files.values()) free -= size;
    return Math.max(0, free);
  }

  /** Draws whether a request fails because of `errors`. */
  fails(op: DiskRequest['op']): boolean {
    const { errors } = this;
    return errors !== undefined && errors.ops?.includes(op) !== false && this.random.chance(errors.chance);
  }

  /** Creates or replaces the file `service/name`, or removes it. */
  put(path: string, bytes: Uint8Array | undefined): void {
    if (bytes === undefined) return void this.files.delete(path);
    const file = new SimFile();
    file.write(0, bytes, true);
    this.files.set(path, file);
  }

  /** Flips one bit in the data of a random file, and returns its path; undefined without files. */
  rot(): string | undefined {
    const files = [...this.contents()].filter(([, bytes]) => bytes.length > 0);
    if (files.length === 0) return undefined;
    const [path, bytes] = this.random.pick(files);
    let used = bytes.length;
    while (used > 1 && bytes[used - 1] === 0) used--;
    bytes[this.random.below(used)]! ^= 1 << this.random.below(8);
    return path;
  }

  /**
   * The process has ended, and requests in progress have taken effect or not. Unless the power is lost too, the next process reads
   * unsynced data, which a later power loss can still take away.
   */
  crash(isPowerLoss = this.losesPower ?? this.random.chance(0.5)): void {
    for (const { directory, request } of this.pending.splice(0)) {
      if (this.random.chance(0.25)) continue;
      if (request.op === 'write') this.write(directory, request, false);
      else this.perform(directory, request);
    }
    if (!isPowerLoss) return;
    if (this.unsyncedNames.size > 0 && this.random.chance(0.5)) {
      for (const [path, file] of this.unsyncedNames) {
        if (file === undefined) this.files.delete(path);
        else this.files.set(path, file);
      }
    }
    this.unsyncedNames.clear();
    for (const file of this.files.values()) file.losePower(this.random);
  }

  /** The disk no longer hangs. */
  resume(): void {
    for (const pending of this.pending) if (pending.isHeld) this.schedule(pending);
  }

  clear(): void {
    this.files.clear();
    this.unsyncedNames.clear();
  }

  private schedule(pending: Pending): void {
    const { random, latencyMs } = this;
    const delayMs =
      this.trouble() === 'slow' ? random.logUniform(0.2, SLOWEST_MS) : latencyMs * random.uniform(0.5, 1.5);
    pending.isHeld = false;
    pending.later(delayMs, () => this.complete(pending));
  }

  private complete(pending: Pending): void {
    const { directory, request } = pending;
    const place = this.pending.indexOf(pending);
    if (place < 0) return;
    if (this.trouble() === 'hangs') return void (pending.isHeld = true);
    if (request.op === 'list' && this.pending.findIndex((other) => other.directory === directory) < place) {
      return this.schedule(pending);
    }
    this.pending.splice(place, 1);
    pending.done(this.fails(request.op) ? this.fail(directory, request) : this.perform(directory, request));
  }

  private fail(directory: string, request: DiskRequest): DiskResult {
    const at = this.errors!.at ?? this.random.pick(['open', 'sync']);
    if (at === 'open') return { error: `EACCES: the simulated disk refuses to ${request.op}` };
    if (request.op === 'write' || request.op === 'truncate') {
      if (request.op === 'write') this.write(directory, request, false);
      else this.files.get(directory + request.name)?.truncate(request.length);
      this.files.get(directory + request.name)?.failSync();
    } else if (request.op === 'rename' || request.op === 'remove') {
      for (const name of request.op === 'rename' ? [request.name, request.to] : [request.name]) {
        const path = directory + name;
        if (!this.unsyncedNames.has(path)) this.unsyncedNames.set(path, this.files.get(path));
      }
      this.execute(directory, request);
    }
    return { error: `EIO: the simulated disk has failed to ${request.op}` };
  }

  private perform(directory: string, request: DiskRequest): DiskResult {
    const result = this.execute(directory, request);
    const syncsNames = request.op === 'write' ? request.offset === 0 : request.op !== 'list' && request.op !== 'read';
    if (syncsNames && result.error === undefined) {
      for (const path of this.unsyncedNames.keys()) if (path.startsWith(directory)) this.unsyncedNames.delete(path);
    }
    return result;
  }

  private execute(directory: string, request: DiskRequest): DiskResult {
    if (request.op === 'list') {
      const paths = [...this.files.keys()].filter((path) => path.startsWith(directory)).sort();
      const files = paths.map((path) => ({ name: path.slice(directory.length), size: this.files.get(path)!.size }));
      return this.capacityBytes === Infinity ? { files } : { files, freeBytes: this.freeBytes };
    }
    if (request.op === 'write') return this.write(directory, request, true);
    const path = directory + request.name;
    const file = this.files.get(path);
    if (request.op === 'remove') {
      this.files.delete(path);
      return {};
    }
    if (file === undefined) return missing(path);
    if (request.op === 'read') {
      return { bytes: file.bytes.slice(request.offset, Math.min(file.size, request.offset + request.length)) };
    }
    if (request.op === 'truncate') {
      file.truncate(request.length);
      file.sync();
    } else {
      this.files.delete(path);
      this.files.set(directory + request.to, file);
    }
    return {};
  }

  private write(directory: string, request: Extract<DiskRequest, { op: 'write' }>, syncs: boolean): DiskResult {
    const { name, offset, parts } = request;
    if (offset === 0 && !this.files.has(directory + name)) this.files.set(directory + name, new SimFile());
    const file = this.files.get(directory + name);
    if (file === undefined) return missing(directory + name);
    const data = concat(parts);
    const maxSize = file.size + this.freeBytes;
    if (this.trouble() === 'full' || offset + data.length > maxSize) {
      const end = this.trouble() === 'full' ? offset + this.random.below(data.length + 1) : maxSize;
      file.write(offset, data.subarray(0, Math.max(0, end - (end % SECTOR_BYTES) - offset)));
      return { error: 'ENOSPC: the simulated disk is full' };
    }
    file.write(offset, data, syncs);
    if (syncs) file.sync(offset, offset + data.length);
    return {};
  }
}

function missing(path: string): DiskResult {
  return { error: `ENOENT: no such file: ${path}`, isMissing: true };
}

/** Runs actions after a delay. It reuses timers, because a virtual clock keeps each one. */
function delays(clock: Clock): Pending['later'] {
  const idle: { readonly timer: Timer; action: () => void }[] = [];
  const create = (action: () => void): (typeof idle)[number] => {
    const timer = clock.timer(() => {
      idle.push(slot);
      slot.action();
    });
    const slot = { timer, action };
    return slot;
  };
  return (delayMs, action) => {
    const slot = idle.pop() ?? create(action);
    slot.action = action;
    slot.timer.start(delayMs);
  };
}
