import { definePart, type Part } from '../../../../daemon/parts/part.js';
import { readAccessTokens, type AccessTokens } from '../../../../daemon/monitoring/http/access-tokens.js';
import { nodeClock } from '../../../../platform/node-clock.js';
import { NodeEntropy } from '../../../../platform/node-entropy.js';
import { Gateway } from './gateway.js';
import { TokenFiles } from './token-files.js';

const ROUTES = new URL(import.meta.url.endsWith('.ts') ? './thread/api.ts' : './thread/api.js', import.meta.url);
const REFRESH_MS = 2000;

/** The map and the defined services as JSON on the HTTP server. It has to precede the server's part. */
export const httpApiPart = definePart('http api', {
  create: (daemon): Part<AccessTokens[]> => {
    if (daemon.config.system.http === undefined) return {};
    let gateway: Gateway | undefined;
    let timer: NodeJS.Timeout | undefined;
    let logged: readonly string[] = [];
    const files = new TokenFiles(() => daemon.config);
    const apply = (): void => {
      const { access = [] } = daemon.config;
      // The first user of a section is the caller that handlers see, so its token waits for that name.
      const waiting = access.flatMap(({ unknown, firstUser, tokenFile }) =>
        unknown?.uid.includes(firstUser!) ? [tokenFile] : [],
      );
      const tokens = files.inUse.map(({ file, digests }) => ({ file, digests: waiting.includes(file) ? [] : digests }));
      gateway?.configure(access, tokens);
      const texts = files.conditions.map(({ text }) => text);
      for (const text of texts) if (!logged.includes(text)) daemon.log.log('warning', text);
      logged = texts;
    };
    const refresh = async (): Promise<void> => {
      const before = files.inUse;
      await files.refresh();
      if (timer?.refresh() && files.inUse !== before) apply();
    };
    return {
      conditions: () => files.conditions,
      httpMount: { prefix: '/v1/', module: ROUTES, connect: (port) => gateway!.connect(port) },
      start: () => {
        const { node, config } = daemon;
        const isSatellite = config.satellite !== undefined;
        gateway = new Gateway({ node, isSatellite, clock: nodeClock, entropy: new NodeEntropy() });
        files.use(readAccessTokens(config));
        apply();
        timer = setTimeout(() => void refresh(), REFRESH_MS).unref();
      },
      checkReload: async (next) => files.readForReload(next),
      prepareReload: (next) => files.readForReload(next),
      commitReload: (_next, tokens) => {
        files.use(tokens);
        apply();
      },
      usersResolved: apply,
      stop: () => {
        timer = void clearTimeout(timer);
        gateway?.close();
      },
    };
  },
});
