import { SaError, SaErrorCode, toBytes, toWritableBytes } from 'chorale/sdk/library';
import type { Bytes } from 'chorale/sdk/library';
import { MAX_ID_BYTES } from './attributes.js';
import type { ReadElement, WriteElement } from './messages.proto.js';

/** SaCkptSectionIdT: text, which stands for its UTF-8 bytes, or the bytes themselves. */
export type SectionId = string | Uint8Array;

/** SaCkptIOVectorElementT of a write. */
export interface WriteVectorElement {
  readonly sectionId: SectionId;
  readonly dataBuffer: Uint8Array | null;
  /** How much of the buffer; all of it if not given. */
  readonly dataSize?: number;
  /** Where in the section; 0 if not given. */
  readonly dataOffset?: number;
}

/** What `write` accepts: an element whose data is text or any binary view. */
export interface WriteVectorInput extends Omit<WriteVectorElement, 'dataBuffer'> {
  readonly dataBuffer: Bytes | null;
}

/** SaCkptIOVectorElementT of a read. */
export interface ReadVectorElement {
  readonly sectionId: SectionId;
  /** Filled, from its beginning. Without it the library makes one. */
  readonly dataBuffer?: Uint8Array | null;
  /** The most bytes; the buffer's length if not given, without a buffer all there are. */
  readonly dataSize?: number;
  /** Where in the section; 0 if not given. */
  readonly dataOffset?: number;
}

/** A vector was refused: nothing was written or read. */
export class CkptVectorError extends SaError {
  constructor(
    error: number,
    /** The position of the element that was wrong. */
    readonly erroneousVectorIndex: number,
    cause = ADVICE.get(error) ?? 'it was refused',
  ) {
    super(error, `element ${erroneousVectorIndex} of the vector: ${cause}`);
  }
}

const { ERR_INVALID_PARAM, ERR_NOT_EXIST, ERR_NO_SPACE } = SaErrorCode;
/** For services that give no cause: older ones do not. */
const ADVICE = new Map<number, string>([
  [ERR_INVALID_PARAM, 'it is not within the sizes of the section, or not complete'],
  [ERR_NOT_EXIST, 'there is no such section'],
  [ERR_NO_SPACE, 'the checkpoint, or the service, would get too large'],
]);

/** The bytes of a section id. Throws ERR_INVALID_PARAM. */
export function sectionIdBytes(id: SectionId): Uint8Array {
  const bytes = toBytes(id, 'a section id', SaError);
  if (bytes.length > MAX_ID_BYTES) throw new SaError('ERR_INVALID_PARAM', `a section id has ${MAX_ID_BYTES} bytes`);
  return bytes;
}

/** Throws ERR_INVALID_PARAM, CkptVectorError. */
export function writeElements(vector: readonly WriteVectorInput[]): WriteElement[] {
  return elements(vector, ({ sectionId, dataBuffer, dataSize, dataOffset = 0 }) => {
    const bytes = isMissing(dataBuffer) ? undefined : toBytes(dataBuffer, 'dataBuffer', SaError);
    const size = dataSize === undefined ? bytes?.length : dataSize;
    if (!isSize(dataOffset) || !isSize(size) || size > (bytes?.length ?? 0)) return undefined;
    const data = bytes?.subarray(0, size) ?? new Uint8Array(0);
    return { id: sectionIdBytes(sectionId), offset: dataOffset, data };
  });
}

/** Throws ERR_INVALID_PARAM, CkptVectorError. */
export function readElements(vector: readonly ReadVectorElement[]): ReadElement[] {
  return elements(vector, ({ sectionId, dataBuffer, dataSize, dataOffset = 0 }) => {
    const target = isMissing(dataBuffer) ? undefined : toWritableBytes(dataBuffer, 'dataBuffer', SaError);
    const size = dataSize === undefined ? target?.length : dataSize;
    if (!isSize(dataOffset)) return undefined;
    const element = { id: sectionIdBytes(sectionId), offset: dataOffset };
    if (size === undefined) return element;
    if (!isSize(size) || size > (target?.length ?? size)) return undefined;
    return { ...element, size };
  });
}

function elements<F, T>(vector: readonly F[], make: (element: F) => T | undefined): T[] {
  if (!Array.isArray(vector) || vector.length === 0) {
    throw new SaError('ERR_INVALID_PARAM', 'give a vector of one element at least');
  }
  return vector.map((element: F, index) => {
    let made: T | undefined;
    let cause: string | undefined;
    if (typeof element === 'object' && element !== null) {
      try {
        made = make(element);
      } catch (thrown) {
        if (!(thrown instanceof SaError)) throw thrown;
        cause = thrown.advice;
      }
    }
    if (made === undefined) throw new CkptVectorError(ERR_INVALID_PARAM, index, cause);
    return made;
  });
}

function isMissing(value: unknown): boolean {
  return value === undefined || value === null;
}

function isSize(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
