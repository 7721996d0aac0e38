import type { IncomingMessage } from 'node:http';
import { messageOf } from '../../../../base/errors.js';
import { ClusterError } from '../../../../protocol/cluster-error.js';
import { invalid } from '../../../protocol/values.js';
import type { JsonValue } from '../../../protocol/values.js';

/** The largest value fits in base64. */
export const MAX_BODY_BYTES = 2 * 1024 * 1024;
/** The type of a form is the default of curl and urllib, so it counts as no type. */
const JSON_TYPES = ['application/json', 'application/x-www-form-urlencoded', ''];
const utf8 = new TextDecoder('utf-8', { fatal: true });

/** The most bytes that the body can have. Throws if it announces too many. */
export function announcedBytes({ headers }: IncomingMessage): number {
  const bytes = headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : MAX_BODY_BYTES;
  if (bytes > MAX_BODY_BYTES) throw tooLarge();
  return bytes;
}

/** The rest of a body that is too long is discarded, since closing the connection could destroy the reply. */
export function readBody(request: IncomingMessage): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    request.on('data', (chunk: Buffer) => {
      length += chunk.length;
      if (length <= MAX_BODY_BYTES) return void chunks.push(chunk);
      request.removeAllListeners('data').removeAllListeners('end');
      chunks.length = 0;
      reject(tooLarge());
    });
    request.on('end', () => resolve(Buffer.concat(chunks)));
    request.on('error', () => reject(invalid('the body is incomplete')));
  });
}

/** Bytes or a JSON value, by the content type. Undefined for an empty body that is not bytes. */
export function decodeBody(body: Uint8Array, contentType = ''): JsonValue | Uint8Array | undefined {
  const type = contentType.split(';')[0]!.trim().toLowerCase();
  if (type === 'application/octet-stream') return body;
  if (body.length === 0) return undefined;
  if (JSON_TYPES.includes(type)) return parseJson(body);
  const remedy = 'send application/json, or application/octet-stream for bytes';
  throw new ClusterError('UNSUPPORTED_MEDIA_TYPE', `the body has the type ${type}: ${remedy}`);
}

function parseJson(body: Uint8Array): JsonValue {
  let text: string;
  let value: JsonValue;
  try {
    text = utf8.decode(body);
    value = JSON.parse(text) as JsonValue;
  } catch (error) {
    throw invalid(`the body is not JSON in UTF-8: ${messageOf(error)}`);
  }
  if (/\d{16}/.test(text)) checkIntegers(text);
  return value;
}

/** Callers in other languages have integers of 64 bits, which JSON.parse would silently round. */
function checkIntegers(json: string): void {
  let isInString = false;
  for (const [token] of json.matchAll(/\\.|"|\d[\d.eE+-]*/g)) {
    if (token === '"') isInString = !isInString;
    else if (!isInString && /^\d{16,}$/.test(token) && String(Number(token)) !== token)
      throw invalid(`the integer ${token.slice(0, 40)} would lose digits as a JavaScript number: send it as a string`);
  }
}

function tooLarge(): ClusterError {
  return new ClusterError('TOO_LARGE', `the body exceeds the limit of ${MAX_BODY_BYTES} bytes (2 MiB)`);
}
