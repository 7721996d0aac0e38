import { RingReader, RingWriter } from '../../protocol/libqb/ring.js';
import { RingFiles } from '../../protocol/libqb/ring-files.js';
import { loadNative } from '../../platform/native.js';

const ROUNDS = 500;
const MESSAGE_BYTES = 1000;
/** Larger than the initially allocated part of a ring buffer. */
const RING_BYTES = 100_000;

/**
 * Wraps a small ring buffer. The warm-up clients' buffers are ten times larger and never wrap, and V8 would deoptimize code that has
 * never seen a buffer wrap or grow.
 */
export function wrapRingBuffer(base: string): void {
  const [uid, gid] = [process.getuid!(), process.getgid!()];
  const files = RingFiles.create(loadNative(), base, { maxMessage: RING_BYTES, uid, gid, forClientsMessages: false });
  const [writer, reader] = [new RingWriter(files), new RingReader(files)];
  const parts = [new Uint8Array(24), new Uint8Array(MESSAGE_BYTES - 24)];
  const { memory, offset } = files.semaphore;
  for (let i = 0; i < ROUNDS && writer.write(parts); i++) {
    memory.postSemaphore(offset);
    if (reader.tryWait() && reader.peek(MESSAGE_BYTES) > 0) reader.reclaim();
  }
  files.close();
}
