import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { endianness } from 'node:os';
import { ipBytes } from '../../../../base/ip-bytes.js';

/** The columns of /proc/net/tcp. */
const [LOCAL, REMOTE, UID, INODE] = [1, 2, 7, 9];
const IPV4_MAPPED = Buffer.from('00000000000000000000ffff', 'hex');

type Connection = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>;

/** The user who owns the other end of a TCP connection. Undefined unless that end is open on this host. */
export async function peerUidOf(connection: Connection): Promise<number | undefined> {
  const peer = spellingsOf(connection.remoteAddress, connection.remotePort);
  const own = spellingsOf(connection.localAddress, connection.localPort);
  for (const name of ['tcp', 'tcp6']) {
    const table = await readFile(`/proc/net/${name}`, 'latin1').catch(() => '');
    for (const line of table.split('\n')) {
      const row = line.trim().split(/ +/);
      // A socket that its process has closed has no inode, and may be shown as root's.
      if (peer.includes(row[LOCAL]!) && own.includes(row[REMOTE]!) && row[INODE] !== '0') return Number(row[UID]);
    }
  }
  return undefined;
}

/** An endpoint as the kernel prints it. An IPv6 socket can connect to an IPv4 address too. */
function spellingsOf(address = '', port = 0): string[] {
  const bytes = ipBytes(address);
  if (bytes === undefined) return [];
  const forms = bytes.length === 4 ? [Buffer.from(bytes), Buffer.concat([IPV4_MAPPED, bytes])] : [Buffer.from(bytes)];
  return forms.map((form) => {
    const words = endianness() === 'LE' ? form.swap32() : form;
    return `${words.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
  });
}
