import { constants, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Server, TLSSocket, TlsOptions } from 'node:tls';
import { attempt } from '../../../base/errors.js';

/*
 * The channel between a joining host and a node: TLS 1.3 with an external pre-shared key (RFC 8446, psk_dhe_ke), then lines of JSON.
 * A token is the key's identity and the key, in hexadecimal.
 */

export const DEFAULT_JOIN_PORT = 5421;
/** Node.js binds a pre-shared key to SHA-256, which rules out the suite with SHA-384. */
const TLS_OPTIONS = {
  minVersion: 'TLSv1.3',
  ciphers: 'TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256',
  // No certificate is trusted.
  ca: [],
} satisfies TlsOptions;
/** Loaded on demand, since every managed daemon imports this file. */
const tls = () => process.getBuiltinModule('node:tls');

export interface JoinToken {
  /** Public: TLS sends it unencrypted. */
  readonly identity: string;
  readonly key: Uint8Array;
}

export function newToken(): JoinToken {
  return { identity: randomBytes(4).toString('hex'), key: new Uint8Array(randomBytes(16)) };
}

export function formatToken({ identity, key }: JoinToken): string {
  return `${identity}.${Buffer.from(key).toString('hex')}`;
}

export function parseToken(text: string): JoinToken | undefined {
  const [, identity, key] = /^([0-9a-f]{8})\.([0-9a-f]{32})$/.exec(text.trim().toLowerCase()) ?? [];
  return identity === undefined ? undefined : { identity, key: Buffer.from(key!, 'hex') };
}

/** Without a certificate and session tickets, only a token can complete a handshake. */
export function tokenServer(pskCallback: (socket: TLSSocket, identity: string) => Uint8Array | null): Server {
  return tls().createServer({ ...TLS_OPTIONS, secureOptions: constants.SSL_OP_NO_TICKET, pskCallback });
}

/** Resolves once both sides have proved to have the token. */
export async function connectWithToken(
  socket: Socket,
  { identity, key }: JoinToken,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const pskCallback = () => ({ identity, psk: key });
  const secure = tls().connect({ ...TLS_OPTIONS, socket, pskCallback, checkServerIdentity: () => undefined });
  secure.on('error', () => undefined);
  await once(secure, 'secureConnect', { signal });
  // The environment can weaken the options, but not this check. OpenSSL reports a pre-shared key as a resumed session.
  if (!secure.isSessionReused() || secure.getPeerX509Certificate() !== undefined) throw new Error('a certificate');
  return secure;
}

/** The messages of the joining host, in this order. */
export type JoinerMessage =
  /** `addresses` is by link number, and empty where the cluster has no link. */
  | { readonly kind: 'request'; readonly name: string; readonly addresses: readonly string[] }
  /** The host has stopped waiting for its vote. Closing the connection means the same. */
  | { readonly kind: 'cancel' };

export interface SharedFile {
  readonly path: string;
  /** In base64. */
  readonly bytes: string;
  /** A key must be the same on all nodes, but a host may have a token of its own. */
  readonly isKey: boolean;
}

/** The messages of the node, in this order. `refused` can replace any of them, and ends the exchange. */
export type SponsorMessage =
  /** The node's own addresses, as in `request`. */
  | { readonly kind: 'offer'; readonly clusterName: string; readonly addresses: readonly string[] }
  /** The file and the key, in base64. */
  | {
      readonly kind: 'accepted';
      readonly nodeId: number;
      readonly text: string;
      readonly key?: string;
      readonly files?: readonly SharedFile[];
    }
  | { readonly kind: 'cancelled'; readonly hasJoined: boolean }
  | { readonly kind: 'refused'; readonly reason: string; readonly code?: string | undefined };

export function sendLine(socket: Socket, message: object): void {
  socket.write(`${JSON.stringify(message)}\n`);
}

/** Calls `listener` with each message. Destroys the socket after `maxBytes` in all, or at a line that is not a JSON object. */
export function readLines(socket: Socket, maxBytes: number, listener: (message: object) => void): void {
  let rest = '';
  let total = 0;
  socket.setEncoding('utf8').on('data', (chunk: string) => {
    total += chunk.length;
    if (total > maxBytes) return void socket.destroy();
    const lines = (rest + chunk).split('\n');
    rest = lines.pop()!;
    for (const line of lines) {
      const message = objectOf(line);
      if (message === undefined) return void socket.destroy();
      listener(message);
    }
  });
}

function objectOf(line: string): object | undefined {
  const value = attempt((): unknown => JSON.parse(line));
  return typeof value === 'object' && value !== null ? value : undefined;
}
