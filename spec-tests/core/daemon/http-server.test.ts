import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request, type IncomingHttpHeaders, type IncomingMessage, type RequestOptions } from 'node:http';
import { request as secureRequest } from 'node:https';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MessageChannel } from 'node:worker_threads';
import { expect } from 'chai';
import type { HttpConfig } from '../../../core/daemon/config/model.js';
import type { AnswerMessage, QueryMessage } from '../../../core/daemon/monitoring/http/queries.js';
import { DaemonPort } from '../../../core/daemon/monitoring/http/thread/daemon-port.js';
import type { HttpServer, HttpTimes } from '../../../core/daemon/monitoring/http/thread/http-server.js';
import type { Lines } from '../cli/lines.js';
import { spawnSync } from '../../support/commands.js';
import { prepare, serve, type FakeDaemon } from './http-server.js';

const TOKEN = 'correct-horse-battery-staple';

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** An authority, and a certificate that it has signed for this machine. */
function makeCertificates(directory: string): Record<'ca' | 'cert' | 'key', string> {
  const [ca, caKey, cert, key] = ['ca.pem', 'ca.key', 'cert.pem', 'cert.key'].map((name) => join(directory, name));
  const make = (name: string, keyFile: string, file: string, ...more: string[]): void => {
    const kind = ['-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
    const words = ['req', ...kind, '-subj', `/CN=${name}`, '-keyout', keyFile, '-out', file, ...more];
    const { status, stderr } = spawnSync('openssl', words, { encoding: 'utf8' });
    expect(status, stderr).to.equal(0);
  };
  make('authority', caKey!, ca!);
  make('node', key!, cert!, '-CA', ca!, '-CAkey', caKey!, '-addext', 'subjectAltName=IP:127.0.0.1');
  return { ca: ca!, cert: cert!, key: key! };
}

describe('daemon: HTTP', () => {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-http-'));
  const tokenFile = join(directory, 'token');
  let daemon: FakeDaemon;
  let front: HttpServer;
  let port: number;
  let news: Lines;

  async function begin(config?: Partial<HttpConfig>, times?: HttpTimes): Promise<void> {
    ({ daemon, front, port, news } = await serve(config, times));
  }

  async function ask(path: string, options: RequestOptions = {}, body = ''): Promise<Answer> {
    const asking = request({ host: '127.0.0.1', port, path, ...options }).end(body);
    const [response] = (await once(asking, 'response')) as [IncomingMessage];
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) text += chunk;
    return { status: response.statusCode!, headers: response.headers, text };
  }

  before(() => writeFileSync(tokenFile, `${TOKEN}\n`));
  afterEach(() => front.close());
  after(() => rmSync(directory, { recursive: true }));

  it('has metrics, health and the page', async () => {
    await begin();
    const metrics = await ask('/metrics');
    expect(metrics.headers['content-type']).to.equal('text/plain; version=0.0.4; charset=utf-8');
    expect(metrics.text)
      .to.match(/^chorale_ring_members 3$/m)
      .and.to.match(/^process_cpu_seconds_total \d/m);
    expect(await ask('/healthz')).to.deep.include({ status: 200, text: 'the daemon is running\n' });
    expect((await ask('/readyz')).status).to.equal(200);
    expect(JSON.parse((await ask('/cluster.json')).text)).to.have.nested.property('overview.clusterName', 'home');
    const page = await ask('/');
    expect(page.headers['content-security-policy']).to.match(/^default-src 'none'; script-src 'self';/);
    expect(page.text).to.match(/^<!doctype html>/i);
  });

  it('says why the node is not ready, and that the loop stalls', async () => {
    await begin();
    daemon.notReady = 'not quorate: 1 of 2 votes needed';
    const { status, text } = await ask('/readyz');
    expect({ status, text }).to.deep.equal({ status: 503, text: 'not quorate: 1 of 2 votes needed\n' });
    daemon.failure = "the daemon's event loop has not responded for 2000 ms";
    expect(await ask('/healthz')).to.deep.include({ status: 503, text: `${daemon.failure}\n` });
  });

  it('refuses a flood of scrapes, and asks the daemon once for those it serves', async () => {
    await begin();
    const agent = new Agent({ keepAlive: true, maxSockets: 8 });
    const all = await Promise.all(Array.from({ length: 300 }, () => ask('/metrics', { agent })));
    agent.destroy();
    const refused = all.filter(({ status }) => status === 429);
    expect(refused.length).to.be.above(100);
    expect(refused[0]!.headers['retry-after']).to.equal('1');
    expect(all.length - refused.length).to.be.at.least(40);
    expect(daemon.count('node')).to.be.below(all.length - refused.length);
    expect((await ask('/healthz')).status, 'health is for whoever asks').to.equal(200);
  });

  it('lets nobody look without the token', async () => {
    await begin({ tokenFile });
    const refusal = await ask('/metrics');
    expect(refusal.status).to.equal(401);
    expect(refusal.headers['www-authenticate']).to.equal('Bearer');
    expect((await ask('/cluster.json', { headers: { authorization: `Bearer ${TOKEN}x` } })).status).to.equal(401);
    expect((await ask('/metrics', { headers: { authorization: `Bearer ${TOKEN}` } })).status).to.equal(200);
    expect((await ask('/')).status, 'the page asks for it').to.equal(200);
  });

  it('shows nothing to a page that has given this address a name of its own', async () => {
    await begin();
    expect((await ask('/cluster.json', { headers: { host: `news.example:${port}` } })).status).to.equal(403);
    expect((await ask('/cluster.json', { headers: { host: `localhost:${port}` } })).status).to.equal(200);
  });

  it('takes the whole body of a refused request before it closes the connection', async () => {
    await begin({ adminTokenFile: tokenFile });
    const body = Buffer.alloc(16 * 2 ** 20);
    for (const [token, status] of Object.entries({ [TOKEN]: 413, wrong: 401 })) {
      // Like Python's urllib, this client reads nothing before it has sent all.
      const socket = connect(port, '127.0.0.1').pause();
      const head = [`Host: 127.0.0.1:${port}`, `Authorization: Bearer ${token}`, `Content-Length: ${body.length}`];
      socket.write(`POST /amf HTTP/1.1\r\n${head.join('\r\n')}\r\nConnection: close\r\n\r\n`);
      await new Promise((resolve, reject) =>
        socket.once('error', reject).write(body, (e) => (e ? reject(e) : resolve(0))),
      );
      expect(String(await socket.toArray())).to.contain(`HTTP/1.1 ${status} `);
    }
  });

  it('does operations for its own page and who has the admin token', async () => {
    const readerFile = join(directory, 'reader');
    writeFileSync(readerFile, `${TOKEN}-reader`);
    await begin({ tokenFile: readerFile, adminTokenFile: tokenFile });
    const body = JSON.stringify({ operation: 'LOCK', name: 'safSu=a' });
    const post = (headers: Record<string, string>, text = body): Promise<Answer> =>
      ask('/amf', { method: 'POST', headers: { authorization: `Bearer ${TOKEN}`, ...headers } }, text);
    expect((await post({ authorization: '' })).status).to.equal(401);
    expect((await post({ authorization: `Bearer ${TOKEN}-reader` })).status).to.equal(403);
    expect((await post({ origin: 'http://news.example' })).status).to.equal(403);
    expect((await post({ 'sec-fetch-site': 'cross-site' })).status).to.equal(403);
    expect((await post({}, 'LOCK')).status).to.equal(400);
    expect((await post({}, 'x'.repeat(100_000))).status).to.equal(413);
    expect(daemon.count('operate')).to.equal(0);
    expect((await post({ origin: `http://127.0.0.1:${port}` })).status).to.equal(202);
    expect(daemon.asked.filter(([what]) => what === 'operate')).to.deep.equal([
      ['operate', { service: 'amf', request: { operation: 'LOCK', name: 'safSu=a' }, from: '127.0.0.1' }],
    ]);
    const behindProxy = { origin: 'https://cluster.example', 'sec-fetch-site': 'same-origin' };
    expect((await post(behindProxy)).status).to.equal(202);
    expect((await post({ ...behindProxy, 'sec-fetch-site': 'same-site' })).status).to.equal(403);
  });

  it('does no operation where there is no admin token', async () => {
    await begin({ tokenFile });
    const options = { method: 'POST', headers: { authorization: `Bearer ${TOKEN}` } };
    const { status, text } = await ask('/amf', options, '{"operation":"LOCK","name":"a"}');
    expect(status).to.equal(403);
    expect(text).to.contain('http_admin_token_file');
  });

  it('serves others beside clients that send or read nothing', async () => {
    await begin();
    const silent = await Promise.all(
      Array.from({ length: 1050 }, async () => {
        const socket = connect(port, '127.0.0.1').on('error', () => undefined);
        await once(socket, 'connect');
        socket.write('GET /metrics HTTP/1.1\r\n');
        return socket;
      }),
    );
    expect((await ask('/healthz')).status).to.equal(200);
    // The oldest had to go.
    if (!silent[0]!.destroyed) await once(silent[0]!, 'close');
    expect(silent.at(-1)!.destroyed).to.equal(false);
    for (const socket of silent) socket.destroy();
  });

  it('lets a client go that does not take its answer', async () => {
    await begin({}, { answerMs: 200 });
    // More than a socket holds.
    daemon.picture = { ...daemon.picture, warnings: ['x'.repeat(20_000_000)] };
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    socket.write('GET /cluster.json HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n');
    await once(socket, 'readable');
    expect(String(socket.read(15))).to.equal('HTTP/1.1 200 OK');
    const [connection] = front.connections.open.keys();
    if (connection !== undefined) await once(connection, 'close');
    expect(front.connections.open.size).to.equal(0);
    socket.destroy();
  });

  it('knows clients by their certificates', async function () {
    if (spawnSync('openssl', ['version']).error !== undefined) this.skip();
    const { ca, cert, key } = makeCertificates(directory);
    await begin({ tls: { certFile: cert, keyFile: key, caFile: ca } }, { renewMs: 20 });
    const authority = readFileSync(ca);
    const own = { cert: readFileSync(cert), key: readFileSync(key) };
    const options = { host: '127.0.0.1', port, path: '/metrics', ca: authority, agent: false };
    const [answer] = (await once(secureRequest({ ...options, ...own }).end(), 'response')) as [IncomingMessage];
    expect(answer.resume().statusCode).to.equal(200);
    const foreign = await once(secureRequest(options).end(), 'response').catch((error: Error) => error);
    expect(foreign).to.be.instanceOf(Error);

    makeCertificates(directory);
    await news.find(/^info HTTPS has a new certificate/);
    const renewed = { cert: readFileSync(cert), key: readFileSync(key), ca: readFileSync(ca) };
    const [later] = (await once(secureRequest({ ...options, ...renewed }).end(), 'response')) as [IncomingMessage];
    expect(later.resume().statusCode).to.equal(200);
  });

  it('waits for its address, and says who has to do what', async () => {
    const waiting = await prepare({}, { retryMs: 20 });
    ({ front, port } = waiting);
    const other = createServer().listen(port, '127.0.0.1');
    await once(other, 'listening');
    const listening = front.listen();
    await waiting.news.find(
      /^error Metrics and the page are not served at 127\.0\.0\.1:\d+: .*EADDRINUSE.*Change system\.http/,
    );
    other.close();
    await listening;
    expect((await ask('/healthz')).status).to.equal(200);
  });

  it('tells a loop that stalls from one that runs', async () => {
    const { port1: here, port2: there } = new MessageChannel();
    const asking = new DaemonPort(here, 50);
    expect(await asking.ask('alive', null).catch((error: Error) => error.message)).to.equal(
      "the daemon's event loop has not responded for 50 ms",
    );
    there.on('message', ({ id }: QueryMessage) => there.postMessage({ id, answer: null } satisfies AnswerMessage));
    expect(await new DaemonPort(here).ask('alive', null)).to.equal(null);
    here.close();
  });

  it('does not blame the event loop for an operation that takes too long', async () => {
    const { port1: here } = new MessageChannel();
    const query = { service: 'counter', request: { operation: 'INCREMENT', name: 'hits' }, from: '127.0.0.1' };
    const message = await new DaemonPort(here, 1, 10).ask('operate', query).catch((error: Error) => error.message);
    here.close();
    expect(message).to.equal('the operation has not finished within 10 ms; it may still take effect');
  });

  it('refuses what it does not know', async () => {
    await begin();
    expect((await ask('/nothing')).status).to.equal(404);
    const wrong = await ask('/metrics', { method: 'DELETE' });
    expect([wrong.status, wrong.headers.allow]).to.deep.equal([405, 'GET, HEAD']);
    expect(await ask('/metrics', { method: 'HEAD' })).to.deep.include({ status: 200, text: '' });
  });
});
