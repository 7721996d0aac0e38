import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { spawn } from 'node:child_process';
import { expect } from 'chai';
import { LivenessConnections } from '../../../../core/totem/net/failure-detector/liveness-connections.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { programFile } from '../../../support/program-file.js';
import { eventually } from '../../../support/wait.js';

const OWN = '127.0.0.1';
const OTHER = '127.0.0.2';
const THIRD = '127.0.0.3';

describe('net: liveness connections to other daemons', () => {
  const open: { close(): unknown }[] = [];
  afterEach(() => {
    for (const one of open.splice(0)) one.close();
  });

  const connectionsOf = (localAddress: string, port: number, peer: string, told: number[]): LivenessConnections => {
    const lines = new LivenessConnections(
      { localAddress, port },
      (nodeId) => told.push(nodeId),
      (why) => {
        throw new Error(why);
      },
    );
    lines.setPeers(new Map([[2, peer]]));
    open.push(lines);
    return lines;
  };

  it('tell at once that the other process has been killed', async () => {
    const port = reservePort();
    const told: number[] = [];
    const lines = connectionsOf(OWN, port, OTHER, told);
    const [program, ...args] = [process.execPath, ...programFile('spec-tests/core/totem/net/liveness-peer.ts')];
    const child = spawn(program, [...args, OTHER, `${port}`, OWN], { stdio: 'inherit' });
    try {
      await eventually('the connection', () => lines.has(2));
      expect(told).to.deep.equal([]);
    } finally {
      child.kill('SIGKILL');
    }
    await eventually('the report', () => told.length > 0);
    expect(told).to.deep.equal([2]);
    expect(lines.has(2)).to.equal(false);
  });

  it('tell nothing of a port where nobody says that it is a daemon, nor of a connection that breaks', async () => {
    const port = reservePort();
    const told: number[] = [];
    const sockets: Socket[] = [];
    const server = createServer((socket) => sockets.push(socket.resume().on('error', () => undefined)));
    server.listen(port, OTHER);
    await once(server, 'listening');
    open.push(server);
    const lines = connectionsOf(OWN, port, OTHER, told);
    await eventually('a first connection', () => sockets.length === 1);
    sockets[0]!.end();
    await eventually('a second connection', () => sockets.length === 2);
    sockets[1]!.write('chorale 2\n');
    await eventually('the connection', () => lines.has(2));
    sockets[1]!.resetAndDestroy();
    await eventually('the reset', () => !lines.has(2));
    expect(told).to.deep.equal([]);
  });

  /** A stand-in for a daemon, which greets like one; `sockets` are the connections it has accepted. */
  const daemon = async (address: string, port: number) => {
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      sockets.push(socket.resume().on('error', () => undefined));
      socket.write('chorale 2\n');
    });
    await once(server.listen(port, address), 'listening');
    open.push(server);
    return { server, sockets };
  };

  const closings: [what: string, listens: boolean, close: (socket: Socket) => void][] = [
    ['a goodbye', false, (socket) => socket.end('bye\n')],
    ['a reset', false, (socket) => socket.resetAndDestroy()],
    ['a close by a daemon that still listens', true, (socket) => socket.end()],
  ];
  for (const [what, listens, close] of closings) {
    it(`report nothing after ${what}`, async () => {
      const port = reservePort();
      const told: number[] = [];
      const [second, third] = [await daemon(OTHER, port), await daemon(THIRD, port)];
      const lines = connectionsOf(OWN, port, OTHER, told);
      lines.setPeers(
        new Map([
          [2, OTHER],
          [3, THIRD],
        ]),
      );
      await eventually('both connections', () => lines.has(2) && lines.has(3));
      if (!listens) second.server.close();
      close(second.sockets[0]!);
      await eventually('the reconnection attempt', () =>
        listens ? second.sockets.length === 2 && lines.has(2) : !lines.has(2),
      );
      // Node 3 really ends, and later: a report about node 2 would come first.
      third.server.close();
      third.sockets[0]!.end();
      await eventually('the report about node 3', () => told.includes(3));
      expect(told).to.deep.equal([3]);
    });
  }

  it('say goodbye when their link is removed, so that the peer reports nothing', async () => {
    const port = reservePort();
    const told: number[] = [];
    const [second, third] = [connectionsOf(OTHER, port, OWN, []), connectionsOf(THIRD, port, OWN, [])];
    const lines = connectionsOf(OWN, port, OTHER, told);
    lines.setPeers(
      new Map([
        [2, OTHER],
        [3, THIRD],
      ]),
    );
    await eventually('both connections', () => lines.has(2) && lines.has(3));
    second.close(true);
    await eventually('the loss of the connection', () => !lines.has(2));
    third.close();
    await eventually('the report about node 3', () => told.includes(3));
    expect(told).to.deep.equal([3]);
  });

  it('are for the other nodes alone: whoever else connects is sent away, and what is written is not kept', async () => {
    const port = reservePort();
    connectionsOf(OWN, port, OTHER, []);
    const foreign = connect({ host: OWN, port, localAddress: THIRD }).on('error', () => undefined);
    foreign.resume();
    await once(foreign, 'close');
    const peer = connect({ host: OWN, port, localAddress: OTHER });
    open.push({ close: () => peer.destroy() });
    const [greeting] = (await once(peer, 'data')) as [Buffer];
    expect(greeting.toString()).to.equal('chorale 2\n');
    // More than sockets hold: somebody has to read it.
    await new Promise<void>((resolve) => void peer.write(Buffer.alloc(50_000_000), () => resolve()));
  });
});
