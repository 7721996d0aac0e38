import { isIPv6, Socket, type Server, type SocketConstructorOpts } from 'node:net';
import { withScope } from '../../../base/ip-address.js';
import { attempt } from '../../../base/errors.js';
import { loadNative } from '../../../platform/native.js';
import type { FailureDetectorLink } from './options.js';

/** Connects to a peer's port on a link. The packets have the link's DSCP from the SYN on. */
export function connectOn(link: FailureDetectorLink, address: string): Socket {
  const { localAddress, port } = link;
  return markedSocket(link).connect({ host: withScope(address, localAddress), port, localAddress });
}

function markedSocket({ localAddress, dscp }: FailureDetectorLink): Socket {
  if (!dscp) return new Socket();
  const fd = attempt(() => loadNative().openTcpSocket(isIPv6(localAddress)));
  // Without a free descriptor the connection fails with an event, and is retried.
  if (fd === undefined) return new Socket();
  loadNative().setTypeOfService(fd, dscp << 2);
  // Node.js would start to read from a given descriptor at once, which fails before the connection exists.
  return new Socket({ fd, manualStart: true } as SocketConstructorOpts);
}

/** Sets the link's DSCP on a listening socket, or on a connection that it may have accepted before that. */
export function mark(socket: Server | Socket, { dscp }: FailureDetectorLink): void {
  const fd = (socket as { _handle?: { fd: number } })._handle?.fd;
  if (dscp && fd !== undefined) loadNative().setTypeOfService(fd, dscp << 2);
}
