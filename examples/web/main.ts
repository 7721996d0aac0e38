import { createServer } from 'node:http';
import { runComponent } from 'chorale/amf';

const SECOND_MS = 1000;
const node = /safSu=([^,]+)/.exec(process.env['SA_AMF_COMPONENT_NAME'] ?? '')?.[1] ?? 'nobody';
let since = Date.now();

const server = createServer((_request, response) => {
  const seconds = Math.round((Date.now() - since) / SECOND_MS);
  response.setHeader('content-type', 'text/plain');
  response.end(`node ${node} serves this, for ${seconds} s now (process ${process.pid})\n`);
});

/** The web service runs on every node, and listens only on the active one. */
await runComponent({
  active: async ({ attributes }) => {
    since = Date.now();
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(Number(attributes['port']![0]), '127.0.0.1', resolve);
    });
  },
  release: async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  },
});
