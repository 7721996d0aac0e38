import { attempt } from '../../base/errors.js';
import { SEVERITIES, type Severity } from '../../base/logger.js';
import type { LogRecord } from '../../client/protocol/overview.js';
import { BLOCK_HEADER_BYTES, DATA_BLOCK, MARK_BLOCK, type Mark, type StopReason } from './format.js';
import { RecordCursor } from './record-cursor.js';
import { blockAt, stopReasonOf, type Block, type ReadChunk } from './recording-blocks.js';

/** The first bytes of every kind of block. */
const BLOCK_START = Buffer.from('CFR');
const SEARCH_BYTES = 64 * 1024;

/** The end of a recording, behind blocks that were overwritten or are damaged. The node's state there is unknown, so it has no replay. */
export interface NewestPart {
  /** The mark at which it begins. */
  readonly first: Mark;
  readonly stop: StopReason | 'cut off';
  records(): RecordCursor;
  lines(): Generator<LogRecord>;
}

/** Finds the unbroken run of blocks that ends with the newest, among those from position `from` and number `firstNumber` on. */
export function newestPart(chunk: ReadChunk, from: number, firstNumber: number): NewestPart | undefined {
  const found = new Map<number, { readonly at: number; readonly kind: number }>();
  let last: Block | undefined;
  for (let at: number | undefined = from; at !== undefined;) {
    const block = blockAt(chunk, at);
    if (block !== undefined) found.set(block.number, { at, kind: block.kind });
    if (block !== undefined && block.number >= (last?.number ?? firstNumber)) last = block;
    at = block === undefined ? nextStart(chunk, at + 1) : at + BLOCK_HEADER_BYTES + block.content.length;
  }
  if (last === undefined) return undefined;
  const end = last.number;
  let start = end + 1;
  for (let number = end; found.has(number); number--) if (found.get(number)!.kind === MARK_BLOCK) start = number;

  /** It ends early if the node has overwritten a block since the search. */
  function* contents(kind: number): Generator<Uint8Array, undefined> {
    for (let number = start; number <= end; number++) {
      if (found.get(number)!.kind !== kind) continue;
      const block = blockAt(chunk, found.get(number)!.at);
      if (block?.number !== number) return;
      yield block.content;
    }
  }
  const first = markOf(contents(MARK_BLOCK).next().value);
  if (first === undefined) return undefined;
  return {
    first,
    stop: stopReasonOf(last),
    records() {
      const data = contents(DATA_BLOCK);
      return new RecordCursor(() => data.next().value);
    },
    *lines() {
      for (const content of contents(MARK_BLOCK)) yield* markOf(content)?.lines ?? [];
    },
  };
}

function nextStart(chunk: ReadChunk, from: number): number | undefined {
  for (let at = from; ; at += SEARCH_BYTES) {
    const bytes = chunk(at, SEARCH_BYTES + BLOCK_START.length);
    const offset = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).indexOf(BLOCK_START);
    if (offset >= 0) return at + offset;
    if (bytes.length <= SEARCH_BYTES) return undefined;
  }
}

function markOf(content: Uint8Array | undefined): Mark | undefined {
  return attempt(() => {
    const mark = JSON.parse(new TextDecoder().decode(content)) as Mark;
    const isLine = ({ severity, subsystem, text, members }: LogRecord): boolean =>
      SEVERITIES.includes(severity as Severity) &&
      typeof subsystem === 'string' &&
      typeof text === 'string' &&
      Array.isArray(members);
    return Number.isFinite(mark.timeUs + mark.connections) && mark.lines.every(isLine) ? mark : undefined;
  });
}
