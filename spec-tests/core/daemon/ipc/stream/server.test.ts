import { rejects } from 'node:assert/strict';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdtempSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { concat, u32Bytes } from '../../../../../core/base/bytes.js';
import { CsError } from '../../../../../core/base/errors.js';
import { connectStream } from '../../../../../core/client/stream/connect.js';
import { ClientHub } from '../../../../../core/host/clients/client-hub.js';
import { StreamServer, type StreamServerOptions } from '../../../../../core/daemon/ipc/stream/server.js';
import { requestMessage } from '../../../../../core/client/protocol/client-message.js';
import type { ServiceConnection } from '../../../../../core/client/protocol/service-connection.js';
import { FrameKind, encodeFrame } from '../../../../../core/client/protocol/stream.js';
import { Open } from '../../../../../core/client/protocol/stream.proto.js';
import { Request, TestRing, TestService, u32s } from '../libqb/fixture.js';
import { times } from '../../../../support/effort.js';
import { eventually } from '../../../../support/wait.js';

const MIB = 1024 * 1024;
const OPEN = encodeFrame(FrameKind.OPEN, [Open.encode({ service: 'test', pid: 0, processId: '' })]);
const requestFrame = (id: number, body: Uint8Array): Uint8Array =>
  encodeFrame(FrameKind.REQUEST, [requestMessage(id, body)]);

describe('the stream socket', () => {
  let directory: string;
  let path: string;
  let ring: TestRing;
  let service: TestService;
  let log: string[];
  const servers: StreamServer[] = [];
  const sockets: Socket[] = [];

  async function serve(options: Partial<StreamServerOptions> = {}): Promise<StreamServer> {
    const hub = new ClientHub(ring);
    hub.register(service);
    hub.ready = true;
    const logger = { enabled: () => true, log: (_severity: string, text: string) => void log.push(text) };
    const server = new StreamServer({ gate: hub, log: logger, ...options });
    servers.push(server);
    await server.listen(path);
    return server;
  }

  const open = (name = 'test'): Promise<ServiceConnection> => connectStream(name, { daemon: path, timeoutMs: 60_000 });

  async function expectEcho(client: ServiceConnection, length = 4): Promise<void> {
    const body = Buffer.alloc(length, 'chorale');
    expect(body.equals((await client.request(requestMessage(Request.ECHO, body))).subarray(24))).to.equal(true);
  }

  /** A client that writes these bytes, and reads nothing by itself. */
  function raw(...bytes: Uint8Array[]): Socket {
    const socket = connect(path).on('error', () => undefined);
    sockets.push(socket);
    socket.write(concat(bytes));
    return socket;
  }

  /** All that the server says until it closes the connection. */
  function answerOf(socket: Socket): Promise<string> {
    let text = '';
    socket.on('data', (chunk) => (text += chunk.toString('latin1')));
    return new Promise((resolve) => socket.once('close', () => resolve(text)));
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-stream-'));
    path = join(directory, 'stream/choraled.stream');
    [ring, service, log] = [new TestRing(), new TestService('test'), []];
  });

  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
    for (const server of servers.splice(0)) server.close();
    rmSync(directory, { recursive: true });
  });

  it('carries messages of up to 1 MiB, and says why it refuses a service', async () => {
    await serve();
    const client = await open();
    for (const length of [0, 70_000, MIB - 24]) await expectEcho(client, length);
    await rejects(client.request(new Uint8Array(MIB + 1)), { spec: 'CS_ERR_TOO_BIG' });
    await rejects(open('other'), { spec: 'CS_ERR_NOT_SUPPORTED', message: /no service "other"/ });
  });

  it('lets a blocked program read its events', async () => {
    await serve();
    const client = await open();
    const events: Uint8Array[] = [];
    client.onEvent((event) => events.push(event));
    service.clients[0]!.event([u32s(7)]);
    client.pollEvents!();
    expect(events).to.deep.equal([u32s(7)]);
  });

  it('counts a client whose process still runs as dropped, after its last requests', async () => {
    await serve();
    const client = await open();
    const [session] = service.clients;
    for (let number = 0; number < 500; number++) client.send(requestMessage(Request.MULTICAST, u32s(number)));
    client.close();
    await eventually('the disconnection', () => service.disconnected === 1);
    expect([session!.dropped, service.multicasts.length]).to.deep.equal([true, 500]);
  });

  it('makes a sender wait while the ring is full, serves others, and loses nothing', async () => {
    await serve();
    const [sender, other] = [await open(), await open()];
    ring.room = false;
    let sent = 0;
    const sending = (async () => {
      for (; sent < 300; sent++) {
        await sender.writable();
        sender.send(requestMessage(Request.MULTICAST, concat([u32s(sent), new Uint8Array(65_536)])));
      }
    })();
    for (let turn = 0; turn < 200; turn++) await expectEcho(other);
    // The client's own queue takes 4 MiB.
    expect(sent).to.be.within(64, 90);
    ring.room = true;
    ring.token();
    await sending;
    await eventually('all requests', () => service.multicasts.length === 300);
    expect(service.multicasts).to.deep.equal([...Array(300).keys()]);
  });

  it('stops serving a client that does not read, and goes on when it does', async () => {
    await serve();
    const other = await open();
    service.beforeRequest = () => undefined;
    const socket = raw(OPEN, ...Array<Uint8Array>(300).fill(requestFrame(Request.ECHO, Buffer.alloc(65_536, 1))));
    const handled = (): number => service.seen.filter(([, first]) => first === 0x01010101).length;
    for (let turn = 0; turn < 200; turn++) await expectEcho(other);
    expect(handled()).to.be.within(32, 48);
    socket.resume();
    await eventually('all requests', () => handled() === 300);
  });

  it('disconnects a client that leaves 8 MiB of events unread', async () => {
    await serve();
    raw(OPEN, requestFrame(Request.EVENTS, u32s(10_000, 1000)));
    await eventually('the disconnection', () => service.disconnected === 1);
    expect(log.join()).to.match(/of service test is .*does not read its messages: 83\d{5} bytes/);
  });

  it('serves a client between the requests of a flood', async () => {
    await serve();
    const other = await open();
    raw(OPEN, ...Array<Uint8Array>(20_000).fill(requestFrame(Request.MULTICAST, u32s(0))));
    for (let turn = 0; turn < 10; turn++) await expectEcho(other);
    expect(service.multicasts.length).to.be.within(1, 2000);
  });

  it('refuses malformed and oversized input at once', async () => {
    await serve({ limits: { handshakeMs: 600_000 } });
    const header = (kind: number, length: number): Uint8Array => concat([Uint8Array.of(kind), u32Bytes(length)]);
    const cases: [RegExp, ...Uint8Array[]][] = [
      [/unexpected kind 71.*for connect\(\)/, Buffer.from('G')],
      [/limit is 1024/, header(FrameKind.OPEN, 1025)],
      [/malformed Open/, encodeFrame(FrameKind.OPEN, [Uint8Array.of(10, 200)])],
      [/unexpected kind/, requestFrame(Request.ECHO, u32s(0))],
      [/unexpected kind/, OPEN, OPEN],
      [/limit is 1048576/, OPEN, header(FrameKind.REQUEST, MIB + 1)],
      [/invalid header/, OPEN, encodeFrame(FrameKind.REQUEST, [])],
    ];
    for (const [text, ...bytes] of cases) expect(await answerOf(raw(...bytes))).to.match(text);
    expect(service.clients).to.deep.equal([]);
  });

  it('keeps serving after random input, and logs little of it', async () => {
    await serve();
    const other = await open();
    const frame = fc
      .tuple(fc.constantFrom(FrameKind.OPEN, FrameKind.REQUEST, FrameKind.END), fc.uint8Array())
      .map(([kind, body]) => encodeFrame(kind, [body]));
    const input = fc.array(fc.oneof(fc.constant(OPEN), frame, fc.uint8Array()));
    const property = fc.property(input, async (parts) => void (await answerOf(raw(...parts).end())));
    await fc.assert(property, { numRuns: times(3200) });
    await expectEcho(other);
    await eventually('the last disconnection', () => service.clients.length === 1);
    expect(log.length).to.be.within(1, 60);
  });

  it('limits handshakes in number and time, and the connections of a user', async () => {
    const server = await serve({ limits: { pending: 2, connectionsOfUser: 1, handshakeMs: 600_000 } });
    const client = await open();
    const oldest = answerOf(raw());
    await once(raw(), 'data');
    await rejects(open(), { spec: 'CS_ERR_NO_RESOURCES', message: /limit of 1 stream connections/ });
    await oldest;
    await expectEcho(client);
    client.close();
    await eventually('the disconnection', () => service.disconnected === 1);
    await expectEcho(await open());
    server.close();
    await serve({ limits: { handshakeMs: 10 } });
    expect(await answerOf(raw(OPEN.subarray(0, 7)))).to.include('named no service within 10 ms');
  });

  it("admits by the kernel's credentials, and without them only its own user", async () => {
    const modes = (): string[] => [dirname(path), path].map((file) => statSync(file).mode.toString(8).slice(-3));
    const own = await serve();
    expect(modes()).to.deep.equal(['700', '600']);
    own.close();
    const admit = (_service: string, { uid }: { uid: number }): never => {
      throw new CsError('ERR_ACCESS', `not user ${uid}`);
    };
    await serve({ access: { identify: () => ({ pid: 1, uid: 77, gid: 77 }), admit } });
    expect(modes()).to.deep.equal(['755', '666']);
    // As systemd does at a reload.
    chmodSync(dirname(path), 0o700);
    await eventually('an open directory', () => modes()[0] === '755');
    await rejects(open(), { spec: 'CS_ERR_ACCESS', message: /not user 77/ });
    expect(service.connected).to.equal(0);
  });

  for (const [kind, name] of Object.entries({ short: 'stream', long: 'x'.repeat(200) })) {
    it(`replaces only a stale socket and keeps its directory, with a ${kind} path`, async () => {
      path = join(directory, name, 'choraled.stream');
      const first = await serve();
      const { ino } = statSync(dirname(path));
      await rejects(serve(), /another node listens there/);
      await expectEcho(await open());
      linkSync(path, `${path}.stale`);
      first.close();
      expect(existsSync(path)).to.equal(false);
      await rejects(open(), /no daemon listens.*mount that directory/);
      writeFileSync(path, '');
      await rejects(serve(), /is not a socket/);
      renameSync(`${path}.stale`, path);
      await rejects(open(), /no daemon listens/);
      await serve();
      await expectEcho(await open());
      expect(statSync(dirname(path)).ino).to.equal(ino);
    });
  }

  it('is used only if it belongs to root, this user or the owner of a directory that nobody else may write', async function () {
    if (process.getuid!() !== 0) this.skip();
    await serve();
    chownSync(path, 65_533, 0);
    await rejects(open(), { spec: 'CS_ERR_ACCESS', message: /belongs to user 65533/ });
    chownSync(dirname(path), 65_533, 0);
    await expectEcho(await open());
    chmodSync(dirname(path), 0o777);
    await rejects(open(), { spec: 'CS_ERR_ACCESS' });
    await rejects(serve(), /belongs to user 65533/);
  });
});
