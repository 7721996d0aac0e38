/* eslint-disable no-restricted-globals -- the conversions of Buffer are pure functions */
import { Page } from '../store/page.js';
import type { PagedTable } from '../store/table.js';

/** The pages of one job take a few milliseconds to copy. */
const JOB_BYTES = 2 * 2 ** 20;
/** Protobuf's tag of `Job.pages`, and its length as a varint of fixed size. */
const TAG = [0xa2, 0x01];
const LENGTH_BYTES = 5;
/** The length of a page, and the number of its entries. */
const PAGE_HEAD_BYTES = 8;

/** Sends the pages of a table, as they are now, to a thread. Each byte is copied once, into the job, where the thread then uses it. */
export class KeyCopy {
  private readonly pages: Iterator<Page, undefined>;
  private next: Page | undefined;

  constructor(table: PagedTable) {
    this.pages = table.snapshot();
    this.next = this.pages.next().value;
  }

  get isComplete(): boolean {
    return this.next === undefined;
  }

  /** The pages for one job. They are valid until the table changes. */
  take(): Page[] {
    const pages = [];
    for (let bytes = 0; this.next !== undefined && bytes < JOB_BYTES; this.next = this.pages.next().value) {
      pages.push(this.next);
      bytes += this.next.length;
    }
    return pages;
  }
}

/** Adds the field `pages` to an encoded job. */
export function withPages(job: Uint8Array, pages: readonly Page[]): Uint8Array {
  if (pages.length === 0) return job;
  const length = pages.reduce((sum, page) => sum + PAGE_HEAD_BYTES + page.length, 0);
  const varint = Array.from(
    { length: LENGTH_BYTES },
    (_, at) => (length >>> (7 * at)) | (at < LENGTH_BYTES - 1 ? 0x80 : 0),
  );
  let at = job.length + TAG.length + LENGTH_BYTES;
  const bytes = Buffer.allocUnsafeSlow(at + length);
  bytes.set(job);
  bytes.set([...TAG, ...varint], job.length);
  for (const page of pages) {
    at = bytes.writeUInt32LE(page.count, bytes.writeUInt32LE(page.length, at));
    bytes.set(page.contents, at);
    at += page.length;
  }
  return bytes;
}

/** The table keeps the memory of `Job.pages`, and writes to it. */
export function appendPages(table: PagedTable, pages: Uint8Array): void {
  const bytes = Buffer.from(pages.buffer, pages.byteOffset, pages.length);
  for (let at = 0; at < bytes.length;) {
    const end = at + PAGE_HEAD_BYTES + bytes.readUInt32LE(at);
    table.append(new Page(bytes.subarray(at + PAGE_HEAD_BYTES, end), bytes.readUInt32LE(at + 4)));
    at = end;
  }
}
