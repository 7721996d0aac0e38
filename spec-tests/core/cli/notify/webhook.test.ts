import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createHmac } from 'node:crypto';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import type { ClusterEvent } from '../../../../core/cli/notify/events.js';
import { bodyOf, type EventBody } from '../../../../core/cli/notify/webhook/event-body.js';
import { parseSecret, parseWebhook } from '../../../../core/cli/notify/webhook/request.js';
import { execFileSync } from '../../../support/commands.js';
import { WebhookTarget } from '../../../../core/cli/notify/webhook/target.js';

const left = (nodeId: number, more: Partial<ClusterEvent> = {}): ClusterEvent =>
  ({
    kind: 'node',
    state: 'left',
    nodeId,
    name: `n${nodeId}`,
    address: `10.0.0.${nodeId}`,
    cause: 'it was lost',
    timeMs: 1_790_000_000_000,
    localId: 1,
    localName: 'n1',
    ring: '1.8',
    members: [1, 2],
    ...more,
  }) as ClusterEvent;

interface Posted {
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  readonly body: EventBody;
}

describe('a webhook', () => {
  let server: Server;
  let url: URL;
  const posted: Posted[] = [];
  const complaints: string[] = [];
  /** What the receiver answers, in turn; 200 when there is nothing left. `0`: it closes the connection. */
  let answers: number[] = [];
  let told = (): void => undefined;
  let target: WebhookTarget;

  before(async () => {
    server = createServer((request, response) => {
      let text = '';
      request.on('data', (chunk: Buffer) => (text += chunk.toString()));
      request.on('end', () => {
        const status = answers.shift() ?? 200;
        posted.push({ headers: request.headers, text, body: JSON.parse(text) as EventBody });
        if (status === 0) request.socket.destroy();
        else response.writeHead(status, status === 302 ? { location: '/elsewhere' } : {}).end('x'.repeat(100));
        told();
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/events`);
  });
  after(() => server.close());
  beforeEach(() => {
    posted.length = complaints.length = 0;
    answers = [];
  });
  afterEach(() => target.close());

  const make = (more: { secret?: Uint8Array; maxQueued?: number } = {}): void => {
    const complain = (text: string): void => void complaints.push(text);
    target = new WebhookTarget({ url, cluster: () => 'shop', complain, firstWaitMs: 5, ...more });
  };
  const tries = (count: number): Promise<void> =>
    new Promise((resolve) => {
      told = () => void (posted.length >= count && resolve());
      told();
    });

  it('gets events in their order, signed as Standard Webhooks are', async () => {
    const secret = parseSecret('whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3\n');
    make({ secret });
    for (const nodeId of [2, 3]) target.notify(left(nodeId));
    await tries(2);
    expect(posted.map(({ body }) => body.nodeId)).to.deep.equal([2, 3]);
    const { headers, text, body } = posted[0]!;
    expect(body).to.deep.include({
      version: 1,
      kind: 'node',
      state: 'left',
      cluster: 'shop',
      ring: '1.8',
      members: [1, 2],
    });
    expect(body).to.deep.include({ cause: 'it was lost', reporter: { nodeId: 1, name: 'n1' } });
    expect(body.time).to.equal('2026-09-21T14:13:20.000Z');
    expect(headers['webhook-id']).to.equal(body.id);
    const signed = `${body.id}.${String(headers['webhook-timestamp'])}.${text}`;
    const signature = createHmac('sha256', '0123456789abcdef01234567').update(signed).digest('base64');
    expect(headers['webhook-signature']).to.equal(`v1,${signature}`);
  });

  it('gets an event again, with the same id, until it takes it', async () => {
    make();
    answers = [503, 0, 429];
    target.notify(left(2));
    target.notify(left(3));
    await tries(5);
    expect(posted.map(({ body }) => body.nodeId)).to.deep.equal([2, 2, 2, 2, 3]);
    expect(new Set(posted.slice(0, 4).map(({ body }) => body.id)).size).to.equal(1);
    expect(complaints.join('\n')).to.match(/is not accepting events, 2 are queued: it answers with status 503/);
  });

  it('that refuses an event five times does not get it again, and a redirection is not followed', async () => {
    make();
    answers = [400, 400, 302, 400, 400];
    target.notify(left(2));
    target.notify(left(3));
    await tries(6);
    expect(posted.map(({ body }) => body.nodeId)).to.deep.equal([2, 2, 2, 2, 2, 3]);
    expect(complaints.at(-1)).to.match(/rejected an event, which is dropped/);
  });

  it('that is behind loses the oldest events, and the next says how many', async () => {
    make({ maxQueued: 3 });
    answers = [503];
    for (let nodeId = 2; nodeId <= 9; nodeId++) target.notify(left(nodeId));
    await tries(4);
    expect(posted.slice(1).map(({ body }) => [body.nodeId, body.lost])).to.deep.equal([
      [7, 5],
      [8, undefined],
      [9, undefined],
    ]);
  });

  it('tells the same id for what several nodes tell, and another for anything else', () => {
    const id = (event: ClusterEvent): string => bodyOf(event, 'shop', 0)!.id;
    const first = left(3);
    expect(id(left(3, { localId: 2, localName: 'n2', timeMs: 1 }))).to.equal(id(first));
    expect(id(left(3, { ring: '1.c' }))).to.not.equal(id(first));
    expect(id(left(2))).to.not.equal(id(first));
    const lost = (localId: number): ClusterEvent => ({ ...first, kind: 'quorum', state: 'not quorate', localId });
    expect(id(lost(1))).to.not.equal(id(lost(2)));
    make();
  });

  it('signs with the key that Standard Webhooks libraries derive from the secret of the manual', () => {
    const manual = readFileSync(
      join(import.meta.dirname, '../../../../docs/reference/cluster/notifications.md'),
      'utf8',
    );
    const text = execFileSync('sh', ['-c', /`([^`]*openssl rand[^`]*) > FILE`/.exec(manual)![1]!], {
      encoding: 'utf8',
    });
    expect(parseSecret(text)).to.deep.equal(Buffer.from(text.replace(/^whsec_/, ''), 'base64'));
  });

  it('has a web address without secrets', () => {
    expect(parseWebhook('https://hooks.example/T0/B1').pathname).to.equal('/T0/B1');
    for (const [text, reason] of [
      ['hooks.example/x', /not a valid URL|begins with/],
      ['file:///etc/passwd', /begins with file:/],
      ['https://user:word@hooks.example/', /user name or password/],
    ] as const) {
      expect(() => parseWebhook(text))
        .to.throw(reason)
        .with.property('message')
        .that.does.not.include('word@');
    }
    expect(() => parseSecret('short')).to.throw(/fewer than 16 bytes/);
    make();
  });
});
