/** The unit that a disk writes atomically. */
export const SECTOR_BYTES = 512;

/** A request to a ServiceDisk. File names consist of lower-case letters, digits, `-` and `.`. */
export type DiskRequest =
  /** Waits for all earlier requests, also those of the service's previous engine. */
  | { readonly op: 'list' }
  /** Returns fewer bytes only at the end of the file. */
  | { readonly op: 'read'; readonly name: string; readonly offset: number; readonly length: number }
  /** Creates the file if `offset` is 0. The parts must not change until the request has completed. */
  | { readonly op: 'write'; readonly name: string; readonly offset: number; readonly parts: readonly Uint8Array[] }
  /** Also makes the remaining bytes and the file's name durable, whoever wrote them, unless their write has failed. */
  | { readonly op: 'truncate'; readonly name: string; readonly length: number }
  /** Atomic. */
  | { readonly op: 'rename'; readonly name: string; readonly to: string }
  /** A missing file is no error. */
  | { readonly op: 'remove'; readonly name: string };

export interface DiskFile {
  readonly name: string;
  readonly size: number;
}

/** Plain data, so that the flight recorder can write it. */
export interface DiskResult {
  readonly error?: string;
  /** The error is that the file does not exist, so repeating the request is useless. */
  readonly isMissing?: boolean;
  /** Of `list`. */
  readonly files?: readonly DiskFile[];
  /** Of `list`: the space that is left on the file system, if that is known. */
  readonly freeBytes?: number;
  /** Of `read`. */
  readonly bytes?: Uint8Array;
}

/**
 * A service's own directory below the state directory, for more data than a Store holds. No request blocks the event loop, and a
 * change is durable when its request has completed without an error. After an error or a crash during a write, each sector has its
 * old or its new bytes, and the old bytes past the end of a file are zeros. The bytes of a failed write may be readable although
 * they are not stored, and only writing them again stores them.
 */
export interface ServiceDisk {
  /**
   * `done` is called in a later turn, unless the engine has ended by then. Requests run concurrently, so a caller must not have two
   * changes of one file in progress.
   */
  submit(request: DiskRequest, done: (result: DiskResult) => void): void;
}

/** A disk whose requests never complete, for an engine that is only created to be checked. */
export const IDLE_DISK: ServiceDisk = { submit: () => undefined };

/** @internal The capability `storedStates`: the durable states and the snapshots on this node's disk, whether their services are loaded or not. */
export interface StoredStates {
  /** Undefined if the state directory cannot be read. */
  list(): readonly { readonly service: string; readonly path: string; readonly isSnapshot?: true }[] | undefined;
}

/** The name of a service's directory in the state directory, which several nodes may share. */
export function diskDirectoryOf(service: string, nodeId: number): string {
  return `${service}.node${nodeId}.durable`;
}

/** @internal The same for the capability `snapshotDisk`, where a service in memory has its state while it is stopped. */
export function snapshotDirectoryOf(service: string, nodeId: number): string {
  return `${service}.node${nodeId}.stopped`;
}
