import { timingSafeEqual } from 'node:crypto';
import { statSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { ipBytes } from '../../../../base/ip-bytes.js';
import type { HttpConfig } from '../../../config/model.js';
import { digestOf, readToken } from '../secrets.js';
import type { Daemon } from './daemon-port.js';
import { textReply, type Reply } from './replies.js';
import { peerUidOf } from './socket-owner.js';

const CHALLENGE = { 'www-authenticate': 'Bearer' };

/** Authorizes reads and operations. */
export class Access {
  /** By file. */
  private readonly tokens = new Map<string, { readonly changedMs: number; readonly digest: Buffer }>();
  private readonly peers = new WeakMap<Socket, number>();

  constructor(
    private readonly config: HttpConfig,
    private readonly daemon: Daemon,
  ) {}

  /** Undefined if the request may read. The TLS handshake has already rejected a client without a required certificate. */
  checkRead(request: IncomingMessage): Reply | undefined {
    const { tokenFile, adminTokenFile, tls } = this.config;
    if (tokenFile !== undefined) {
      if (this.hasToken(request, tokenFile) || this.hasToken(request, adminTokenFile)) return undefined;
      return textReply(401, 'this needs the token of system.http_token_file: "Authorization: Bearer TOKEN"', CHALLENGE);
    }
    if (tls?.caFile !== undefined || isAddressOrLocalhost(request.headers.host)) return undefined;
    // DNS rebinding: any web site could point its own name at this address and read it through the browser.
    return textReply(403, 'request this page by IP address or as localhost');
  }

  /** Undefined if a request that has passed `checkRead` may also read what applications have named, such as keys and queues. */
  async checkNames({ socket }: IncomingMessage): Promise<Reply | undefined> {
    if (this.config.tokenFile !== undefined || this.config.tls?.caFile !== undefined) return undefined;
    const uid = this.peers.get(socket) ?? (await peerUidOf(socket));
    if (uid !== undefined) {
      this.peers.set(socket, uid);
      if (uid === 0 || uid === process.getuid?.()) return undefined;
      if (await this.daemon.ask('isOperator', uid).catch(() => false)) return undefined;
    }
    const remedy = 'ask as root or a user of a uidgid section, or set system.http_token_file';
    return textReply(403, `only operators may see the applications' names and data: ${remedy}`);
  }

  checkWrite(request: IncomingMessage): Reply | undefined {
    if (this.config.adminTokenFile === undefined) {
      return textReply(403, 'operations need a token: set system.http_admin_token_file');
    }
    if (isCrossOrigin(request, this.config)) return textReply(403, 'cross-origin requests may not start operations');
    // Checked first, so that the same token in both files allows no operations.
    if (this.hasToken(request, this.config.tokenFile)) {
      return textReply(403, 'this token allows reading only: operations need that of system.http_admin_token_file');
    }
    if (this.hasToken(request, this.config.adminTokenFile)) return undefined;
    return textReply(
      401,
      'this needs the token of system.http_admin_token_file: "Authorization: Bearer TOKEN"',
      CHALLENGE,
    );
  }

  /** Checks the file on every request, so that a new token takes effect at once. */
  private hasToken(request: IncomingMessage, file: string | undefined): boolean {
    if (file === undefined) return false;
    const changedMs = statSync(file).mtimeMs;
    if (this.tokens.get(file)?.changedMs !== changedMs) {
      const directive = file === this.config.tokenFile ? 'http_token_file' : 'http_admin_token_file';
      this.tokens.set(file, { changedMs, digest: digestOf(readToken(file, directive)) });
    }
    return timingSafeEqual(digestOf(bearerToken(request)), this.tokens.get(file)!.digest);
  }
}

/** Empty if the request has none. */
export function bearerToken({ headers }: IncomingMessage): string {
  return /^Bearer +(\S+) *$/i.exec(headers.authorization ?? '')?.[1] ?? '';
}

/** Whether a browser has sent the request for a page of another origin. Behind a proxy, only the browser knows the server's origin. */
export function isCrossOrigin({ headers }: IncomingMessage, { tls }: HttpConfig): boolean {
  const { origin, host, 'sec-fetch-site': site } = headers;
  if (site !== undefined) return site !== 'same-origin';
  return origin !== undefined && origin !== `${tls === undefined ? 'http' : 'https'}://${host}`;
}

/** Whether a Host header is an IP address or localhost. */
function isAddressOrLocalhost(host = ''): boolean {
  const name = host.replace(/:\d+$/, '');
  return name.toLowerCase() === 'localhost' || ipBytes(name.replace(/^\[(.*)\]$/, '$1')) !== undefined;
}
