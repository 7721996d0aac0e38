import { randomBytes } from 'node:crypto';
import { closeSync, readSync, writeSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { attempt } from '../../base/errors.js';
import { loadNative } from '../../platform/native.js';
import { PendingProbes, measurePath, type Path } from './path.js';

const ECHO = {
  4: { request: 8, reply: 0, ipHeaderBytes: 20 },
  6: { request: 128, reply: 129, ipHeaderBytes: 40 },
} as const;
const ICMP_HEADER_BYTES = 8;
const SEQUENCE_AT = 6;
/** Node.js cannot watch a raw socket, so it is polled. */
const POLL_MS = 1;

/** Measures a path with ICMP echo requests, which the peer's kernel answers whatever runs there. */
export async function echoPath(
  localAddress: string,
  address: string,
  interfaceMtu: number,
): Promise<Path | 'silent' | 'not permitted'> {
  let fd: number;
  try {
    fd = loadNative().openEchoSocket(localAddress, address);
  } catch (error) {
    return (error as NodeJS.ErrnoException).syscall === 'socket' ? 'not permitted' : 'silent';
  }
  const { request, reply, ipHeaderBytes } = ECHO[isIPv6(address) ? 6 : 4];
  // A raw socket also receives the replies to other programs.
  const mark = randomBytes(8);
  const pending = new PendingProbes();
  const received = Buffer.alloc(128);
  const read = (): void => {
    // An empty queue and an ICMP error both mean that there is no reply.
    for (let length; (length = attempt(() => readSync(fd, received)) ?? 0) > 0;) {
      // Only a raw IPv4 socket includes the IP header.
      const start = received.subarray(0, length).indexOf(mark) - ICMP_HEADER_BYTES;
      if (start >= 0 && received[start] === reply) pending.answered(received.readUInt16BE(start + SEQUENCE_AT));
    }
  };
  const send = (ipBytes: number, number: number): void => {
    const packet = Buffer.alloc(ipBytes - ipHeaderBytes);
    packet[0] = request;
    packet.writeUInt16BE(number, SEQUENCE_AT);
    mark.copy(packet, ICMP_HEADER_BYTES);
    packet.writeUInt16BE(checksum(packet.subarray(0, ICMP_HEADER_BYTES + mark.length)), 2);
    attempt(() => writeSync(fd, packet));
    read();
  };
  const poll = setInterval(read, POLL_MS);
  try {
    const probe = (ipBytes: number, timeoutMs: number) => pending.ask((number) => send(ipBytes, number), timeoutMs);
    return (await measurePath(probe, interfaceMtu)) ?? 'silent';
  } finally {
    clearInterval(poll);
    closeSync(fd);
  }
}

/** The Internet checksum; the zeros that follow these bytes do not change it. The kernel computes that of ICMPv6. */
function checksum(bytes: Buffer): number {
  let sum = 0;
  for (let at = 0; at < bytes.length; at += 2) sum += bytes.readUInt16BE(at);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return sum ^ 0xffff;
}
