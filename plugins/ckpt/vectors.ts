import { SaError, SaErrorCode, invalid, toBytes, toWritableBytes, type Bytes } from 'chorale/sdk/library';
import { MAX_ID_BYTES } from './attributes.js';
import type { ReadElement, WriteElement } from './messages.proto.js';

/** SaCkptSectionIdT: bytes, or a string that is encoded as UTF-8. */
export type SectionId = string | Uint8Array;

/** SaCkptIOVectorElementT of a write. */
export interface WriteVectorElement {
  readonly sectionId: SectionId;
  readonly dataBuffer: Uint8Array | null;
  /** Bytes to write. Defaults to the whole buffer. */
  readonly dataSize?: number;
  /** The offset in the section. Defaults to 0. */
  readonly dataOffset?: number;
}

/** The input of `write`: an element whose data is a string or any binary view. */
export interface WriteVectorInput extends Omit<WriteVectorElement, 'dataBuffer'> {
  readonly dataBuffer: Bytes | null;
}

/** SaCkptIOVectorElementT of a read. */
export interface ReadVectorElement {
  readonly sectionId: SectionId;
  /** Filled from its start. If omitted, the library allocates a buffer. */
  readonly dataBuffer?: Uint8Array | null;
  /** Maximum bytes to read. Defaults to the buffer's length or, without a buffer, to the rest of the section. */
  readonly dataSize?: number;
  /** The offset in the section. Defaults to 0. */
  readonly dataOffset?: number;
}

/** An I/O vector was refused: nothing was written or read. */
export class CkptVectorError extends SaError {
  constructor(
    error: number,
    /** The index of the failing element. */
    readonly erroneousVectorIndex: number,
    cause = ADVICE.get(error) ?? 'it was refused',
  ) {
    super(error, `element ${erroneousVectorIndex} of the vector: ${cause}`);
  }
}

const { ERR_INVALID_PARAM, ERR_NOT_EXIST, ERR_NO_SPACE } = SaErrorCode;
/** The texts of the errors that are made without a cause. */
const ADVICE = new Map<number, string>([
  [ERR_INVALID_PARAM, 'it is out of the section bounds, or incomplete'],
  [ERR_NOT_EXIST, 'there is no such section'],
  [ERR_NO_SPACE, 'the checkpoint, or the service, would exceed its size limit'],
]);

/** The bytes of a section id. Throws ERR_INVALID_PARAM. */
export function sectionIdBytes(id: SectionId): Uint8Array {
  const bytes = toBytes(id, 'a section id', SaError);
  if (bytes.length > MAX_ID_BYTES) throw invalid(`a section id has at most ${MAX_ID_BYTES} bytes`);
  return bytes;
}

/** Throws ERR_INVALID_PARAM, CkptVectorError. */
export function writeElements(vector: readonly WriteVectorInput[]): WriteElement[] {
  return elements(vector, ({ sectionId, dataBuffer = null, dataSize, dataOffset = 0 }) => {
    const bytes = dataBuffer === null ? undefined : toBytes(dataBuffer, 'dataBuffer', SaError);
    const size = dataSize === undefined ? bytes?.length : dataSize;
    if (!isSize(dataOffset) || !isSize(size) || size > (bytes?.length ?? 0)) return undefined;
    const data = size === bytes?.length ? bytes : (bytes?.subarray(0, size) ?? new Uint8Array(0));
    return { id: sectionIdBytes(sectionId), offset: dataOffset, data };
  });
}

/** Throws ERR_INVALID_PARAM, CkptVectorError. */
export function readElements(vector: readonly ReadVectorElement[]): ReadElement[] {
  return elements(vector, ({ sectionId, dataBuffer = null, dataSize, dataOffset = 0 }) => {
    const target = dataBuffer === null ? undefined : toWritableBytes(dataBuffer, 'dataBuffer', SaError);
    const size = dataSize === undefined ? target?.length : dataSize;
    if (!isSize(dataOffset)) return undefined;
    const element = { id: sectionIdBytes(sectionId), offset: dataOffset };
    if (size === undefined) return element;
    if (!isSize(size) || size > (target?.length ?? size)) return undefined;
    return { id: element.id, offset: dataOffset, size };
  });
}

function elements<F, T>(vector: readonly F[], make: (element: F) => T | undefined): T[] {
  if (!Array.isArray(vector) || vector.length === 0) {
    throw invalid('the I/O vector must have at least one element');
  }
  return vector.map((element: F, index) => {
    try {
      const made = typeof element === 'object' && element !== null ? make(element) : undefined;
      if (made !== undefined) return made;
    } catch (thrown) {
      throw thrown instanceof SaError ? new CkptVectorError(ERR_INVALID_PARAM, index, thrown.advice) : thrown;
    }
    throw new CkptVectorError(ERR_INVALID_PARAM, index);
  });
}

function isSize(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
