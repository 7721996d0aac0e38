export type RecordRequest =
  /** Waits for all earlier requests, also those of the service's previous engine. */
  | { readonly op: 'load' }
  /** Finds out whether a write would succeed. */
  | { readonly op: 'check' }
  /** Atomic. Without `json` it removes the record. */
  | { readonly op: 'write'; readonly name: string; readonly json?: string | undefined };

/** It has either `value` or `error`. */
export interface StoredRecord {
  readonly name: string;
  readonly value?: unknown;
  readonly error?: string;
}

export interface RecordResult {
  readonly error?: string;
  /** Of `load`: the records of this boot. */
  readonly records?: readonly StoredRecord[];
  /** Of `load`: the names of the records of earlier boots, which it has removed. */
  readonly expired?: readonly string[];
}

/**
 * The capability `recordDisk`: an engine's records, which outlive the daemon and end with the boot of the machine. Only the daemon's
 * user can read them, and a recording has their passwords masked. Use it through `StartRecords`.
 */
export interface RecordDisk {
  /** `done` is called in a later turn, unless the engine has ended. The requests for one name complete in order. */
  submit(request: RecordRequest, done: (result: RecordResult) => void): void;
}
