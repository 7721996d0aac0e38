import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { startNode } from 'chorale';
import reports from './reports.js';

// A read that ends its thread fails no change of a service with an id.
const cluster = await startNode({ services: [fileURLToPath(new URL('./reports.js', import.meta.url))] });
const client = cluster.service(reports);
await Promise.all([client.add('a'), assert.rejects(client.crash(), { code: 'HANDLER_FAILED' }), client.add('b')]);
assert.equal(await client.count(), 2);
await cluster.close();
