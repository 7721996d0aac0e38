import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { LARGE_FRAME_BYTES } from '../../totem/net/frame-memory.js';
import { attempt, messageOf } from '../../base/errors.js';
import {
  fromJson,
  KEPT,
  MAGIC,
  MAX_BATCH_FRAMES,
  OUTPUTS,
  Tag,
  type RecordingHeader,
  type StopReason,
} from './format.js';
import { newestPart, type NewestPart } from './newest-part.js';
import { BadRecord, RecordCursor } from './record-cursor.js';
import { RecordingBlocks, type ReadChunk } from './recording-blocks.js';

/** Limit for the frame memory that a recording's header may specify. */
const MAX_FRAME_MEMORY_BYTES = 2 ** 31;

/** The file is not a recording that this version can replay; the message gives cause and remedy. */
export class RecordingError extends Error {
  override name = 'RecordingError';
}

/** A recording whose records have all been validated. A replay reads the file again. */
export interface Recording {
  readonly header: RecordingHeader;
  /** The reason it ended; `cut off`: there is no end block, because the process or the disk failed. */
  readonly stop: StopReason | 'cut off';
  /** Microseconds from the beginning to the last input. */
  readonly durationUs: number;
  readonly inputs: number;
  /** Missing if the replayable part is all that there is. */
  readonly newest: NewestPart | undefined;
  /** A cursor from the first record to the end of the replayable part. */
  records(): RecordCursor;
  close(): void;
}

/** Reads a file. Throws a RecordingError. */
export function readRecording(path: string): Recording {
  const file = openFile(path);
  try {
    const chunk = (position: number, length: number): Uint8Array => {
      const bytes = new Uint8Array(length);
      return bytes.subarray(0, readSync(file, bytes, 0, length, position));
    };
    return checkRecording(chunk, () => closeSync(file), path);
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

export function checkRecording(chunk: ReadChunk, close: () => void, name: string): Recording {
  const magic = chunk(0, MAGIC.length);
  if (!MAGIC.every((byte, index) => magic[index] === byte)) {
    throw new RecordingError(
      `${name} is not a flight recording, or is from another version of Chorale: give the file that ` +
        'system.flight_recorder names, and the version that wrote it',
    );
  }
  const blocks = new RecordingBlocks(chunk);
  const cursor = new RecordCursor(() => blocks.next());
  const header = readHeader(cursor, name);
  const { end, ...scanned } = scan(cursor, blocks, name);
  const records = (): RecordCursor => {
    const again = new RecordingBlocks(chunk, end);
    const replayed = new RecordCursor(() => again.next());
    replayed.field(); // The header.
    return replayed;
  };
  const newest = blocks.stop === 'cut off' ? newestPart(chunk, blocks.at, blocks.number) : undefined;
  return { header, stop: newest?.stop ?? blocks.stop, newest, ...scanned, records, close };
}

function openFile(path: string): number {
  let file: number | undefined;
  try {
    // Without O_NONBLOCK, opening a FIFO would block until it has a writer.
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    if (!fstatSync(file).isFile()) throw new Error('it is not a regular file');
    return file;
  } catch (error) {
    if (file !== undefined) closeSync(file);
    throw new RecordingError(`${path} cannot be read: ${messageOf(error)}; name a recording that you may read`, {
      cause: error,
    });
  }
}

function readHeader(cursor: RecordCursor, name: string): RecordingHeader {
  try {
    const header = fromJson(cursor.text()) as RecordingHeader;
    const { options, slotBytes, slots, largeSlots, startedMs, clockUs, version, outside } = header;
    const counts = [slotBytes, slots, largeSlots, options.nodeId];
    const good =
      counts.every((count) => Number.isSafeInteger(count) && count > 0) &&
      slotBytes % 64 === 0 &&
      slotBytes <= LARGE_FRAME_BYTES &&
      slots * slotBytes + largeSlots * LARGE_FRAME_BYTES <= MAX_FRAME_MEMORY_BYTES &&
      Number.isFinite(startedMs) &&
      Number.isSafeInteger(clockUs) &&
      typeof version === 'string' &&
      Array.isArray(options.peers) &&
      Array.isArray(outside);
    if (good) return header;
  } catch {
    // Reported below, like a header with invalid values.
  }
  throw new RecordingError(
    `${name} is damaged or was cut off at its beginning: nothing of it can be replayed. Use FILE.1, the recording ` +
      'before it, if there is one',
  );
}

/** Validates all records. A recording that was not closed is cut before its last input, whose query results may be incomplete. */
function scan(
  cursor: RecordCursor,
  blocks: RecordingBlocks,
  name: string,
): Pick<Recording, 'durationUs' | 'inputs'> & { readonly end: number } {
  let timeUs = 0;
  let inputs = 0;
  let depth = 0;
  let last = { end: cursor.position, durationUs: 0, inputs: 0 };
  try {
    while (!cursor.done) {
      const at = cursor.position;
      const tag = cursor.tag();
      if (tag === Tag.OUT) depth++;
      if (tag === Tag.OUT_END && --depth < 0) throw new BadRecord('an OUT_END record has no OUT record');
      if (isInput(tag)) {
        if (depth === 0) last = { end: at, durationUs: timeUs, inputs };
        inputs++;
      }
      if (isInput(tag) || tag === Tag.NOW) timeUs += cursor.number();
      skipFields(cursor, tag);
    }
    if (blocks.stop === 'closed' && depth === 0) return { end: cursor.position, durationUs: timeUs, inputs };
  } catch (error) {
    if (!(error instanceof BadRecord)) throw error;
    if (!error.cut) {
      throw new RecordingError(
        `${name} is damaged: ${error.message}, after ${inputs} inputs. Replay it with the version of Chorale that wrote it`,
      );
    }
  }
  return last;
}

export function isInput(tag: number): boolean {
  return tag >= Tag.RECEIVE && tag <= Tag.OPEN_GRANTED;
}

/** Reads and checks one field. */
type Field = (cursor: RecordCursor) => unknown;
const number: Field = (cursor) => cursor.number();
const u32: Field = (cursor) => cursor.number(0xffffffff);
const text: Field = (cursor) => cursor.text();

/** A count, and these fields that many times. */
function listOf(...fields: Field[]): Field {
  return (cursor) => {
    for (let left = cursor.number(MAX_BATCH_FRAMES); left > 0; left--) for (const field of fields) field(cursor);
  };
}

/** The fields that follow a record's tag and time delta. */
const LAYOUTS: readonly (readonly [tags: number[], fields: Field[]])[] = [
  [[Tag.NOW, Tag.START, Tag.LEAVE, Tag.FAREWELL, Tag.CRASH, Tag.REFORM, Tag.OUT_END], []],
  [[Tag.INTERFACE, Tag.ENDED, Tag.DISTURBED, Tag.TIMER, Tag.REQUEST_AGAIN, Tag.CLOSE, Tag.EXITING], [number]],
  [[Tag.ENTROPY, Tag.DISCARDED, Tag.OUT], [number]],
  [
    [Tag.BACKLOG, Tag.UNUSUAL],
    [number, number],
  ],
  [[Tag.RECEIVE], [listOf((cursor) => cursor.field(LARGE_FRAME_BYTES))]],
  [[Tag.OPEN], [text, u32, u32, u32]],
  [[Tag.OPEN_GRANTED], [text, u32, u32, u32, checkJson]],
  [[Tag.REQUEST], [number, (cursor) => cursor.field()]],
  [[Tag.RECONFIGURE], [checkJson]],
  [[Tag.COMMAND], [text, checkJson]],
  [[Tag.LOADED], [(cursor) => cursor.number(2) > 0 && cursor.field()]],
  [[Tag.SAVED], [(cursor) => cursor.number(1) === 0 && cursor.field()]],
  [[Tag.KEPT], [(cursor) => cursor.number(KEPT.length - 1)]],
  [[Tag.ANSWERS], [listOf(u32, number)]],
  [[Tag.DIGEST], OUTPUTS.flatMap(() => [number, u32])],
];
const FIELDS = new Map(LAYOUTS.flatMap(([tags, fields]) => tags.map((tag) => [tag, fields] as const)));

export function skipFields(cursor: RecordCursor, tag: number): void {
  const fields = FIELDS.get(tag);
  if (fields === undefined) throw new BadRecord(`unknown record type ${tag}`);
  for (const field of fields) field(cursor);
}

function checkJson(cursor: RecordCursor): void {
  const json = cursor.text();
  if (attempt(() => fromJson(json)) === undefined) throw new BadRecord('a field is not valid JSON');
}
