/** Sizes and offsets in libqb's shared memory, in bytes; values are little-endian. */

/** A ring is this much longer than the longest message, before it is rounded up to pages. */
const RING_SPARE_BYTES = 13;

/** Length of a ring's data for messages of up to `maxMessage` bytes, where a page of memory has `pageBytes`. */
export function ringBytes(maxMessage: number, pageBytes: number): number {
  return Math.ceil((maxMessage + RING_SPARE_BYTES) / pageBytes) * pageBytes;
}

/** The size of the `-header` file as the server creates it, user data included. A client truncates two of the three to HEADER_BYTES. */
export const HEADER_FILE_BYTES = 8252;
export const HEADER_BYTES = 8248;

export const HEADER_PATH_AT = 12;
export const DATA_PATH_AT = 4108;
export const PATH_BYTES = 4096;
export const SEMAPHORE_AT = 8208;

/** Offsets in the header, in 32-bit words. */
export const HeaderWord = {
  WRITE: 0,
  READ: 1,
  SIZE: 2,
  REFERENCES: 8204 / 4,
  SEMAPHORE: SEMAPHORE_AT / 4,
  /** Request ring only: whether the client may send. */
  FLOW_CONTROL: 8240 / 4,
} as const;

/** The state of a chunk, in its second word. */
export const Magic = {
  ALLOCATED: 0xa110ced0 | 0,
  COMPLETE: 0xa1a1a1a1 | 0,
  DEAD: 0xd0d0d0d0 | 0,
} as const;

/** Words in front of a chunk's payload: its length and its magic. */
export const CHUNK_HEADER_WORDS = 2;
/** A chunk needs its payload and this much free space, so that a full ring never looks like an empty one. */
export const CHUNK_ROOM_BYTES = 12;

/** Values of the flow control word. */
export const FlowControl = { OPEN: 0, OFF: 1, LIMITED: 2 } as const;

/** The control file of a socket connection. It counts the messages in flight in each direction, and has the flow control value. */
export const CONTROL_BYTES = 24;
export const ControlWord = { REQUESTS: 0, FLOW_CONTROL: 1, RESPONSES: 2, EVENTS: 4 } as const;
