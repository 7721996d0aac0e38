import { createHmac } from 'node:crypto';
import { request as httpsRequest } from 'node:https';
import { attempt } from '../../../base/errors.js';
import { http } from '../../../platform/http.js';

/** The timeout for a receiver's response. */
const RESPONSE_TIMEOUT_MS = 10_000;

/** A receiver's response. */
export interface Answer {
  readonly status: number;
  /** The Retry-After header, in seconds. */
  readonly retryAfter?: number;
}

/** Validates a webhook URL. Its errors show at most the host, because the path may be secret. */
export function parseWebhook(text: string): URL {
  const url = attempt(() => new URL(text));
  if (url === undefined) throw new Error('the webhook is not a valid URL: give https://HOST/PATH');
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    throw new Error(`the webhook begins with ${url.protocol}, but must begin with https: or http:`);
  }
  if (url.username !== '' || url.password !== '') {
    throw new Error(
      `the webhook of ${url.host} has a user name or password: sign events with --webhook-secret-file instead`,
    );
  }
  return url;
}

/**
 * The headers of Standard Webhooks: id, time, and, if there is a secret, `v1,` and the HMAC-SHA256 of `ID.TIME.BODY` in base64.
 */
export function signedHeaders(id: string, seconds: number, body: string, secret?: Uint8Array): Record<string, string> {
  const headers = { 'webhook-id': id, 'webhook-timestamp': `${seconds}` };
  if (secret === undefined) return headers;
  const signature = createHmac('sha256', secret).update(`${id}.${seconds}.${body}`).digest('base64');
  return { ...headers, 'webhook-signature': `v1,${signature}` };
}

/** The secret in a file's text: `whsec_` and base64, or the text itself. */
export function parseSecret(text: string): Uint8Array {
  const word = text.trim();
  const secret = word.startsWith('whsec_') ? Buffer.from(word.slice(6), 'base64') : Buffer.from(word);
  if (secret.length < 16) {
    throw new Error('it has fewer than 16 bytes: echo "whsec_$(openssl rand -base64 32)" generates a suitable secret');
  }
  return secret;
}

/** Posts JSON directly to the host, without a proxy and without following redirects. Rejects on timeout. */
export function post(
  url: URL,
  body: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const bytes = Buffer.from(body);
    const send = url.protocol === 'https:' ? httpsRequest : http.request;
    const late = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
    const request = send(url, {
      method: 'POST',
      agent: false,
      signal: AbortSignal.any([signal, late]),
      headers: {
        ...headers,
        'content-type': 'application/json',
        'content-length': bytes.length,
        'user-agent': 'Chorale',
      },
    });
    request.on('error', (error) =>
      reject(late.aborted ? new Error(`it has not answered for ${RESPONSE_TIMEOUT_MS / 1000} s`) : error),
    );
    request.on('response', (response) => {
      const retryAfter = Number(response.headers['retry-after']);
      resolve({ status: response.statusCode!, ...(retryAfter > 0 && { retryAfter }) });
      // The body is not needed, and may be endless.
      response.destroy();
    });
    request.end(bytes);
  });
}
