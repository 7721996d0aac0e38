import { u32At } from '../../base/bytes.js';
import { OPERATION_BYTES, operationOf } from '../engine-wire.js';
import { ENTRY_HEADER_BYTES, EntryField, EntryKind } from './wire.js';

/** Tells which entries and states of a service have code, commands or secrets. */
export interface ConfidentialContents<S> {
  isEntry(operation: number, body: Uint8Array): boolean;
  isState(state: S): boolean;
}

/**
 * Keeps those off a ring that anyone can read and forge. The node neither sends nor stores them, so a member that has missed one stays
 * behind until the ring has a key. The others go on with what their disks have.
 */
export class Confidential<S> {
  /** Missing for a service that has none. */
  contents: ConfidentialContents<S> | undefined;

  constructor(
    private readonly reason: (() => string | undefined) | undefined,
    private readonly state: () => S,
  ) {}

  /** Why this node withholds them now. */
  get exposure(): string | undefined {
    return this.contents && this.reason?.();
  }

  withholdsEntry(entry: Uint8Array): boolean {
    if (this.exposure === undefined || entry.length < ENTRY_HEADER_BYTES + OPERATION_BYTES) return false;
    if (u32At(entry, EntryField.KIND) !== EntryKind.OPERATION) return false;
    const body = entry.subarray(ENTRY_HEADER_BYTES);
    return this.contents!.isEntry(operationOf(body), body.subarray(OPERATION_BYTES));
  }

  withholdsState(staged?: { readonly state: S }): boolean {
    return this.exposure !== undefined && this.contents!.isState(staged === undefined ? this.state() : staged.state);
  }

  /** Isolates the service before its log gets such an entry, which a replay would trust. Only a node of 0.7.0 or a forger sends one. */
  checkEntry(entry: Uint8Array): void {
    if (this.withholdsEntry(entry)) throw new Error(`a member has sent code or commands, but ${this.exposure!}`);
  }
}
