import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import { isLoopback } from '../../config/http.js';
import type { ClusterConfig, HttpConfig, HttpTlsConfig } from '../../config/model.js';

const MIN_TOKEN_LENGTH = 16;

export interface TlsFiles {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca?: Buffer;
}

/** Reads a bearer token. Throws an Error that gives the remedy. */
export function readToken(file: string, directive = 'http_token_file'): string {
  return checkedToken(read(`system.${directive}`, file).toString('utf8').trim(), `system.${directive}`, file);
}

/** Tokens are compared by their hashes, which have one length. */
export function digestOf(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

/**
 * The hashes of the tokens of the `access` sections. A file has one on each line, so that a new token can overlap with the old one.
 * Throws an Error if a file is unusable, if a token has two meanings, or if tokens would cross the network unencrypted.
 */
export function readAccessTokens({
  access = [],
  system: { http },
}: ClusterConfig): { file: string; digests: Buffer[] }[] {
  const files = access.flatMap(({ tokenFile }) => tokenFile ?? []);
  if (http === undefined || files.length === 0) return [];
  if (http.tls === undefined && !isLoopback(http.host)) {
    throw new Error(
      `access.token_file: other hosts can reach system.http at ${http.host}, so tokens and data need TLS: set system.http_cert_file and http_key_file, or use 127.0.0.1, and restart the node`,
    );
  }
  const fileOf = new Map<string, string>();
  if (http.tokenFile) fileOf.set(readToken(http.tokenFile), http.tokenFile);
  if (http.adminTokenFile) fileOf.set(readToken(http.adminTokenFile, 'http_admin_token_file'), http.adminTokenFile);
  return files.map((file) => {
    const lines = read('access.token_file', file).toString('utf8').trim().split('\n');
    const tokens = new Set(lines.map((line) => line.trim()).filter((line, at) => line !== '' || at === 0));
    for (const token of tokens) {
      const other = fileOf.get(checkedToken(token, 'access.token_file', file));
      if (other !== undefined) {
        throw new Error(
          `access.token_file: ${file} has a token of ${other}: generate another one with "openssl rand -hex 32"`,
        );
      }
      fileOf.set(token, file);
    }
    return { file, digests: Array.from(tokens, digestOf) };
  });
}

function checkedToken(token: string, directive: string, file: string): string {
  if (token.length >= MIN_TOKEN_LENGTH && /^[\x21-\x7e]+$/.test(token)) return token;
  throw new Error(
    `${directive}: ${file} does not contain a token of ${MIN_TOKEN_LENGTH} or more printable ASCII characters: generate one with "openssl rand -hex 32"`,
  );
}

export function readTls({ certFile, keyFile, caFile }: HttpTlsConfig): TlsFiles {
  return {
    cert: read('system.http_cert_file', certFile),
    key: read('system.http_key_file', keyFile),
    ...(caFile !== undefined && { ca: read('system.http_ca_file', caFile) }),
  };
}

/** Throws an Error if a configured token or certificate file is unusable. */
export function checkHttpFiles({ tokenFile, adminTokenFile, tls }: HttpConfig): void {
  const token = tokenFile && readToken(tokenFile);
  if (adminTokenFile !== undefined && readToken(adminTokenFile, 'http_admin_token_file') === token) {
    throw new Error(
      'system.http_admin_token_file has the same token as http_token_file: generate another one with "openssl rand -hex 32"',
    );
  }
  if (tls === undefined) return;
  const files = readTls(tls);
  try {
    process.getBuiltinModule('node:tls').createSecureContext({ ...files });
  } catch (error) {
    throw new Error(
      `system.http_cert_file, http_key_file, http_ca_file: not a PEM certificate with its key: ${messageOf(error)}`,
      { cause: error },
    );
  }
}

function read(directive: string, file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new Error(`${directive}: ${messageOf(error)}: create the file and make it readable for the daemon`, {
      cause: error,
    });
  }
}
