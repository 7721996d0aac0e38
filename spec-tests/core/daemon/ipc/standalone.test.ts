import { rejects } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { connectIpc, listenIpc, type IpcPeer, type IpcServer } from '../../../../core/daemon/ipc/standalone/index.js';
import { eventually } from '../../../support/wait.js';

const BUILT = new URL('../../../../dist/core/daemon/ipc/standalone/index.js', import.meta.url);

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

  it('serves requests beside a sender that never has to wait', async () => {
    server = listenIpc(path, { onRequest });
    const client = await connectIpc(path);
    let isAnswered = false;
    const answer = client.request('').then(() => (isAnswered = true));
    for (let sent = 0; sent < 2000 && !isAnswered; sent++) {
      // The work that produces an event.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
      await [...server.peers][0]!.send('');
    }
    expect(isAnswered).to.equal(true);
    await answer;
  });

  it('confirms only the events that a dropped client gets', async () => {
    const lines: string[] = [];
    let got = 0;
    server = listenIpc(path, { onRequest, log: (line) => lines.push(line) });
    const client = await connectIpc(path, { onEvent: () => got++ });
    const [peer, event] = [[...server.peers][0]!, Buffer.alloc(1_000_000)];
    const results = await Promise.all(Array.from({ length: 75 }, () => peer.send(event)));
    await client.closed;
    expect(results.filter(Boolean)).to.have.length(got);
    expect(`${lines}`).to.match(/bytes are queued$/);
  });

  it('tells another user that only a server of root can serve it', async function () {
    if (process.getuid!() !== 0) this.skip();
    chmodSync(directory, 0o777);
    // The first server loads the addon, which the other users may be unable to read.
    const script = `const { connectIpc, listenIpc } = await import(process.argv[1]);
      const options = { onRequest: () => '', accept: () => true };
      listenIpc(process.argv[2] + '.first', options).close();
      process.setuid(Number(process.argv[3]));
      if (process.argv[4]) console.log(listenIpc(process.argv[2], options).peers.size);
      else await connectIpc(process.argv[2], { timeoutMs: 60_000 }).catch((error) => console.log(error.message));`;
    const start = (...words: string[]) =>
      spawn(process.execPath, ['--input-type=module', '-e', script, BUILT.href, path, ...words], { timeout: 120_000 });
    const child = start('65534', 'server');
    try {
      await once(child.stdout, 'data');
      expect(await text(start('65533').stdout)).to.match(/ERR_ACCESS.*runs as root/);
    } finally {
      child.kill();
    }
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
