import { isIPv6, Socket } from 'node:net';
import type { Server, SocketConstructorOpts } from 'node:net';
import { loadNative } from '../../platform/native.js';
import type { FailureDetectorLink } from './options.js';

/** A socket that is not connected yet, and whose packets have the link's DSCP from the SYN on. */
export function markedSocket({ localAddress, dscp }: FailureDetectorLink): Socket {
  if (!dscp) return new Socket();
  const native = loadNative();
  let fd: number;
  try {
    fd = native.openTcpSocket(isIPv6(localAddress));
  } catch {
    // Without a free descriptor the connection fails with an event, and is retried.
    return new Socket();
  }
  native.setTypeOfService(fd, dscp << 2);
  // Node.js would start to read from a given descriptor at once, which fails before the connection exists.
  return new Socket({ fd, manualStart: true } as SocketConstructorOpts);
}

/** Sets the link's DSCP on a listening socket, or on a connection that it may have accepted before that. */
export function mark(socket: Server | Socket, { dscp }: FailureDetectorLink): void {
  const fd = (socket as { _handle?: { fd: number } })._handle?.fd;
  if (dscp && fd !== undefined) loadNative().setTypeOfService(fd, dscp << 2);
}
