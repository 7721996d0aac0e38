import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { expect } from 'chai';
import * as fc from 'fast-check';
import type { HttpConfig } from '../../../../../../core/daemon/config/model.js';
import type { CallMessage } from '../../../../../../core/features/coordination/daemon/http/messages.js';
import openApi from '../../../../../../core/features/coordination/daemon/http/thread/api.js';
import { MAX_BODY_BYTES } from '../../../../../../core/features/coordination/daemon/http/thread/body.js';
import { errorReply } from '../../../../../../core/features/coordination/daemon/http/thread/errors.js';
import { GatewayPort } from '../../../../../../core/features/coordination/daemon/http/thread/gateway-port.js';
import { parseRequest } from '../../../../../../core/features/coordination/daemon/http/thread/parse.js';
import { Quota } from '../../../../../../core/features/coordination/daemon/http/thread/quota.js';
import { Action } from '../../../../../../core/features/coordination/protocol/map.proto.js';
import { decodeValue } from '../../../../../../core/features/coordination/protocol/values.js';
import { digestOf } from '../../../../../../core/daemon/monitoring/http/secrets.js';
import { ClusterError } from '../../../../../../core/client/protocol/cluster-error.js';
import { prepare } from '../../../../daemon/http-server.js';
import { rowsOf, sectionOf } from '../../../../../system/docs/pages.js';
import { RUN_SEED, range, times } from '../../../../../support/effort.js';
import { PATIENCE_MS, eventually } from '../../../../../support/wait.js';

const RUNS = { seed: RUN_SEED, numRuns: times(32_000) };

function parse(line: string, body: string | Uint8Array = '', contentType?: string) {
  const [method, url] = [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)];
  return parseRequest({ method, url, contentType, body: Buffer.from(body) });
}

function statusOf(...request: Parameters<typeof parse>): number {
  try {
    parse(...request);
    return 200;
  } catch (error) {
    return errorReply(error).status;
  }
}

describe('the parser of HTTP requests', () => {
  it('accepts any input, or refuses it as the mistake of its sender', async () => {
    const pieces = (...known: string[]) =>
      fc
        .array(
          fc.oneof({ arbitrary: fc.constantFrom(...known), weight: 5 }, fc.string({ unit: 'binary', maxLength: 3 })),
          { maxLength: 6 },
        )
        .map((parts) => parts.join(''));
    const route = fc.constantFrom(
      ...['GET /v1/map?', 'GET /v1/map/', 'PUT /v1/map/a', 'DELETE /v1/map/a?', 'PATCH /v1/'],
      ...['POST /v1/transaction', 'POST /v1/services/a/b'],
    );
    const rest = pieces(
      '%',
      '%ff',
      '%00',
      '/',
      '?',
      '&',
      '=',
      'ifRevision=',
      'ttlMs=',
      'after=',
      'limit=',
      '1',
      '__proto__',
    );
    const member = fc.constantFrom(
      'set',
      'delete',
      'check',
      'value',
      'base64',
      'ifRevision',
      'ttlMs',
      'toString',
      '__proto__',
    );
    const steps = fc.array(
      fc.oneof(fc.dictionary(member, fc.jsonValue({ maxDepth: 1 })), fc.jsonValue({ maxDepth: 1 })),
    );
    const body = fc.oneof(
      steps.map((value) => JSON.stringify(value)),
      pieces('[', ']', '{', '}', '"', '\\', ',', ':', '1e999', '9007199254740993', '"\\ud800"', 'null'),
      fc.uint8Array(),
    );
    const type = fc.constantFrom(undefined, 'application/json; charset=utf-8', 'application/octet-stream', ';');
    await fc.assert(
      fc.property(route, fc.oneof(fc.constant(''), rest), body, type, (start, end, bytes, contentType) => {
        expect(statusOf(start + end, bytes, contentType)).to.be.within(200, 415);
      }),
      RUNS,
    );
  });

  it('passes on every key and every value unchanged', async () => {
    const keys = fc.string({ unit: 'binary', minLength: 1 });
    await fc.assert(
      fc.property(keys, fc.json({ stringUnit: 'binary' }), (key, json) => {
        const command = parse(`PUT /v1/map/${encodeURIComponent(key)}`, json);
        const [step] = command.kind === 'set' ? command.steps : [];
        expect(step).to.include({ action: Action.SET, key });
        expect(JSON.stringify(decodeValue(step!.value))).to.equal(JSON.stringify(JSON.parse(json)));
      }),
      RUNS,
    );
  });

  it('refuses what it would have to guess, and what exceeds a limit', () => {
    const cases: [status: number, ...Parameters<typeof parse>][] = [
      [400, 'PUT /v1/map/a?ifrevision=1', '1'],
      [400, 'PUT /v1/map/a?ifRevision=', '1'],
      [400, 'PUT /v1/map/a?ttlMs=1&ttlMs=2', '1'],
      [400, 'PUT /v1/map/a'],
      [400, 'PUT /v1/map/a', 'text'],
      [400, 'PUT /v1/map/a', Uint8Array.of(0x22, 0xff, 0x22)],
      [400, 'PUT /v1/map/a', '["\\\\", 9007199254740993]'],
      [200, 'PUT /v1/map/a', '["\\"9007199254740993", 0.12345678901234567890, 9007199254740992]'],
      [413, 'POST /v1/services/a/b', '['.repeat(202) + ']'.repeat(202)],
      [413, 'PUT /v1/map/a', '['.repeat(100_000) + ']'.repeat(100_000)],
      [400, 'GET /v1/map/%ed%a0%80'],
      [400, 'GET /v1/map/'],
      [400, 'POST /v1/services/a/b', '{}'],
      [400, 'POST /v1/transaction', '[{"set": "a", "value": 1, "session": true}]'],
      [400, 'POST /v1/transaction', '[{"set": "a", "base64": "?"}]'],
      [400, 'POST /v1/transaction', '[{"set": "a"}]'],
      [404, 'POST /v1/services/a'],
      [405, 'GET /v1/services/a/b'],
      [413, `GET /v1/map/${'a'.repeat(1025)}`],
      [413, 'PUT /v1/map/a', new Uint8Array(1024 * 1024 + 1), 'application/octet-stream'],
      [413, 'POST /v1/transaction', JSON.stringify(range(0, 1001))],
      [413, 'POST /v1/services/a/b', JSON.stringify(range(0, 101))],
      [415, 'PUT /v1/map/a', '1', 'text/html'],
    ];
    for (const [status, ...request] of cases)
      expect(statusOf(...request), request.join().slice(0, 80)).to.equal(status);
  });

  it('has the statuses of the manual', () => {
    for (const [status, code] of rowsOf(sectionOf('reference/client/http.md', 'Errors'))) {
      const error = new ClusterError(code!.replaceAll('`', ''), '{}');
      expect(errorReply(error).status, code).to.equal(Number(status));
    }
  });
});

describe('the HTTP routes before the gateway', () => {
  const cleanUps: (() => void)[] = [];
  afterEach(() => cleanUps.splice(0).forEach((cleanUp) => cleanUp()));

  /** A server whose gateway answers only when the test says so. */
  async function serve(tokens = ['one', 'two'], config: Partial<HttpConfig> = {}, answerMs = 200) {
    const { front, port } = await prepare({}, { answerMs });
    const { port1: gateway, port2 } = new MessageChannel();
    const calls: CallMessage[] = [];
    gateway.on('message', (call: CallMessage) => calls.push(call));
    const digests = tokens.map((token) => ({ file: token, digests: [digestOf(token)] }));
    gateway.postMessage({ tokens: digests });
    front.mounts.set('/v1/', await openApi(port2, { host: '127.0.0.1', port, ...config }));
    await front.listen();
    const answer = ({ id }: CallMessage): void => gateway.postMessage({ id, reply: new Uint8Array(0) });
    const answerAll = (): void => calls.splice(0).forEach(answer);
    cleanUps.push(
      answerAll,
      () => front.close(),
      () => gateway.close(),
    );
    const put = async (headers: Record<string, string> = {}, body: RequestInit['body'] = '1'): Promise<number> => {
      const all = { authorization: 'Bearer one', 'content-type': 'application/json', ...headers };
      const response = await fetch(`http://127.0.0.1:${port}/v1/map/a`, {
        method: 'PUT',
        headers: all,
        body,
        duplex: 'half',
      });
      await response.json();
      return response.status;
    };
    return { port, calls, put, answer, answerAll };
  }

  it('pass the calls of a turn to the daemon only after that turn', async () => {
    const { port1: gateway, port2 } = new MessageChannel();
    cleanUps.push(() => gateway.close());
    const port = new GatewayPort(port2);
    const body = Uint8Array.of(7, 8);
    const replies = [1, 2].map((operation) => port.call({ file: '', service: '', operation, kind: 'change', body }));
    expect(receiveMessageOnPort(gateway)).to.equal(undefined);
    gateway.on('message', (call: CallMessage) =>
      gateway.postMessage({ id: call.id, reply: Uint8Array.of(call.operation, ...call.body) }),
    );
    expect((await Promise.all(replies)).join(' ')).to.equal('1,7,8 2,7,8');
  });

  it('are off without a token file', async () => {
    expect(await (await serve([])).put()).to.equal(404);
  });

  it('refuse wrong tokens, other origins, unsupported headers and large bodies', async () => {
    const { put, calls } = await serve();
    for (const authorization of ['', 'Bearer ', 'Bearer on', 'Basic one'])
      expect(await put({ authorization })).to.equal(401);
    expect(await put({ origin: 'https://news.example' })).to.equal(403);
    expect(await put({ 'sec-fetch-site': 'cross-site' })).to.equal(403);
    for (const key of ['', 'k'.repeat(256), 'é']) expect(await put({ 'idempotency-key': key })).to.equal(400);
    expect(await put({ 'if-match': '"1"' })).to.equal(400);
    expect(await put({ 'content-range': 'bytes 0-0/9' })).to.equal(400);
    expect(await put({ 'if-unmodified-since': new Date(0).toUTCString() })).to.equal(400);
    expect(await put({ 'content-encoding': 'gzip' })).to.equal(415);
    const large = new Blob([new Uint8Array(MAX_BODY_BYTES + 1)]);
    expect([await put({}, large), await put({}, large.stream())]).to.deep.equal([413, 413]);
    expect(calls).to.deep.equal([]);
  });

  it('count a chunked body by what has arrived', async () => {
    const { put, calls, answerAll } = await serve();
    const statuses = range(0, 40).map(() => put({}, new Blob(['1']).stream()));
    await eventually('40 calls', () => calls.length === 40);
    answerAll();
    expect(new Set(await Promise.all(statuses))).to.deep.equal(new Set([200]));
    const quota = new Quota(1000);
    for (let full = 0; full < 32; full++) quota.begin(0).reserve(MAX_BODY_BYTES);
    expect(() => quota.begin(0).reserve(1)).to.throw('64 MiB');
  });

  it('take a target in absolute form, and an idempotency key in quotes', async () => {
    const { port, calls, answerAll } = await serve();
    const socket = connect(port, '127.0.0.1');
    cleanUps.push(() => socket.destroy());
    for (const [origin, key] of [
      ['', 'a"b'],
      [`HTTP://127.0.0.1:${port}`, '"a\\"b"'],
    ])
      socket.write(
        `DELETE ${origin}/v1/map/a/../b HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer one\r\nIdempotency-Key: ${key}\r\n\r\n`,
      );
    await eventually('2 calls', () => calls.length === 2);
    // The key in quotes first asks whether release 0.5.0 has kept a result for it.
    const plain = calls.find(({ kind }) => kind === 'change')!;
    answerAll();
    await eventually('the second change', () => calls.length === 1);
    expect(calls[0]!.body).to.deep.equal(plain.body);
  });

  it('limit the rate of each token, and that of wrong tokens apart', async () => {
    const { put } = await serve(undefined, { requestRate: 2 });
    const statuses = (count: number, token: string) =>
      Promise.all(range(0, count).map(() => put({ authorization: `Bearer ${token}` }, '?')));
    await eventually('a refusal of wrong tokens', async () => (await statuses(50, 'none')).includes(429));
    expect(await statuses(20, 'one'))
      .to.include(400)
      .and.include(429);
    expect(await statuses(2, 'two')).to.deep.equal([400, 400]);
  });

  it('keep the connection of a pipelined reply that waits for a slow call', async () => {
    const { port, calls, answer, answerAll } = await serve();
    const socket = connect(port, '127.0.0.1');
    const request = 'DELETE /v1/map/a HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer one\r\n';
    socket.write(`${request}\r\n${request}Connection: close\r\n\r\n`);
    const received = text(socket);
    await eventually('2 calls', () => calls.length === 2);
    answer(calls.pop()!);
    // Twice the client's time to read a reply.
    await delay(400);
    answerAll();
    expect((await received).match(/HTTP\/1\.1 200/g)).to.have.length(2);
  });

  it('limit the open requests of a token, and free those of a lost connection', async () => {
    const { port, calls, put, answer, answerAll } = await serve(undefined, {}, 10 * PATIENCE_MS);
    const socket = connect(port, '127.0.0.1');
    socket.write('DELETE /v1/map/a HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer one\r\n\r\n'.repeat(300));
    await eventually('256 calls', () => calls.length >= 256);
    expect([await put({}, '?'), await put({ authorization: 'Bearer two' }, '?'), calls.length]).to.deep.equal([
      429, 400, 256,
    ]);
    // These replies wait for the first one. The request of the other token is answered after them.
    calls.splice(1).forEach(answer);
    const later = put({ authorization: 'Bearer two' });
    await eventually('a later call', () => calls.length === 2);
    answer(calls.pop()!);
    expect([await later, await put({}, '?')]).to.deep.equal([200, 429]);
    await once(socket.resetAndDestroy(), 'close');
    answerAll();
    const putWithRoom = async (): Promise<number | false> => {
      const status = await put();
      return status !== 429 && status;
    };
    const again = range(0, 256).map(() => eventually('room', putWithRoom));
    await eventually('256 calls', () => calls.length === 256);
    answerAll();
    expect(new Set(await Promise.all(again))).to.deep.equal(new Set([200]));
  });
});
