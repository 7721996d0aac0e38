/**
 * The few bytes that outlive a process. Keys are file names in the state directory (`ringid_1`, `ev_tracking`).
 */
export interface Store {
  /** The bytes last saved under `key`, or undefined if there are none. Throws if they cannot be read. */
  load(key: string): Uint8Array | undefined;
  /**
   * Replaces the value of `key`. A running node's store writes asynchronously and retries while the disk fails; `load` returns the new
   * bytes at once. A store without `kept` throws if the bytes cannot be persisted.
   */
  save(key: string, bytes: Uint8Array): void;
  /**
   * Whether the last value saved under `key` is persistent. `not yet` means that a write is in progress, `no` that the disk is
   * failing. If the method is missing, a value is persistent when `save` returns.
   */
  kept?(key: string): Kept;
  /** @internal The node has no disk by design, so a value that is not kept is no fault. */
  readonly isDiskless?: true;
  /** @internal The bytes of a `load` as a recording gets them, if they can have secrets. */
  withoutSecrets?(key: string, bytes: Uint8Array): Uint8Array;
}

export type Kept = 'yes' | 'not yet' | 'no';
