import { resolve } from 'node:path';
import { ipBytes } from '../../base/ip-bytes.js';
import type { Report } from './errors.js';
import type { HttpConfig } from './model.js';
import type { ConfigStore } from './store.js';

const PLACE = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/;
const KEY = 'system.http';

export const HTTP_DEFAULTS = { requestRate: 1000, idempotencyTimeoutMs: 3_600_000 } as const;

/** Reads and checks the HTTP settings. A non-loopback address requires authentication. */
export function httpOf(store: ConfigStore, workingDirectory: string, report: Report): HttpConfig | undefined {
  const value = store.string(KEY);
  if (value === undefined || value === 'no') return undefined;
  const problem = (text: string): undefined => void report.problem('parse', store.placeOf(KEY), text);

  const [, v6, name = '', digits] = PLACE.exec(value) ?? [];
  const host = v6 ?? (name === 'localhost' ? '127.0.0.1' : name);
  const port = Number(digits);
  if (ipBytes(host) === undefined || !(port >= 1 && port <= 65535)) {
    return problem('must be an address and a port, as 127.0.0.1:9165 or [::1]:9165; or "no"');
  }
  const fileOf = (key: string): string | undefined => {
    const path = store.string(`${KEY}_${key}_file`);
    return path === undefined ? undefined : resolve(workingDirectory, path);
  };
  const tokenFile = fileOf('token');
  const adminTokenFile = fileOf('admin_token');
  if (adminTokenFile !== undefined && tokenFile === undefined) {
    return problem('http_admin_token_file needs http_token_file too: name a file with another token, for reading');
  }
  const [certFile, keyFile, caFile] = ['cert', 'key', 'ca'].map(fileOf);
  const tls = certFile && keyFile ? { certFile, keyFile, ...(caFile && { caFile }) } : undefined;
  if (tls === undefined && (certFile || keyFile || caFile)) {
    return problem('certificates need both http_cert_file and http_key_file: add what is missing');
  }
  if (!isLoopback(host) && tokenFile === undefined && tls?.caFile === undefined) {
    return problem(
      'other hosts can reach this address, so it needs authentication: set a bearer token (http_token_file) or a ' +
        'CA for client certificates (http_ca_file), or use 127.0.0.1',
    );
  }
  const requestRate = store.number(`${KEY}_request_rate`);
  const idempotencyTimeoutMs = store.number(`${KEY}_idempotency_timeout`);
  return {
    host,
    port,
    ...(requestRate !== undefined && { requestRate }),
    ...(idempotencyTimeoutMs !== undefined && { idempotencyTimeoutMs }),
    ...(tokenFile !== undefined && { tokenFile }),
    ...(adminTokenFile !== undefined && { adminTokenFile }),
    ...(tls !== undefined && { tls }),
  };
}

export function isLoopback(host: string): boolean {
  const bytes = ipBytes(host);
  if (bytes?.length === 4) return bytes[0] === 127;
  return bytes !== undefined && bytes.every((byte, at) => byte === (at === 15 ? 1 : 0));
}
