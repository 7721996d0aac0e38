import { readFileSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import type { HttpConfig, HttpTlsConfig } from '../../config/model.js';

const MIN_TOKEN_LENGTH = 16;

export interface TlsFiles {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca?: Buffer;
}

/** Reads a bearer token. Throws an Error that gives the remedy. */
export function readToken(file: string, directive = 'http_token_file'): string {
  const token = read(directive, file).toString('utf8').trim();
  if (token.length >= MIN_TOKEN_LENGTH && /^[\x21-\x7e]+$/.test(token)) return token;
  throw new Error(
    `system.${directive}: ${file} does not contain a token of ${MIN_TOKEN_LENGTH} or more printable ASCII characters: generate one with "openssl rand -hex 32"`,
  );
}

export function readTls({ certFile, keyFile, caFile }: HttpTlsConfig): TlsFiles {
  return {
    cert: read('http_cert_file', certFile),
    key: read('http_key_file', keyFile),
    ...(caFile !== undefined && { ca: read('http_ca_file', caFile) }),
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
    throw new Error(`system.${directive}: ${messageOf(error)}: create the file and make it readable for the daemon`, {
      cause: error,
    });
  }
}
