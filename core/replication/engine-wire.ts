import { u32At } from '../base/bytes.js';

/** The functions of a replicated engine on the ring. Those of the durable mode follow. */
export const Fn = { OPERATION: 0, GONE: 1, EXPIRED: 2, HELLO: 3, CHUNK: 4 } as const;

/** The header of an operation has four u32 and an i64, all little-endian. The operation's request follows. */
export const OperationField = { ID: 0, CALL: 4, CONNECTION: 8, RUN: 12, TIME: 16 } as const;
export const OPERATION_BYTES = 24;

export function operationOf(message: Uint8Array): number {
  return u32At(message, OperationField.ID);
}

/** A DataView of each message would cost more than this copy. */
const time = new DataView(new ArrayBuffer(8));

export function timeOf(message: Uint8Array): bigint {
  time.setUint32(0, u32At(message, OperationField.TIME), true);
  time.setUint32(4, u32At(message, OperationField.TIME + 4), true);
  return time.getBigInt64(0, true);
}
