import { RingReader, RingWriter } from '../../protocol/libqb/ring.js';
import { RingFiles } from '../../protocol/libqb/ring-files.js';
import { loadNative } from '../../platform/native.js';

const ROUNDS = 500;
const MESSAGE_BYTES = 1000;
/** Longer than what has memory at first. */
const RING_BYTES = 100_000;

/**
 * Messages over the end of a short ring. Those of the rehearsed clients go round no ring, which is ten times longer: code that has
 * never seen a ring's end, or one that needs more memory, is thrown away when it comes to it.
 */
export function goRoundRing(base: string): void {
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
