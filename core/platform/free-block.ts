import { MessageChannel, type MessagePort } from 'node:worker_threads';

/** Unmapping a gigabyte at once would block the event loop. */
const BYTES_PER_TURN = 16 * 1024 * 1024;

const waiting: ArrayBuffer[] = [];
let closedPort: MessagePort | undefined;

/**
 * Frees a block's whole buffer soon. The garbage collector of an idle node may not run for minutes, and on a busy one its delay would
 * add to the limit of the backlogs.
 */
export function freeBlock(block: Uint8Array): void {
  if (closedPort === undefined) (closedPort = new MessageChannel().port1).close();
  if (waiting.push(block.buffer as ArrayBuffer) === 1) setTimeout(freeSome).unref();
}

function freeSome(): void {
  let count = 0;
  for (let bytes = 0; count < waiting.length && bytes < BYTES_PER_TURN; count++) bytes += waiting[count]!.byteLength;
  // A closed port detaches the buffers and drops them. Node.js 20 lacks ArrayBuffer.prototype.transfer.
  closedPort!.postMessage(undefined, waiting.splice(0, count));
  if (waiting.length > 0) setTimeout(freeSome).unref();
}
