import { rejects } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { connectIpc, listenIpc } from '../../core/ipc/standalone/index.js';
import type { IpcPeer, IpcServer } from '../../core/ipc/standalone/index.js';
import { eventually } from '../support/wait.js';

const BUILT = new URL('../../dist/core/ipc/standalone/index.js', import.meta.url);

describe('chorale/ipc', () => {
  let directory: string;
  let path: string;
  let server: IpcServer | undefined;
  const onRequest = (request: Buffer): Buffer => request;
  beforeEach(() => void (path = join((directory = mkdtempSync(join(tmpdir(), 'ipc-'))), 's')));
  afterEach(() => {
    server?.close();
    rmSync(directory, { recursive: true });
  });

  it('answers in order, also after a refusal, and removes its socket', async () => {
    server = listenIpc(path, {
      onRequest: (request) => (`${request}` === 'no' ? Promise.reject(new Error('never')) : request),
    });
    const client = await connectIpc(path);
    await rejects(client.request('no'), /FAILED_OPERATION: never/);
    await rejects(client.request(Buffer.alloc(1_000_001)), /TOO_BIG/);
    const requests = [0, 1, 1_000_000, 7, 1_000_000].map((length, at) => Buffer.alloc(length, at));
    const responses = await Promise.all(requests.map((one) => client.request(one)));
    expect(responses.map((one, at) => one.equals(requests[at]!))).not.to.include(false);
    server.close();
    expect(await client.closed).to.be.instanceOf(Error);
    expect(readdirSync(directory)).to.deep.equal([]);
  });

  it('slows an awaited sender down, and loses none of more events than its queue holds', async () => {
    const [got, gone]: [number[], IpcPeer[]] = [[], []];
    server = listenIpc(path, { onRequest, onDisconnect: (peer) => void gone.push(peer) });
    const client = await connectIpc(path, { onEvent: (event) => void got.push(event[0]!) });
    const peer = [...server.peers][0]!;
    expect(peer).to.include({ pid: process.pid, uid: process.geteuid!() });
    const sent = Array.from({ length: 250 }, (_, at) => at);
    for (const at of sent) expect(await peer.send(Buffer.alloc(300_000, at))).to.equal(true);
    await eventually('all events', () => got.length === sent.length);
    expect(got).to.deep.equal(sent);
    client.close();
    await eventually('the disconnect', () => gone.includes(peer));
    expect([await peer.send('late'), await client.closed, server.peers.size]).to.deep.equal([false, undefined, 0]);
  });

  it('refuses a client that is not accepted, a second server, and a path with a file', async () => {
    await rejects(connectIpc(path), /no server listens/);
    server = listenIpc(path, { onRequest, accept: () => false, log: () => undefined });
    await rejects(connectIpc(path), /ERR_ACCESS/);
    expect(() => listenIpc(path, { onRequest })).to.throw(/is in use/);
    writeFileSync(`${path}.txt`, 'kept');
    expect(() => listenIpc(`${path}.txt`, { onRequest })).to.throw(`${path}.txt`);
    expect(readFileSync(`${path}.txt`, 'utf8')).to.equal('kept');
  });

  it("rejects the request to a server that is killed, and replaces that server's socket", async () => {
    const script = `const { listenIpc } = await import(process.argv[1]);
      listenIpc(process.argv[2], { onRequest: () => process.kill(process.pid, 'SIGKILL') }); console.log('listens');`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script, BUILT.href, path], {
      timeout: 120_000,
    });
    const ended = once(child, 'close');
    await once(child.stdout, 'data');
    await rejects((await connectIpc(path)).request(''), /has ended/);
    await ended;
    server = listenIpc(path, { onRequest });
    expect(`${await (await connectIpc(path)).request('again')}`).to.equal('again');
  });
});
