import type { IncomingMessage } from 'node:http';
import { messageOf } from '../../../../../base/errors.js';
import { ClusterError } from '../../../../../client/protocol/cluster-error.js';
import { parseJsonInput } from '../../../protocol/json-input.js';
import { invalid, type JsonValue } from '../../../protocol/values.js';

/** The largest value fits in base64. */
export const MAX_BODY_BYTES = 2 * 1024 * 1024;
/** The type of a form is the default of curl and urllib, so it counts as no type. */
const JSON_TYPES = ['application/json', 'application/x-www-form-urlencoded', ''];
const utf8 = new TextDecoder('utf-8', { fatal: true });

/** It is 0 for a chunked body. Throws if it announces too many. */
export function announcedBytes({ headers }: IncomingMessage): number {
  const bytes = Number(headers['content-length'] ?? 0);
  if (bytes > MAX_BODY_BYTES) throw tooLarge();
  return bytes;
}

/**
 * The rest of a refused body is discarded, since closing the connection could destroy the reply.
 * @param reserve gets the length so far, and throws if there is no room for it
 */
export function readBody(request: IncomingMessage, reserve: (bytes: number) => void): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    request.on('data', (chunk: Buffer) => {
      length += chunk.length;
      try {
        if (length > MAX_BODY_BYTES) throw tooLarge();
        reserve(length);
        chunks.push(chunk);
      } catch (error) {
        request.removeAllListeners('data').removeAllListeners('end');
        chunks.length = 0;
        reject(error);
      }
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
  try {
    return parseJsonInput(utf8.decode(body)) as JsonValue;
  } catch (error) {
    throw error instanceof ClusterError ? error : invalid(`the body is not JSON in UTF-8: ${messageOf(error)}`);
  }
}

function tooLarge(): ClusterError {
  return new ClusterError('TOO_LARGE', `the body exceeds the limit of ${MAX_BODY_BYTES} bytes (2 MiB)`);
}
