import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { connect } from '../../core/client/connect.js';
import { CpgClient } from '../../core/services/cpg/client/client.js';
import { nodeClock } from '../../core/platform/node-clock.js';
import { responseBody } from '../../core/client/protocol/client-message.js';
import { FRAGMENT_LIMIT, RequestId } from '../../core/services/cpg/protocol.js';
import { request, type Packet } from '../../core/client/protocol/packet.js';
import type { Rig } from './rig.js';
import { atOnce, bytes } from './row.js';

/** Offsets in a buffer of libcpg. */
const [ADDRESS, LENGTH, DATA] = [8, 48, 56];

/** Sends the requests of libcpg's zero-copy calls, which the library for Node.js lacks. */
export async function sendZeroCopy(rig: Rig): Promise<void> {
  const connections = await rig.open((options) => connect('cpg', options));
  await atOnce(async (i) => {
    const connection = connections[i]!;
    const ask = async (packet: Packet) => responseBody(await connection.request(packet.bytes), 'zero copy');
    const client = new CpgClient(connection, { clock: nodeClock, pid: process.pid });
    client.listen(() => undefined);
    await client.join(`z${i}`);
    const buffer = Buffer.alloc(DATA + (i % 10 ? 2 ** 16 : FRAGMENT_LIMIT));
    buffer.writeUInt32LE(buffer.length - DATA, LENGTH);
    const path = `/dev/shm/corosync_zerocopy-${randomBytes(3).toString('hex')}`;
    const file = await open(path, 'wx+', 0o600);
    await file.write(buffer);
    await ask(request(RequestId.ZERO_COPY_ALLOCATE, 152).u64(16, buffer.length).put(24, bytes(path)));
    await file.read(buffer, 0, DATA, 0);
    await file.close();
    const address = buffer.subarray(ADDRESS, ADDRESS + 8);
    await ask(request(RequestId.ZERO_COPY_EXECUTE, 24).put(16, address));
    await ask(request(RequestId.ZERO_COPY_FREE, 32).put(24, address));
  });
  for (const connection of connections) connection.close();
}
