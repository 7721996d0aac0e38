/**
 * The packing layer's frame payload, integers in the sender's byte order:
 * `u16 version 0, u16 type 0, u8 fragmented, u8 continuation, u16 n, u16 length[n], the n chunks back to back`.
 * `fragmented` is 0 if the last chunk ends a message, else the number of that fragment; `continuation` is the number of the fragment
 * that the first chunk continues, or 0. Numbers go 1, 2 ... 255, 1 ... within a message.
 */
export const PACKET_HEADER_BYTES = 8;
export const FRAGMENTED_AT = 4;
export const CONTINUATION_AT = 5;
export const COUNT_AT = 6;
/** Bytes of one entry of the length table that follows the header. */
export const LENGTH_BYTES = 2;

/**
 * The size of Corosync's reassembly buffer for one sender (1 MiB + 64 KiB). Corosync aborts when a message and the frame that
 * completes it need more.
 */
export const ASSEMBLY_BYTES = 1024 * 1024 + 64 * 1024;

/** The longest message, group prefix included, that every receiver of frames with `payloadBytes` can reassemble. */
export function maxMessageBytes(payloadBytes: number): number {
  return ASSEMBLY_BYTES - payloadBytes - 1;
}

/** The only chunk of a reset frame, which aborts an unfinished message. No receiver delivers it. */
export const RESET = new Uint8Array(1);

/** The highest number of a fragment. */
export const LAST_FRAGMENT = 255;

/** The number of the fragment `steps` before fragment `number` of the same message. */
export function fragmentBefore(number: number, steps: number): number {
  return ((number - 1 - (steps % LAST_FRAGMENT) + LAST_FRAGMENT) % LAST_FRAGMENT) + 1;
}

/** The number of the fragment after fragment `number` of the same message; 0 is skipped. */
export function nextFragment(number: number): number {
  return number === LAST_FRAGMENT ? 1 : number + 1;
}
