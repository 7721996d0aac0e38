import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalSockets } from '../../../core/daemon/capabilities/local-sockets.js';
import type { ListenOptions, SocketEvent } from '../../../core/base/sockets.js';
import { EngineUser } from './engine-user.js';
import { spawnSync } from '../../support/commands.js';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe('sockets of service engines', () => {
  let directory: string;
  let path: string;
  let user: EngineUser;
  let sockets: LocalSockets;
  let clients: Socket[];
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-sockets-'));
    path = join(directory, 'socket');
    user = new EngineUser();
    sockets = new LocalSockets(user, new EventPorts((_event, happen) => happen()));
    clients = [];
  });
  afterEach(() => {
    user.end();
    for (const client of clients) client.destroy();
    rmSync(directory, { recursive: true });
  });

  function listen(options: ListenOptions) {
    const { listener, next } = user.follow<SocketEvent>();
    return { socket: sockets.listen(options, listener), next };
  }

  /** A program that connects, and what it has received. */
  function program(name: string) {
    const client = connect(name);
    clients.push(client);
    const seen = { text: '', ended: false };
    client.on('data', (data) => {
      seen.text += data.toString();
      user.heard();
    });
    client.on('close', () => {
      seen.ended = true;
      user.heard();
    });
    client.on('error', () => undefined);
    return { client, seen };
  }

  for (const name of ['a file', 'an abstract name']) {
    it(`talk with programs over ${name}`, async () => {
      const options = { path: name === 'a file' ? path : `@chorale-test-${process.pid}`, everybody: true };
      const { socket, next } = listen(options);
      await next('listening');
      const { client, seen } = program(options.path.replace('@', '\0'));
      const { connection } = await next('connected');
      client.write('question');
      expect((await next('received')).bytes).to.deep.equal(bytes('question'));
      const answer = bytes('answer');
      socket.write(connection, answer);
      answer.fill(0);
      socket.end(connection);
      await user.until(() => seen.ended || undefined);
      expect(seen.text).to.equal('answer');
      expect(await next('ended')).to.deep.equal({ kind: 'ended', connection });
      socket.write(connection, bytes('too late'));
    });
  }

  it("are for the daemon's user, or for everybody", async () => {
    await listen({ path }).next('listening');
    expect(statSync(path).mode & 0o022).to.equal(0);
    const open = join(directory, 'open');
    await listen({ path: open, everybody: true }).next('listening');
    expect(statSync(open).mode & 0o666).to.equal(0o666);
  });

  it('take the place of what a killed daemon left, but not of one that lives', async () => {
    const script = `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`;
    spawnSync(process.execPath, ['-e', script]);
    expect(statSync(path).isSocket()).to.equal(true);
    await listen({ path }).next('listening');
    expect((await listen({ path }).next('failed')).why).to.match(/EADDRINUSE/);
    expect((await listen({ path: '/no/such/folder/socket' }).next('failed')).why).to.match(/ENOENT|EACCES/);
  });

  it('leave a file alone that is no socket', async () => {
    writeFileSync(path, 'precious');
    expect((await listen({ path }).next('failed')).why).to.match(/EADDRINUSE/);
    expect(readFileSync(path, 'utf8')).to.equal('precious');
  });

  it('cut off a program that does not read', async () => {
    const { socket, next } = listen({ path });
    await next('listening');
    program(path).client.pause();
    const { connection } = await next('connected');
    for (let i = 0; i < 100; i++) socket.write(connection, new Uint8Array(1 << 16));
    expect(await next('ended')).to.deep.equal({ kind: 'ended', connection });
  });

  it('end with their engine', async () => {
    const { next } = listen({ path });
    await next('listening');
    const { seen } = program(path);
    await next('connected');
    user.end();
    await user.until(() => seen.ended || undefined);
  });
});
