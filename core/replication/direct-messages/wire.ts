import { setU32, u32At } from '../../base/bytes.js';
import { doubleAt, setDouble } from '../durable/wire.js';
import type { LinkProtocol } from '../links/links.js';

/** It follows the functions of both modes. */
export const DIRECT_FN = 16;

/**
 * Each message gets an answer, in order. Two of them refuse it: `UNKNOWN` because the receiver cannot
 * read it, and `STRANGER` because one of the two engines is not a participant there.
 */
export const Kind = { MESSAGE: 0, HANDLED: 1, UNKNOWN: 2, STRANGER: 3 } as const;

export interface Header {
  readonly kind: number;
  /** It grows throughout the run of the message's sender. An answer repeats it. */
  readonly number: number;
  readonly fromRun: number;
  readonly toRun: number;
  readonly operation: number;
}

export interface Envelope extends Header {
  readonly body: Uint8Array;
}

/** Little-endian. `NUMBER` is a double, and the others are u32. `LENGTH` is that of the body. */
const Field = { LENGTH: 0, KIND: 4, NUMBER: 8, FROM_RUN: 16, TO_RUN: 20, OPERATION: 24, BODY: 28 } as const;

export function encode(header: Header, body: Uint8Array = new Uint8Array(0)): Uint8Array {
  const bytes = new Uint8Array(Field.BODY + body.length);
  setU32(bytes, Field.LENGTH, body.length);
  setU32(bytes, Field.KIND, header.kind);
  setDouble(bytes, Field.NUMBER, header.number);
  setU32(bytes, Field.FROM_RUN, header.fromRun);
  setU32(bytes, Field.TO_RUN, header.toRun);
  setU32(bytes, Field.OPERATION, header.operation);
  bytes.set(body, Field.BODY);
  return bytes;
}

export const PROTOCOL: LinkProtocol<Envelope> = {
  fn: DIRECT_FN,
  lengthAt: (bytes, at) => Field.BODY + (bytes.length - at < Field.BODY ? 0 : u32At(bytes, at + Field.LENGTH)),
  decode: (bytes, at) => ({
    kind: u32At(bytes, at + Field.KIND),
    number: doubleAt(bytes, at + Field.NUMBER),
    fromRun: u32At(bytes, at + Field.FROM_RUN),
    toRun: u32At(bytes, at + Field.TO_RUN),
    operation: u32At(bytes, at + Field.OPERATION),
    body: bytes.subarray(at + Field.BODY, at + PROTOCOL.lengthAt(bytes, at)),
  }),
};
