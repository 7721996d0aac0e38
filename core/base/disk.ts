/** The persistent storage behind a Store, with the same keys. */
export interface Disk {
  /** Synchronous, for use at start. Throws if the entry exists and cannot be read. */
  read(key: string): Uint8Array | undefined;
  /**
   * Replaces the value of `key` atomically: a crash leaves the old or the new bytes. `done` is called, possibly before this returns,
   * when the bytes would survive a power loss, or with the error.
   */
  write(key: string, bytes: Uint8Array, done: (error?: Error) => void): void;
}
