import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { attempt, messageOf } from '../../../base/errors.js';
import { TooLargeError } from '../../../platform/text/errors.js';
import { MAX_FILE_BYTES, readFileUpTo } from '../../../platform/text/read-file.js';
import { decodeText } from '../../../base/text-encoding.js';
import type { HttpConfig, HttpTlsConfig } from '../../config/model.js';

const MIN_TOKEN_LENGTH = 16;
const FOREIGN_COMMENT = /^(\/\/|--|;)/;
const BLOCK_COMMENT = /^(\/\*|<!--)/;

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

/** One on each line. Throws an Error that gives the remedy. */
export function readTokens(directive: string, file: string): string[] {
  const lines = readLines(directive, file);
  const others = lines.filter((line) => !isToken(line));
  // The lines within it would be tokens.
  if (others.some((line) => BLOCK_COMMENT.test(line)))
    throw new Error(`${directive}: ${file} has a block comment: begin each of its lines with "#" instead`);
  if (others.every((line) => isIgnored(line) || FOREIGN_COMMENT.test(line))) return lines.filter(isToken);
  throw notAToken(directive, file);
}

/** The numbers of the lines whose tokens begin like a comment, as a random one may. `readTokens` reports an unreadable file. */
export function commentLikeLines(file: string): number[] {
  return (attempt(() => readLines('', file)) ?? []).flatMap((line, at) =>
    isToken(line) && (FOREIGN_COMMENT.test(line) || BLOCK_COMMENT.test(line)) ? [at + 1] : [],
  );
}

function readLines(directive: string, file: string): string[] {
  const bytes = read(directive, file);
  try {
    return decodeText(bytes)
      .split(/\r\n?|\n/)
      .map((line) => line.trim());
  } catch (cause) {
    throw new Error(`${directive}: ${file}: ${messageOf(cause)}`, { cause });
  }
}

function isToken(line: string): boolean {
  return line.length >= MIN_TOKEN_LENGTH && /^[\x21-\x7e]+$/.test(line) && !isIgnored(line);
}

/** A comment, an empty line, or a separator such as "-----", which anyone could guess. */
function isIgnored(line: string): boolean {
  return /^#|^[-=_*~+/.; ]*$/.test(line);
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
    return Buffer.from(readFileUpTo(file, MAX_FILE_BYTES));
  } catch (error) {
    const remedy =
      error instanceof TooLargeError ? 'name another file' : 'create the file and make it readable for the daemon';
    throw new Error(`${directive}: ${messageOf(error)}: ${remedy}`, { cause: error });
  }
}
