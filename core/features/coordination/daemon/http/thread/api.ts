import { timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { HTTP_DEFAULTS } from '../../../../../daemon/config/http.js';
import type { HttpConfig } from '../../../../../daemon/config/model.js';
import type { MountedRoutes, OpenMount } from '../../../../../daemon/monitoring/http/mount.js';
import { digestOf } from '../../../../../daemon/monitoring/http/secrets.js';
import { bearerToken, isCrossOrigin } from '../../../../../daemon/monitoring/http/thread/access.js';
import { RateLimiter } from '../../../../../daemon/monitoring/http/thread/rate-limiter.js';
import type { Reply } from '../../../../../daemon/monitoring/http/thread/replies.js';
import { ClusterError } from '../../../../../client/protocol/cluster-error.js';
import { invalid } from '../../../protocol/values.js';
import { announcedBytes, readBody } from './body.js';
import { HttpError, errorReply, jsonReply } from './errors.js';
import { execute, type Caller } from './execute.js';
import { GatewayPort } from './gateway-port.js';
import type { IdempotencyKey } from './idempotency.js';
import { parseRequest } from './parse.js';
import { Quota, type OpenRequest } from './quota.js';

const IDEMPOTENCY_KEY = /^[\x20-\x7e]{1,255}$/;
const CONDITIONS = ['if-match', 'if-none-match', 'if-unmodified-since'];

/** The sender of a request. */
interface Holder {
  readonly file: string;
  readonly token: string;
}

/** Serves the paths below /v1/. All parsing and encoding happens here, in the HTTP thread. */
class Api implements MountedRoutes {
  /** By token file. */
  private readonly quotas = new Map<string, Quota>();
  /** For requests without a valid token, which therefore use up no grant's quota. */
  private readonly unauthenticated = new RateLimiter();

  constructor(
    private readonly gateway: GatewayPort,
    private readonly config: HttpConfig,
  ) {}

  async reply(request: IncomingMessage, sent: Promise<void>): Promise<Reply> {
    try {
      const holder = this.authenticate(request);
      const open = this.quotaOf(holder).begin(announcedBytes(request));
      void sent.then(open.end);
      const reply = await this.answer(request, holder, open).catch(errorReply);
      open.hold(reply.body.length);
      return reply;
    } catch (error) {
      return errorReply(error);
    }
  }

  private authenticate(request: IncomingMessage): Holder {
    const { tokens } = this.gateway.grants;
    if (tokens.length === 0) {
      throw new ClusterError('NO_SUCH_ROUTE', 'these routes are off, because no access section has a token_file');
    }
    if (isCrossOrigin(request, this.config)) {
      throw new ClusterError('ACCESS_DENIED', 'a page of another origin may not use these routes');
    }
    const token = bearerToken(request);
    const digest = digestOf(token);
    // Every token is compared, so that the time does not tell which one fits.
    const [grant] = tokens.filter(
      ({ digests }) => digests.filter((known) => timingSafeEqual(known, digest)).length > 0,
    );
    if (grant !== undefined) return { file: grant.file, token };
    if (this.unauthenticated.refusal(request.socket.remoteAddress ?? '') !== undefined) {
      throw new ClusterError('TOO_MANY_REQUESTS', 'too many requests had no valid token: correct the token');
    }
    const text = 'this needs a token from the token_file of an access section: "Authorization: Bearer TOKEN"';
    throw new HttpError('UNAUTHENTICATED', text, { 'www-authenticate': 'Bearer' });
  }

  private quotaOf({ file }: Holder): Quota {
    if (!this.quotas.has(file)) this.quotas.set(file, new Quota(this.config.requestRate ?? HTTP_DEFAULTS.requestRate));
    return this.quotas.get(file)!;
  }

  private async answer(request: IncomingMessage, holder: Holder, { reserve }: OpenRequest): Promise<Reply> {
    const { method = '', url = '', headers } = request;
    checkHeaders(request);
    const caller = this.callerOf(holder, idempotencyKeyOf(request));
    const command = parseRequest({
      method,
      url,
      contentType: headers['content-type'],
      body: await readBody(request, reserve),
    });
    return jsonReply(200, await execute(command, caller));
  }

  private callerOf({ file, token }: Holder, key: WrittenKey | undefined): Caller {
    const { idempotencyTimeoutMs: retentionMs = HTTP_DEFAULTS.idempotencyTimeoutMs } = this.config;
    return {
      key: key === undefined ? undefined : { ...key, file, token, retentionMs },
      call: async (service, { id: operation, kind, request, reply }, given) =>
        reply.decode(await this.gateway.call({ file, service, operation, kind, body: request.encode(given) })),
    };
  }
}

type WrittenKey = Pick<IdempotencyKey, 'key' | 'quoted'>;

/** The IETF's draft writes the key as a string of RFC 8941, in quotes, and most clients write it without them. */
function idempotencyKeyOf({ headersDistinct }: IncomingMessage): WrittenKey | undefined {
  const [written, second] = headersDistinct['idempotency-key'] ?? [];
  if (written === undefined) return undefined;
  const key = /^"((?:[^"\\]|\\["\\])*)"$/.exec(written)?.[1]!.replace(/\\(.)/g, '$1') ?? written;
  if (second === undefined && IDEMPOTENCY_KEY.test(key)) return key === written ? { key } : { key, quoted: written };
  throw invalid('give one Idempotency-Key of 1 to 255 printable ASCII characters, such as a UUID');
}

/** Refuses the headers whose sender would rely on something that does not happen. */
function checkHeaders({ method, headers }: IncomingMessage): void {
  if (headers['content-range'] !== undefined) throw invalid('Content-Range is not supported: send the whole body');
  if ((headers['transfer-encoding'] ?? 'chunked').toLowerCase() !== 'chunked')
    throw new ClusterError('NOT_SUPPORTED', 'the only Transfer-Encoding is "chunked": send the body uncompressed');
  if (method !== 'GET' && method !== 'HEAD' && CONDITIONS.some((name) => name in headers))
    throw invalid('If-Match, If-None-Match and If-Unmodified-Since are not supported: use the parameter ifRevision');
  if ((headers['content-encoding'] ?? 'identity') !== 'identity')
    throw new ClusterError('UNSUPPORTED_MEDIA_TYPE', 'the body has a Content-Encoding: send it uncompressed');
}

const open: OpenMount = async (port, config) => {
  const gateway = new GatewayPort(port);
  // The first message has the tokens.
  await once(port, 'message');
  return new Api(gateway, config);
};

export default open;
