import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import type { HttpConfig, HttpTlsConfig } from '../../config/model.js';

const MIN_TOKEN_LENGTH = 16;

export interface TlsFiles {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca?: Buffer;
}

/** Reads a file with one bearer token. Throws an Error that gives the remedy. */
export function readToken(file: string, directive = 'http_token_file'): string {
  const [token, second] = readTokens(`system.${directive}`, file);
  if (token === undefined) throw notAToken(`system.${directive}`, file);
  if (second !== undefined) throw new Error(`system.${directive}: ${file} has several tokens: keep only one`);
  return token;
}

/** One on each line, apart from comments and rules such as "-----". Throws an Error that gives the remedy. */
export function readTokens(directive: string, file: string): string[] {
  const lines = read(directive, file)
    .toString('utf8')
    .split(/[\r\n]/)
    .map((line) => line.trim());
  // The lines within it would be tokens.
  if (lines.some((line) => /^(\/\*|<!--)/.test(line)))
    throw new Error(`${directive}: ${file} has a block comment: begin each of its lines with "#" instead`);
  const tokens = lines.filter((line) => !isComment(line));
  if (tokens.every((token) => token.length >= MIN_TOKEN_LENGTH && /^[\x21-\x7e]+$/.test(token))) return tokens;
  throw notAToken(directive, file);
}

/** A random token may begin like a comment. Two added characters would give base64 none of its usual lengths. */
function isComment(line: string): boolean {
  const hasUsualLength = line.endsWith('=') ? line.length % 4 === 0 : [32, 43, 64].includes(line.length);
  const isBase64 = hasUsualLength && /^(\/\/[a-z\d+][a-z\d+/]+|--\w[\w-]+)=*$/i.test(line);
  const isPassword = /^;\S{15,}$/.test(line) && /[^\w+/=.;*~-]/.test(line);
  return !isBase64 && !isPassword && /^(#|\/\/|;|--)|^[-=_*~+/.; ]*$/.test(line);
}

/** Tokens are compared by their hashes, which have one length. */
export function digestOf(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

function notAToken(directive: string, file: string): Error {
  return new Error(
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

export function checkMonitoringTokens({ tokenFile, adminTokenFile }: HttpConfig): void {
  const token = tokenFile && readToken(tokenFile);
  if (adminTokenFile !== undefined && readToken(adminTokenFile, 'http_admin_token_file') === token) {
    throw new Error(
      'system.http_admin_token_file has the same token as http_token_file: generate another one with "openssl rand -hex 32"',
    );
  }
}

/** Throws an Error if a configured token or certificate file is unusable. */
export function checkHttpFiles(http: HttpConfig): void {
  const { tls } = http;
  checkMonitoringTokens(http);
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
    // A pipe would block the ring.
    if (statSync(file).isFIFO()) throw new Error(`${file} is a pipe`);
    return readFileSync(file);
  } catch (error) {
    throw new Error(`${directive}: ${messageOf(error)}: create the file and make it readable for the daemon`, {
      cause: error,
    });
  }
}
