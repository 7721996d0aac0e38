import { definePart } from '../../../daemon/parts/part.js';
import type { Part } from '../../../daemon/parts/part.js';
import { readAccessTokens } from '../../../monitoring/http/secrets.js';
import { nodeClock } from '../../../platform/node-clock.js';
import { NodeEntropy } from '../../../platform/node-entropy.js';
import { Gateway } from './gateway.js';
import type { GrantTokens } from './messages.js';

const ROUTES = new URL(import.meta.url.endsWith('.ts') ? './thread/api.ts' : './thread/api.js', import.meta.url);

/** The map and the defined services as JSON on the HTTP server. It has to precede the server's part. */
export const httpApiPart = definePart('http api', (daemon): Part<GrantTokens[]> => {
  if (daemon.config.system.http === undefined) return {};
  let gateway: Gateway | undefined;
  return {
    httpMount: { prefix: '/v1/', module: ROUTES, connect: (port) => gateway!.connect(port) },
    start: () => {
      const { node, config } = daemon;
      const isSatellite = config.satellite !== undefined;
      gateway = new Gateway({ node, isSatellite, clock: nodeClock, entropy: new NodeEntropy() });
      gateway.configure(config.access ?? [], readAccessTokens(config));
    },
    checkReload: async (next) => readAccessTokens(next),
    prepareReload: readAccessTokens,
    commitReload: (next, tokens) => gateway?.configure(next.access ?? [], tokens),
    stop: () => gateway?.close(),
  };
});
