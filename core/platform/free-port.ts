import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { messageOf } from '../base/errors.js';

/** Below Linux's ephemeral ports, any of which an outgoing connection may take between the choice and the bind. */
const FIRST_PORT = 20_000;
const BLOCK_SIZE = 4;
const BLOCKS = 3000;
const MAX_ATTEMPTS = 100;

/** The first of four consecutive ports that no other caller in this network namespace gets while this process runs. */
export function reservePort(): number {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const port = FIRST_PORT + BLOCK_SIZE * randomInt(BLOCKS);
    // An abstract socket is bound synchronously, and the kernel releases it however the process ends.
    const lock = createServer((socket) => socket.destroy()).on('error', () => undefined);
    if (lock.listen({ path: `\0reserved-port-${port}`, exclusive: true }).unref().listening) return port;
  }
  throw new Error('no port can be reserved: allow abstract Unix sockets, or raise the limit of open files.');
}

/** A reserved port that is free for UDP and TCP at all these addresses of this machine; the first of `count` in a row. */
export async function freePort(addresses: readonly string[], count: 1 | 2 | 3 | 4 = 1): Promise<number> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const first = reservePort();
    const checks = addresses.flatMap((address) =>
      Array.from({ length: count }, (_, at) => isFree(address, first + at)),
    );
    if ((await Promise.all(checks)).every(Boolean)) return first;
  }
  throw new Error(`no port is free at ${addresses.join(', ')}: try again when fewer programs use ports.`);
}

/** Rejects if the address is not this machine's. */
export async function isFree(address: string, port: number): Promise<boolean> {
  const [udp, tcp] = [createSocket('udp4'), createServer()];
  try {
    await once(udp.bind(port, address), 'listening');
    await once(tcp.listen(port, address), 'listening');
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false;
    throw new Error(
      `the loopback address ${address} cannot be used: ${messageOf(error)}. 127.0.0.1 to 127.0.0.3 are needed.`,
      { cause: error },
    );
  } finally {
    await Promise.all([once(udp.close(), 'close'), once(tcp.close(), 'close')]);
  }
}
