/* eslint-disable no-restricted-globals -- the conversions of Buffer are pure functions */
import { concat } from '../../../base/bytes.js';
import type { Write } from '../protocol/defined.proto.js';
import { fieldBytes, writeHead, writeKey } from '../store/fields.js';
import { Job } from './jobs.proto.js';

/** Protobuf's tag of `Job.updates`. */
const UPDATES_TAG = 0x22;

/** Collects writes as an encoded `Job`. As objects they would outlive the new space, and cause full collections. */
export class UpdateBuffer {
  private bytes = Buffer.alloc(0);
  private length = 0;

  get isEmpty(): boolean {
    return this.length === 0;
  }

  add({ key, value }: Write): void {
    const keyBytes = Buffer.byteLength(key);
    const size = fieldBytes(keyBytes) + fieldBytes(value.length);
    const end = this.length + fieldBytes(size);
    if (end > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * end);
    const { bytes } = this;
    bytes.set(value, writeKey(bytes, writeHead(bytes, this.length, UPDATES_TAG, size), key, keyBytes, value.length));
    this.length = end;
  }

  /** Empties the buffer into an encoded job, ahead of that job's own updates. */
  prependTo(job: Uint8Array): Uint8Array {
    return this.isEmpty ? job : concat([this.take(), job]);
  }

  takeKeys(): string[] {
    return Job.view(this.take()).updates.map(({ key }) => key);
  }

  clear(): void {
    this.length = 0;
  }

  private take(): Uint8Array {
    const contents = this.bytes.subarray(0, this.length);
    this.clear();
    return contents;
  }
}
