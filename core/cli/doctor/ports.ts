import { createSocket } from 'node:dgram';
import { isIPv6, type Socket } from 'node:net';
import { withScope } from '../../base/ip-address.js';
import { BANNER, REPORT_REQUEST } from '../../totem/net/failure-detector/liveness-connections.js';
import { connectTo, probePeer, type Route } from '../../platform/peer-probe.js';

/** `refused` and `unreachable` are ICMP errors or a reset, from the host or from a firewall. */
export type NoAnswer = 'refused' | 'unreachable' | 'silent';

export type TcpAnswer =
  /** `line` is missing if the daemon is stalled. */
  | { readonly kind: 'chorale'; readonly line?: string }
  /** The connection was accepted, and closed or left open without a banner. */
  | { readonly kind: 'closed' | 'mute' | NoAnswer }
  | { readonly kind: 'local-error'; readonly cause: Error };

const TCP_TIMEOUT_MS = 3000;
const MAX_REPORT_CHARACTERS = 1024 * 1024;
const UDP_TIMEOUT_MS = 3500;
/** Linux sends one ICMP error a second to a host. */
const UDP_INTERVAL_MS = 1100;

/** Asks the daemon on a node for its report. */
export async function askDaemon(route: Route): Promise<TcpAnswer> {
  const probe = await probePeer(connectTo(route), TCP_TIMEOUT_MS);
  if (probe.kind === 'listening') return askListener(probe.socket.setEncoding('utf8'));
  return probe.kind === 'silent' ? { kind: probe.isReported ? 'unreachable' : 'silent' } : probe;
}

function askListener(socket: Socket): Promise<TcpAnswer> {
  return new Promise((resolve) => {
    let received = '';
    const finish = (otherwise: 'closed' | 'mute'): void => {
      clearTimeout(timer);
      socket.destroy();
      const [, line, rest] = received.split('\n');
      if (!received.startsWith(BANNER)) resolve({ kind: otherwise });
      else resolve({ kind: 'chorale', ...(rest !== undefined && { line: line! }) });
    };
    const timer = setTimeout(() => finish('mute'), TCP_TIMEOUT_MS);
    socket.on('data', (text: string) => {
      received += text;
      if (received === BANNER) socket.write(REPORT_REQUEST);
      else if (received.length > MAX_REPORT_CHARACTERS) finish('mute');
    });
    socket.on('end', () => finish('closed'));
    socket.on('error', () => finish('closed'));
  });
}

/**
 * Sends empty datagrams to a ring's port. Chorale and Kronosnet ignore them, so `silent` means that a daemon listens or that a firewall
 * drops them.
 */
export function knockAtRingPort({ localAddress, address, port }: Route): Promise<NoAnswer> {
  return new Promise((resolve) => {
    const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    let repeat: NodeJS.Timeout | undefined;
    let isFinished = false;
    const finish = (answer: NoAnswer): void => {
      if (isFinished) return;
      isFinished = true;
      clearTimeout(timer);
      clearInterval(repeat);
      socket.close();
      resolve(answer);
    };
    const timer = setTimeout(() => finish('silent'), UDP_TIMEOUT_MS);
    const send = (): void => socket.send(Buffer.alloc(0), (error) => error && finish(noAnswer(error)));
    socket.on('error', (error) => finish(noAnswer(error)));
    socket.on('connect', () => {
      send();
      repeat = setInterval(send, UDP_INTERVAL_MS);
    });
    socket.bind({ address: localAddress }, () => socket.connect(port, withScope(address, localAddress)));
  });
}

function noAnswer({ code }: NodeJS.ErrnoException): NoAnswer {
  return code === 'ECONNREFUSED' ? 'refused' : 'unreachable';
}
