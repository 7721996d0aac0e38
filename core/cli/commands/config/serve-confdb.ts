import type { CommandContext } from '../../../client/command/command-io.js';
import { confdbOfEnvironment } from '../../../daemon/config/cluster-conf/confdb-standalone.js';
import { thisHost } from '../../../daemon/config/host.js';
import { FIXED_BYTES } from '../../../services/confdb/protocol.js';
import { usable } from './usable.js';

/** Answers the requests of libconfdb in standalone mode (native/confdb/standalone.c), until standard input ends. */
export async function serveConfdb({ io }: CommandContext): Promise<void> {
  const respond = (parts: readonly Uint8Array[]): void => void process.stdout.write(Buffer.concat(parts));
  const handle = await usable(confdbOfEnvironment(thisHost(), respond));
  let pending = Buffer.alloc(0);
  for await (const chunk of io.stdin) {
    pending = Buffer.concat([pending, chunk]);
    if (pending.length < FIXED_BYTES || pending.length < pending.readUInt32LE(8)) continue;
    // The library sends the next request only after the response.
    handle(new Uint8Array(pending));
    pending = Buffer.alloc(0);
  }
}
