import { expect } from 'chai';
import { setU32 } from '../../../../../core/base/bytes.js';
import { AisHandle, AisLibrary, type Session } from '../../../../../core/client/ais/library.js';
import { connectLibqb } from '../../../../../core/client/libqb/connect.js';
import type { ClientService } from '../../../../../core/host/clients/client-service.js';
import { nodeClock } from '../../../../../core/platform/node-clock.js';
import { NodeEntropy } from '../../../../../core/platform/node-entropy.js';
import { B_01_01 } from '../../../../../core/client/protocol/ais/version.js';
import { BATCH, isBatch } from '../../../../../core/client/protocol/batches.js';
import { requestMessage } from '../../../../../core/client/protocol/client-message.js';
import {
  EventWriter,
  RequestWriter,
  callOf,
  jsonCodec,
  ordered,
  requestBody,
} from '../../../../../core/client/protocol/operations.js';
import type { ServiceConnection } from '../../../../../core/client/protocol/service-connection.js';
import { eventually } from '../../../../support/wait.js';
import { Fixture } from './fixture.js';

const Text = jsonCodec<string>();
const ECHO = ordered(0, Text, Text);

class Echo extends AisHandle<object> {
  echo(text: string): Promise<string> {
    return this.call(ECHO, text);
  }
}

describe('batches between a library and its daemon', () => {
  let fixture: Fixture;
  let connection: ServiceConnection;
  let served: string[];
  /** The ring fills after this many requests. */
  let room: number;

  async function start(takesBatches: boolean): Promise<void> {
    fixture = new Fixture({ type: 'shm' });
    served = [];
    room = Infinity;
    const events = new EventWriter();
    const service: ClientService = {
      name: 'cpg',
      alwaysOpen: false,
      takesBatches,
      isFlowControlled: () => true,
      isUnanswered: () => true,
      isKept: () => true,
      clientConnected: () => undefined,
      clientDisconnected: () => undefined,
      request: (_, client, request) => {
        fixture.ring.room = served.push(Text.decode(requestBody(request))) < room;
        client.event(events.completion(callOf(request), [requestBody(request)]));
      },
    };
    fixture.hub.register(service);
    connection = await connectLibqb('cpg', { name: fixture.name(), timeoutMs: 10_000 });
  }

  /** A handle that has made its first call. */
  async function library(): Promise<Echo> {
    const bindings = { connect: () => Promise.resolve(connection), clock: nodeClock, entropy: new NodeEntropy() };
    const description = {
      service: 'cpg',
      versions: [B_01_01],
      create: (session: Session<object>) => new Echo(session),
    };
    const handle = await new AisLibrary<object, Echo>(description, bindings).initialize({}, B_01_01);
    await handle.echo('first');
    served.length = 0;
    return handle;
  }

  const requests = (): number => fixture.server.status[0]!.requests;
  const texts = (count: number, length: (i: number) => number): string[] =>
    Array.from({ length: count }, (_, i) => `${i}`.padEnd(length(i), '.'));

  afterEach(() => {
    connection.close();
    fixture.server.close();
  });

  it('carry the calls of one tick as one request', async () => {
    await start(true);
    const handle = await library();
    const sent = texts(32, () => 100);
    expect(await Promise.all(sent.map((text) => handle.echo(text)))).to.deep.equal(sent);
    expect(requests()).to.equal(2);
  });

  it('keep one order with long calls, also when both directions overflow', async () => {
    await start(true);
    const handle = await library();
    const sent = texts(2000, (i) => (i % 50 === 0 ? 20_000 + i : i + 100));
    const answered: string[] = [];
    await Promise.all(sent.map(async (text) => answered.push(await handle.echo(text))));
    expect(served.join() === sent.join()).to.equal(true);
    expect(answered.join() === served.join()).to.equal(true);
  });

  it('go on with the request that had to wait for the ring', async () => {
    await start(true);
    const handle = await library();
    const sent = texts(20, (i) => i);
    room = 7;
    const all = Promise.all(sent.map((text) => handle.echo(text)));
    await eventually('a request waits', () => fixture.ring.waits);
    expect(served).to.deep.equal(sent.slice(0, 7));
    [room, fixture.ring.room] = [Infinity, true];
    fixture.ring.token();
    expect(await all).to.deep.equal(sent);
    expect(served).to.deep.equal(sent);
  });

  it('are not sent to a daemon that has not offered them', async () => {
    await start(false);
    const handle = await library();
    await Promise.all(texts(32, () => 100).map((text) => handle.echo(text)));
    expect(requests()).to.equal(33);
  });

  it('are not offered to a library that has not asked for them', async () => {
    await start(true);
    const event = new Promise<Uint8Array>((resolve) => connection.onEvent(resolve));
    connection.send(new RequestWriter().encode(ECHO, 1, 'released'));
    expect(isBatch(await event)).to.equal(false);
  });

  for (const size of [0, 15, 1000, -1]) {
    it(`end the connection if a request in one claims ${size} bytes`, async () => {
      await start(true);
      const closed = new Promise((resolve) => connection.onClose(resolve));
      const request = new RequestWriter(true).encode(ECHO, 1, 'text');
      connection.send(request);
      setU32(request, 8, size);
      connection.send(requestMessage(BATCH, request));
      await closed;
      expect(served).to.deep.equal(['text']);
    });
  }
});
