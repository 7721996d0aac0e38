/** Unmapping a gigabyte at once would block the event loop. */
const BYTES_PER_TURN = 16 * 1024 * 1024;

const waiting: ArrayBuffer[] = [];

/**
 * Frees a block's whole buffer soon. The garbage collector of an idle node may not run for minutes, and on a busy one its delay would
 * add to the limit of the backlogs.
 */
export function freeBlock(block: Uint8Array): void {
  if (waiting.push(block.buffer as ArrayBuffer) === 1) setTimeout(freeSome).unref();
}

function freeSome(): void {
  let count = 0;
  for (let bytes = 0; count < waiting.length && bytes < BYTES_PER_TURN; count++) bytes += waiting[count]!.byteLength;
  for (const buffer of waiting.splice(0, count)) buffer.transfer(0);
  if (waiting.length > 0) setTimeout(freeSome).unref();
}
