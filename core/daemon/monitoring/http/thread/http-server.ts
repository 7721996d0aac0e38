import { once } from 'node:events';
import type { IncomingMessage, RequestListener, Server, ServerOptions, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { messageOf } from '../../../../base/errors.js';
import type { HttpConfig, HttpTlsConfig } from '../../../config/model.js';
import { http } from '../../../../platform/http.js';
import type { ThreadLogLine } from '../http-service.js';
import type { MountedRoutes } from '../mount.js';
import { readTls } from '../secrets.js';
import { Access } from './access.js';
import { RateLimiter } from './rate-limiter.js';
import { followCertificates } from './certificates.js';
import { Connections } from './connections.js';
import type { Daemon } from './daemon-port.js';
import { routesTo, textReply, type Reply, type RouteOf } from './replies.js';

/** Longer than the usual scrape interval, so that Prometheus keeps its connection. */
const KEEP_ALIVE_MS = 65_000;
const LIMITS: ServerOptions = {
  maxHeaderSize: 8192,
  headersTimeout: 5000,
  requestTimeout: 5000,
  keepAliveTimeout: KEEP_ALIVE_MS,
  connectionsCheckingInterval: 1000,
};
const MAX_CONNECTIONS = 1000;
const MAX_BODY_BYTES = 4096;
const TIMES = {
  /** Time for a client to read its response. */
  answerMs: 10_000,
  /** Delay before listening is retried. */
  retryMs: 5000,
  /** Interval of checks for renewed certificates. */
  renewMs: 30_000,
};

export type HttpTimes = Partial<typeof TIMES>;

const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
} as const;

/** Serves metrics, health checks and the web page. A slow, idle or flooding client holds only its connection, for a bounded time. */
export class HttpServer {
  /** The routes of features, by the prefix of their paths. */
  readonly mounts = new Map<string, MountedRoutes>();
  readonly connections = new Connections(MAX_CONNECTIONS);
  private readonly access: Access;
  private readonly rateLimiter = new RateLimiter();
  private readonly answers = new Map<number, number>();
  private readonly routeOf: RouteOf;
  private readonly times: typeof TIMES;
  private server: Server | undefined;

  constructor(
    private readonly config: HttpConfig,
    daemon: Daemon,
    private readonly log: (line: ThreadLogLine) => void,
    times: HttpTimes = {},
  ) {
    this.times = { ...TIMES, ...times };
    this.access = new Access(config, daemon);
    this.routeOf = routesTo(daemon, this.answers);
  }

  /** Resolves when the server listens. Retries while the address is in use or a file is invalid. */
  async listen(): Promise<void> {
    const { host, port, tls } = this.config;
    const place = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    for (let lastError = ''; ;) {
      try {
        await this.attempt();
        this.log({ severity: 'info', text: `HTTP${tls === undefined ? '' : 'S'} is served at ${place}`, failure: '' });
        return;
      } catch (error) {
        const text = `Metrics and the page are not served at ${place}: ${messageOf(error)}. Change system.http or free the address; retrying`;
        if (text !== lastError) this.log({ severity: 'error', text, failure: messageOf(error) });
        lastError = text;
        await new Promise((resolve) => setTimeout(resolve, this.times.retryMs));
      }
    }
  }

  close(): void {
    this.server?.close();
    this.connections.closeAll();
  }

  private async attempt(): Promise<void> {
    const { host, port, tls } = this.config;
    const handleRequest = (request: IncomingMessage, response: ServerResponse): void =>
      void this.handleRequest(request, response);
    const server = tls === undefined ? http.createServer(LIMITS, handleRequest) : this.secureServer(tls, handleRequest);
    this.server = server;
    server.on('connection', (socket: Socket) => this.connections.add(socket));
    await once(server.listen(port, host), 'listening');
    // An error of one connection does not affect the others.
    server.on('error', () => undefined);
  }

  private secureServer(tls: HttpTlsConfig, handleRequest: RequestListener): Server {
    const options = { ...LIMITS, ...readTls(tls), requestCert: tls.caFile !== undefined, handshakeTimeout: 5000 };
    const server = createTlsServer(options, handleRequest);
    server.once('listening', () => followCertificates(tls, server, this.log, this.times.renewMs));
    return server;
  }

  private async handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // An aborted request loses this property.
    const { socket } = request;
    useOriginForm(request);
    const routes = [...this.mounts].find(([prefix]) => request.url!.startsWith(prefix))?.[1];
    if (routes === undefined) {
      const reply = await this.replyTo(request).catch((error: unknown) => textReply(503, messageOf(error)));
      return this.send(socket, response, reply);
    }
    let markSent!: () => void;
    const sent = new Promise<void>((resolve) => (markSent = resolve));
    const reply = await this.connections.awaiting(socket, routes.reply(request, sent));
    this.answers.set(reply.status, (this.answers.get(reply.status) ?? 0) + 1);
    await this.send(socket, response, reply);
    markSent();
  }

  /** Resolves when the client has taken the reply, or has lost its connection. A slow client loses it. */
  private async send(socket: Socket, response: ServerResponse, reply: Reply): Promise<void> {
    if (socket.destroyed) return;
    const { status, type, body, headers } = reply;
    if (status === 429 || status === 503) response.setHeader('retry-after', 1);
    response.writeHead(status, { ...HEADERS, 'content-type': type, 'content-length': body.length, ...headers });
    const { req: request } = response;
    if (request.complete) response.end(body);
    else {
      // The end may close the connection, and a client that is still sending would then get an error instead of the reply.
      response.write(body);
      request.once('end', () => response.end()).resume();
    }
    return new Promise((resolve) => {
      let late: NodeJS.Timeout | undefined;
      const startTimer = (): void => void (late = setTimeout(() => socket.destroy(), this.times.answerMs).unref());
      // A pipelined response gets the socket after the earlier ones, and the client is not to blame for that wait.
      if (response.socket === null) response.once('socket', startTimer);
      else startTimer();
      const end = (): void => {
        clearTimeout(late);
        cancel();
        resolve();
      };
      // A pipelined response gets no event of its own when its connection closes.
      const cancel = this.connections.onClose(socket, end);
      response.once('close', end);
    });
  }

  private async replyTo(request: IncomingMessage): Promise<Reply> {
    const path = request.url!.replace(/\?.*/s, '');
    const route = await this.routeOf(path);
    if (route === undefined) return textReply(404, 'not found: try /, /metrics, /healthz and /readyz');
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    if (method !== route.method) {
      const allow = route.method === 'GET' ? 'GET, HEAD' : 'POST';
      return textReply(405, `${path} allows only ${allow}`, { allow });
    }
    const from = request.socket.remoteAddress ?? '';
    const refusal = route.isOpen ? undefined : this.refusalOf(request, from);
    if (refusal !== undefined) return refusal;
    const secrecy = route.isOpen ? undefined : await this.access.checkNames(request);
    if (secrecy !== undefined) return route.withoutNames?.() ?? secrecy;
    const body = method === 'POST' ? await bodyOf(request) : '';
    return body === undefined
      ? textReply(413, `the request body exceeds ${MAX_BODY_BYTES} bytes`)
      : route.reply(body, from, new URLSearchParams(request.url!.slice(path.length)));
  }

  private refusalOf(request: IncomingMessage, from: string): Reply | undefined {
    const limitStatus = this.rateLimiter.refusal(from);
    if (limitStatus !== undefined) return textReply(limitStatus, 'too many requests: poll once per second');
    return request.method === 'POST' ? this.access.checkWrite(request) : this.access.checkRead(request);
  }
}

/** The host of a target in absolute form replaces the header (RFC 9112, 3.2.2). `URL` would remove the dots from a key. */
function useOriginForm(request: IncomingMessage): void {
  const [, host, rest] = /^https?:\/\/([^/?]*)\/?(.*)/is.exec(request.url!) ?? [];
  if (host === undefined) return;
  request.headers.host = host;
  request.url = `/${rest!}`;
}

/** Undefined if the body is too long. */
async function bodyOf(request: IncomingMessage): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > MAX_BODY_BYTES) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
