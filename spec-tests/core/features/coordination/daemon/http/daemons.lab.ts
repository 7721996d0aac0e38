// @needs curl openssl python3
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { CHORALE, CHORALED, run, type TestDaemon } from '../../../../cli/processes.js';
import { SATELLITE, configureSatellite, startSatellite } from '../../satellite-daemon.js';
import { sectionOf } from '../../../../../system/docs/pages.js';
import { range } from '../../../../../support/effort.js';
import { eventually } from '../../../../../support/wait.js';
import { ApiCluster, TOKENS } from './api-cluster.js';

const NODES = [1, 2, 3];
const TAKE = 'POST /v1/services/tickets/take';
const SOLD = 'POST /v1/services/tickets/sold';
const BYTES = { headers: { 'content-type': 'application/octet-stream' } };

describe('JSON over HTTP on real daemons', function () {
  this.timeout(180_000);
  let api: ApiCluster;
  let send: ApiCluster['send'];
  let refusal: ApiCluster['refusal'];
  const daemons = new Map<number, TestDaemon>();
  const path = (name: string): string => join(api.cluster.directory, name);
  const serving = (nodes: readonly number[]) =>
    Promise.all(
      nodes.flatMap((node) => ['GET /v1/map/shop/x', SOLD].map((line) => api.persist(line, undefined, {}, [node]))),
    );

  before(async () => {
    api = await ApiCluster.make(3);
    ({ send, refusal } = api);
    await configureSatellite(api.cluster, NODES);
    await api.addSections(SATELLITE, path('satellite.conf'));
    appendFileSync(api.cluster.configFile(1), `system {\nflight_recorder: ${path('recording')}\n}\n`);
    for (const daemon of await api.cluster.formed()) daemons.set(daemon.id, daemon);
    await startSatellite(api.cluster);
    await serving([...NODES, SATELLITE]);
  });
  after(() => api.cluster.close());

  it('runs the programs of the manual', async () => {
    const output = async (command: string, heading: string, URL = api.url(1)): Promise<string[]> => {
      const code = /```\w+\n([^]*?)```/.exec(sectionOf('reference/client/http.md', heading))![1]!;
      const env = { ...process.env, URL, TOKEN: TOKENS.shop, no_proxy: '*' };
      return (await promisify(execFile)(command, ['-c', code], { env })).stdout.trimEnd().split('\n');
    };
    const entry = '{"key":"shop/hours","value":{"open":9,"close":17},"revision":1}';
    expect(await output('sh', 'With curl')).to.deep.equal([
      ...['{"revision":1}', entry],
      ...[`{"entries":[${entry}],"revision":1,"more":false}`, '{"result":1}'],
    ]);
    const proxy = createServer((_request, response) => response.writeHead(502).end()).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const urls = `http://127.0.0.1:${(proxy.address() as AddressInfo).port} ${api.url(1)}`;
    const printed = await output('python3', 'With Python', urls).finally(() => proxy.close());
    expect(printed).to.deep.equal(["{'open': True}", '2']);
    expect((await send('GET /v1/map/shop/café')).body.value).to.deep.equal({ open: false });
  });

  it('reads JSON in commands as in requests', async () => {
    const command = (line: string) => api.cluster.command(1, ...line.split(' '));
    for (const line of ['service call tickets echo', 'map set -t json a', 'queue add -t json q'])
      expect((await command(`${line} [9007199254740993]`)).stderr, line).to.include('would lose digits');
    expect((await command('service call tickets echo \ufeff7')).stdout).to.equal('7\n');
    expect((await command('service call tickets date')).code).to.equal(1);
  });

  for (const node of [2, SATELLITE]) {
    it(`serves the map on node ${node}`, async () => {
      const key = `shop/${node}/../a b?#%+\u{1f600}`;
      const url = `/v1/map/${encodeURIComponent(key)}`;
      const { revision } = (await send(`PUT ${url}?ifRevision=0`, null, { node })).body;
      expect((await send(`GET ${url}`)).body).to.deep.equal({ key, value: null, revision });
      expect(await refusal(`PUT ${url}?ifRevision=0`, 1, { node })).to.equal('409 CONFLICT');
      const bytes = Buffer.from(range(0, 1024 * 1024));
      await send(`PUT /v1/map/shop/${node}/bytes`, bytes, { ...BYTES, node });
      const { base64 } = (await send(`GET /v1/map/shop/${node}/bytes?stale=true`, undefined, { node })).body;
      expect(base64).to.equal(bytes.toString('base64'));
      const steps = [
        { delete: key, ifRevision: revision },
        ...'cd'.split('').map((one) => ({ set: `shop/${node}/${one}`, base64: 'AP8=' })),
      ];
      expect((await send('POST /v1/transaction', steps, { node })).status).to.equal(200);
      expect(await refusal(`GET ${url}`, undefined, { node })).to.equal('404 NOT_FOUND');
      const page = async (query: string) => {
        const { entries, more } = (await send(`GET /v1/map?prefix=shop/${node}/&${query}`, undefined, { node })).body;
        return [...entries.map((entry: { key: string }) => entry.key.split('/')[2]), more];
      };
      expect(await page('after=a')).to.deep.equal(['bytes', true]);
      expect(await page(`after=shop/${node}/bytes&limit=1`)).to.deep.equal(['c', true]);
      expect(await page(`after=shop/${node}/c`)).to.deep.equal(['d', false]);
      expect((await send(`DELETE /v1/map/shop/${node}/bytes`, undefined, { node })).body.deleted).to.equal(true);
      await send(`PUT /v1/map/shop/${node}/c?ttlMs=50`, 1, { node });
      await eventually('the expiry', async () => (await send(`GET /v1/map/shop/${node}/c`)).status === 404);
    });

    it(`calls a service on node ${node}`, async () => {
      const call = (name: string, body?: unknown, more = {}) =>
        send(`POST /v1/services/${name}`, body, { node, ...more });
      expect((await call('tickets/echo', [{ a: ['é'] }])).body).to.deep.equal({ result: { a: ['é'] } });
      expect((await call('tickets/echo')).body).to.deep.equal({ result: null });
      expect((await call('tickets/echo', ['x'.repeat(500_000)])).body.result).to.have.length(500_000);
      expect((await call('tickets/echo', Buffer.of(0, 255), BYTES)).body).to.deep.equal({ base64: 'AP8=' });
      const thrown = await call('tickets/refuse');
      expect([thrown.status, thrown.body.error.code]).to.deep.equal([422, 'THROWN']);
      expect(thrown.body.error.thrown).to.include({ name: 'RangeError', code: 'UNAVAILABLE' });
      expect((await call('tickets/date')).status).to.equal(422);
      expect(await refusal(TAKE, [17], { node })).to.equal('400 INVALID_ARGUMENT');
      for (const name of [
        'tickets/none',
        'tickets/constructor',
        'missing/take',
        'cpg/join',
        'lck/lock',
        'coordination/x',
      ]) {
        for (const more of [{}, { key: name }])
          expect(await refusal(`POST /v1/services/${name}`, [], { node, ...more }), name).to.equal(
            '404 NO_SUCH_OPERATION',
          );
      }
    });

    it(`shows two applications nothing of each other on node ${node}`, async () => {
      const billing = { node, token: TOKENS.billing };
      for (const [line, body] of [
        ['GET /v1/map/shop/hours'],
        ['GET /v1/map/shop/none?stale=true'],
        ['GET /v1/map'],
        ['GET /v1/map?prefix=billing'],
        ['PUT /v1/map/shop/hours', 1],
        ['DELETE /v1/map/shop/hours'],
        [
          'POST /v1/transaction',
          [
            { set: 'billing/a', value: 1 },
            { check: 'shop/hours', ifRevision: 1 },
          ],
        ],
        [TAKE, ['Eve']],
        [SOLD],
        ['POST /v1/services/missing/take'],
      ] as [string, unknown][]) {
        for (const more of [{}, { key: 'order-17' }])
          expect(await refusal(line, body, { ...billing, ...more }), line).to.equal('403 ACCESS_DENIED');
      }
      const key = `shared by ${node}`;
      const first = await send('PUT /v1/map/shop/own', 1, { node, key });
      const second = await send('PUT /v1/map/billing/own', 1, { ...billing, key });
      expect(second.body.revision).to.be.above(first.body.revision);
      const { entries } = (await send('GET /v1/map?prefix=billing/&after=a', undefined, billing)).body;
      expect(entries).to.deep.equal([{ key: 'billing/own', value: 1, revision: second.body.revision }]);
    });
  }

  it('counts calls and requests in the metrics', async () => {
    const metrics = await (await fetch(`${api.url(1)}/metrics`)).text();
    expect(metrics).to.contain('chorale_tickets_operation_calls_total');
    expect(metrics).to.contain('chorale_http_requests_total{code="200"}');
  });

  it('gives all requests with one key the first result', async () => {
    const sold = (await send(SOLD)).body.result;
    for (const [line, body, status] of [
      [TAKE, ['Ada'], 200],
      ['POST /v1/services/tickets/refuse', [], 422],
      ['POST /v1/services/tickets/exit', [], 500],
      ['PUT /v1/map/shop/once?ifRevision=0', 1, 200],
      ['DELETE /v1/map/shop/once', undefined, 200],
    ] as const) {
      const answers = await Promise.all([...NODES, SATELLITE].map((node) => send(line, body, { node, key: line })));
      for (const answer of answers) expect([answer.status, answer.body]).to.deep.equal([status, answers[0]!.body]);
    }
    expect(await refusal(TAKE, ['Bob'], { key: TAKE })).to.equal('422 IDEMPOTENCY_KEY_REUSED');
    expect((await send(SOLD)).body.result).to.equal(sold + 1);
  });

  it('takes new tokens at a reload, and keeps the old ones if the file is wrong', async () => {
    const [file, token] = [api.tokenFile(1, 'shop'), 'new-0123456789abcdef'];
    const first = await send(TAKE, ['Ada'], { key: 'rotation' });
    const reload = async (text: string) => {
      writeFileSync(file, text);
      const { stderr } = await api.cluster.command(1, 'reload');
      const statuses = [TOKENS.shop, token].map(async (one) => (await send(SOLD, [], { token: one })).status);
      return `${(await Promise.all(statuses)).join(' ')} ${stderr}`;
    };
    expect(await reload('short')).to.match(/^200 401 .*does not contain a token/s);
    expect(await reload(TOKENS.billing)).to.match(/^200 401 .*has a token of/s);
    expect(await reload(token)).to.equal('401 200 ');
    expect(await reload(`${TOKENS.shop}\r\n\n${token}\n`)).to.equal('200 200 ');
    expect((await send(TAKE, ['Ada'], { key: 'rotation', token })).body).to.deep.equal(first.body);
  });

  it('shows no token in the log, cmap, a dump or a recording', async () => {
    const printed = await Promise.all([['cmap', 'list'], ['dump']].map((args) => api.cluster.command(1, ...args)));
    expect(printed.map(({ code }) => code)).to.deep.equal([0, 0]);
    const texts = [
      ...printed.map(({ stdout }) => stdout),
      daemons.get(1)!.log.all.join(),
      readFileSync(path('recording'), 'latin1'),
    ];
    for (const one of texts) expect(one.includes('0123456789abcdef')).to.equal(false);
  });

  it('replays a recording of these requests', async () => {
    const { code, stderr } = await run(CHORALE, ['replay', path('recording'), '--verify', '--plugins']);
    expect(code, stderr).to.equal(0);
  });

  it('refuses a slow sender, long headers and what is not HTTP', async () => {
    const statusOf = async (bytes: string): Promise<string> => {
      const socket = connect(Number(new URL(api.url(2)).port), '127.0.0.1');
      socket.write(bytes);
      return (await text(socket)).split(' ')[1]!;
    };
    const head = `PUT /v1/map/shop/slow HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${TOKENS.shop}\r\n`;
    const requests = [`${head}Content-Length: 3\r\n\r\n12`, `${head}A: ${'a'.repeat(9000)}\r\n\r\n`, '\0\r\n\r\n'];
    expect(await Promise.all(requests.map(statusOf))).to.deep.equal(['408', '431', '400']);
    expect(await refusal('GET /v1/map/shop/slow', undefined, { node: 2 })).to.equal('404 NOT_FOUND');
  });

  it('refuses a token file beyond loopback without TLS', async () => {
    writeFileSync(path('monitoring.token'), 'monitoring-0123456789');
    const open = `system {\nhttp: 0.0.0.0:9165\nhttp_token_file: ${path('monitoring.token')}\n}\n`;
    writeFileSync(
      path('open.conf'),
      readFileSync(api.cluster.configFile(2), 'utf8').replace(/system {\nhttp: .*\n}\n/, open),
    );
    const { code, stderr } = await run(CHORALED, ['-t', '-c', path('open.conf'), '-i', 'n2'], api.cluster.env);
    expect(stderr).to.contain('tokens and data need TLS');
    expect(code).not.to.equal(0);
  });

  it('repeats no call and loses none when nodes are killed, and refuses calls without quorum', async () => {
    const before = (await send(SOLD)).body.result as number;
    const take = async (at: number): Promise<number> =>
      (await api.persist(TAKE, ['Ada'], { key: `load ${at}` }, NODES)).body.result;
    const calls = range(0, 100).map(take);
    await Promise.race(calls);
    await daemons.get(1)!.kill();
    const results = await Promise.all(calls);
    expect(results.toSorted((a, b) => a - b)).to.deep.equal(range(before + 1, 100));
    const setOnce = async () => (await api.persist('PUT /v1/map/shop/kept?ifRevision=0', 1, { key: 'kept' }, [3])).body;
    const set = await setOnce();

    await daemons.get(2)!.kill();
    const lonely = () => send('PUT /v1/map/shop/lonely', 1, { node: 3 });
    expect((await lonely()).body.error.code).to.be.oneOf(['OUTCOME_UNKNOWN', 'UNAVAILABLE']);
    const { status, headers } = await lonely();
    expect([status, headers.get('retry-after')]).to.deep.equal([503, '1']);
    expect((await send('GET /v1/map/shop/kept?stale=true', undefined, { node: 3 })).status).to.equal(200);

    await daemons.get(3)!.kill();
    await api.cluster.formed();
    await serving([...NODES, SATELLITE]);
    expect(await Promise.all(range(0, 100).map(take))).to.deep.equal(results);
    expect(await setOnce()).to.deep.equal(set);
    expect((await send(SOLD)).body.result).to.equal(before + 100);
  });
});

describe('JSON over HTTPS beside the monitoring tokens', function () {
  this.timeout(120_000);
  let api: ApiCluster;
  after(() => api.cluster.close());

  it('gives each token only its own routes', async () => {
    api = await ApiCluster.make(1);
    const path = (name: string): string => join(api.cluster.directory, name);
    await promisify(execFile)('openssl', [
      ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node'.split(' '),
      ...['-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', path('key'), '-out', path('cert')],
    ]);
    const [reader, admin] = ['reader-0123456789abcdef', 'admin-0123456789abcdef'];
    writeFileSync(path('token'), reader);
    writeFileSync(path('admin_token'), admin);
    const lines = ['token', 'admin_token', 'cert', 'key'].map((name) => `http_${name}_file: ${path(name)}\n`);
    appendFileSync(api.cluster.configFile(1), `system {\n${lines.join('')}}\nservice {\nname: chorale/amf\n}\n`);
    await api.cluster.start(1).log.find(/HTTPS is served/);
    const statuses = async (route: string, ...more: string[]): Promise<string> => {
      const curl = [
        '-s',
        '--noproxy',
        '*',
        '--cacert',
        path('cert'),
        '--retry',
        '30',
        '-o',
        path('out'),
        '-w',
        '%{http_code}',
      ];
      const url = api.url(1).replace('http', 'https') + route;
      const printed = [];
      for (const token of [TOKENS.shop, reader, admin])
        printed.push(
          await promisify(execFile)('curl', [...curl, '-H', `Authorization: Bearer ${token}`, url, ...more]),
        );
      return printed.map(({ stdout }) => stdout).join(' ');
    };
    expect(await statuses('/v1/map/shop/a', '-X', 'PUT', '-d', '1')).to.equal('200 401 401');
    expect(await statuses('/v1/map/shop/a')).to.equal('200 401 401');
    expect(await statuses('/lists.json')).to.equal('401 200 200');
    expect(await statuses('/amf', '-d', '?')).to.equal('401 403 400');

    writeFileSync(api.tokenFile(1, 'shop'), admin);
    expect((await api.cluster.command(1, 'reload')).stderr).to.contain(`has a token of ${path('admin_token')}`);
  });
});
