import { writeFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { collectBuffersAfter } from '../../core/platform/buffer-collection.js';
import { addressOf, type LoopbackLayout } from '../../core/platform/loopback-layout.js';
import { retried } from '../coordination/measure.js';
import { MAX_VALUE_BYTES, callersOf, timeCallers, type Row } from './row.js';

const TOKEN = 'b'.repeat(64);

/** A ring reserves four ports, and uses the first. */
const httpPortOf = (port: number): number => port + 1;

/** The sections that turn a node's routes on, without their limit on the rate. */
export function httpSections({ directory, port }: LoopbackLayout, node: number): string {
  const file = join(directory, 'token');
  writeFileSync(file, TOKEN, { mode: 0o600 });
  return (
    `system {\n  http: ${addressOf(node)}:${httpPortOf(port)}\n  http_request_rate: 1000000\n}\n` +
    `access {\n  token_file: ${file}\n  services: coordination store\n  write: bench\n}\n`
  );
}

type Send = (method: string, path: string, body?: string) => Promise<void>;

function sender(port: number, agent: Agent): Send {
  const headers = { authorization: `Bearer ${TOKEN}` };
  return (method, path, body) =>
    new Promise((resolve, reject) => {
      request({ host: addressOf(2), port, agent, method, path, headers }, (response) => {
        if (response.statusCode !== 200) reject(new Error(`${method} ${path} got the status ${response.statusCode}`));
        // Otherwise this program's own full collections would make the p99 of long replies.
        response.on('data', ({ length }: Buffer) => collectBuffersAfter(length)).on('end', resolve);
      })
        .on('error', reject)
        .end(body);
    });
}

const CALLS: Record<string, (send: Send, name: string, json: string) => Promise<void>> = {
  'map write': (send, name, json) => send('PUT', `/v1/map/${name}`, json),
  'map read': (send, name) => send('GET', `/v1/map/${name}`),
  'change of a defined service': (send, name, json) => send('POST', '/v1/services/store/put', `["${name}",${json}]`),
};

export const HTTP_ROWS = Object.entries(CALLS).map(([call, once]): Row => ({
  via: 'HTTP',
  call,
  maxBytes: MAX_VALUE_BYTES,
  async time(ring, load) {
    const agent = new Agent({ keepAlive: true });
    const send = sender(httpPortOf(ring.port), agent);
    const json = JSON.stringify('x'.repeat(load.bytes));
    try {
      const callers = await callersOf(load, async (name) => {
        // The port opens after the ring has formed.
        await retried(() => send('PUT', `/v1/map/${name}`, json));
        return () => once(send, name, json);
      });
      return await timeCallers(callers, load);
    } finally {
      agent.destroy();
    }
  },
}));
