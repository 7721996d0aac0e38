import { connect, type Socket } from 'node:net';
import { withScope } from '../base/ip-address.js';

/** The two ends of one link to one node. */
export interface Route {
  readonly localAddress: string;
  readonly address: string;
  readonly port: number;
}

export type Probe =
  /** The caller closes the socket. */
  | { readonly kind: 'listening'; readonly socket: Socket }
  | { readonly kind: 'refused' }
  /** The host is off, or behind a firewall or a broken path. `isReported`: by an ICMP error, not a timeout. */
  | { readonly kind: 'silent'; readonly isReported: boolean }
  /** Says nothing about the peer. */
  | { readonly kind: 'local-error'; readonly cause: Error };

const ICMP_ERRORS = new Set<unknown>(['EHOSTUNREACH', 'EHOSTDOWN', 'ENETUNREACH', 'EACCES']);

export function connectTo({ localAddress, address, port }: Route): Socket {
  return connect({ host: withScope(address, localAddress), port, localAddress });
}

/** Tells from a connecting socket whether a program listens on the peer's TCP port. */
export function probePeer(socket: Socket, timeoutMs: number): Promise<Probe> {
  return new Promise((resolve) => {
    const finish = (probe: Probe): void => {
      clearTimeout(timer);
      if (probe.kind !== 'listening') socket.destroy();
      resolve(probe);
    };
    // After a pause of this process, timers expire before the socket's events are read.
    const expire = () => setImmediate(() => socket.connecting && finish({ kind: 'silent', isReported: false }));
    const timer = setTimeout(expire, timeoutMs).unref();
    socket.on('connect', () => finish({ kind: 'listening', socket }));
    socket.on('error', (error) => finish(failedProbe(error)));
  });
}

function failedProbe(cause: NodeJS.ErrnoException): Probe {
  const { code, syscall, message } = cause;
  if (code === 'ECONNREFUSED') return { kind: 'refused' };
  if (code === 'ETIMEDOUT') return { kind: 'silent', isReported: false };
  // A missing route has the codes of ICMP errors too. Node.js names the local end only if the call itself has failed.
  const wasSent = syscall === 'connect' && !message.includes(' - Local (');
  return wasSent && ICMP_ERRORS.has(code) ? { kind: 'silent', isReported: true } : { kind: 'local-error', cause };
}
