import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { expect } from 'chai';
import type { TransportOptions } from '../../../../core/totem/net/options.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { loadNative, type NativeCryptor } from '../../../../core/platform/native.js';
import { ADDRESSES, fabric, missing } from '../../../support/lab/verbs/fabric.js';
import type { Card } from '../../../support/lab/verbs/card.js';
import {
  closeNodes,
  frameOf,
  multicastTexts,
  plain,
  startNode,
  startNodes,
  unicastText,
  untilAllHear,
  untilFree,
  untilHeard,
  type Node,
} from './probe.js';
import { itIsATransport, letArrive, patterned } from './transport-suite.js';

type Options = Partial<TransportOptions>;
const start = (count: number, options: Options = {}): Promise<Node[]> =>
  startNodes(ADDRESSES.slice(0, count), { transport: 'iba', ...options });

const numbered = (count: number): string[] => Array.from({ length: count }, (_, i) => `frame ${i}`);

const lastState = ({ probe }: Node): boolean | undefined => probe.interfaceStates.at(-1);
const untilUp = ({ probe }: Node, up: boolean): Promise<void> => probe.until(() => probe.interfaceStates.at(-1) === up);

describe('net: transport iba', () => {
  before(function () {
    if (missing !== undefined && process.env['CI'] === 'true')
      throw new Error(`the tests need ${missing}: see .ci/run`);
    if (missing !== undefined) this.skip();
    fabric();
  });
  afterEach(closeNodes);

  itIsATransport('iba', ADDRESSES);

  it('goes on after its port was down', async () => {
    const nodes = await start(2);
    fabric().setPort(false);
    for (const node of nodes) await untilUp(node, false);
    multicastTexts(nodes[0]!.transport, ['to nobody']);
    fabric().setPort(true);
    for (const node of nodes) await untilUp(node, true);
    await untilAllHear(nodes);
    for (const node of nodes) await untilFree(node);
  });

  it('goes on after its address was away, and the others noticed nothing', async () => {
    const nodes = await start(2);
    fabric().setAddress(ADDRESSES[1]!, false);
    await untilUp(nodes[1]!, false);
    expect(lastState(nodes[0]!)).to.equal(true);
    fabric().setAddress(ADDRESSES[1]!, true);
    await untilUp(nodes[1]!, true);
    await untilAllHear(nodes);
  });

  it('follows the size of packets', async () => {
    const nodes = await start(2, { downcheck: 20 });
    const pieces = (): number => nodes[0]!.transport.counters['sentInPieces']!;
    const send = async (): Promise<void> => {
      await untilAllHear(nodes);
      nodes[1]!.probe.forget();
      unicastText(nodes[0]!.transport, patterned(1500), 2);
      await nodes[1]!.probe.until(() => nodes[1]!.probe.frames.some((frame) => frame.length === 1500));
    };
    try {
      await send();
      expect(pieces()).to.equal(1);
      fabric().setPacket(4096);
      while (nodes.some(({ transport }) => transport.packetMost! < 1500)) await pause(5);
      await send();
      expect(pieces()).to.equal(1);
    } finally {
      fabric().setPacket(1024);
    }
  });

  it('reaches a node that died and started again', async () => {
    const port = reservePort();
    const [a, b] = await start(2, { port });
    b!.transport.close();
    multicastTexts(a!.transport, numbered(20));
    const peers = ADDRESSES.slice(0, 2).map((address, i) => ({ nodeId: i + 1, address }));
    const again = await startNode({ ...plain(port), transport: 'iba', nodeId: 2, localAddress: ADDRESSES[1]!, peers });
    await untilAllHear([a!, again]);
    expect(again.probe.texts).to.not.include('frame 0');
  });

  it('follows a change of peers: who is sent to, who is heard', async () => {
    const [a, b, c] = await start(3);
    const peers = ADDRESSES.slice(0, 3).map((address, i) => ({ nodeId: i + 1, address }));
    for (const { transport } of [a!, b!]) transport.setPeers(peers.slice(0, 2));
    expect(unicastText(a!.transport, 'x', 3)).to.equal(false);
    multicastTexts(c!.transport, ['from 3']);
    multicastTexts(a!.transport, ['from 1']);
    await b!.probe.untilFrames(1);
    expect(b!.probe.texts).to.deep.equal(['from 1']);
    for (const { transport } of [a!, b!]) transport.setPeers(peers);
    await untilHeard(a!, c!, 3);
    await untilHeard(c!, b!, 2);
  });

  it('takes nothing from who has another key, and everything from who has the same', async () => {
    const cryptorOf = (byte: number): NativeCryptor => {
      const cryptor = new (loadNative().Cryptor)();
      cryptor.set(0, { cipher: 'aes256', hash: 'sha256', key: new Uint8Array(128).fill(byte) });
      cryptor.sendWith(0);
      cryptor.acceptClear(false);
      return cryptor;
    };
    const port = reservePort();
    const nodes = await start(2, { port, cryptor: cryptorOf(1) });
    const sizes = [1, 900, 1024, 1500, 2048, 65000 - 200];
    multicastTexts(nodes[0]!.transport, sizes.map(patterned));
    await nodes[1]!.probe.untilFrames(sizes.length);
    expect(nodes[1]!.probe.frames.map((frame, i) => Buffer.compare(frame, patterned(sizes[i]!)))).to.deep.equal([
      0, 0, 0, 0, 0, 0,
    ]);
    nodes[1]!.transport.close();
    const peers = ADDRESSES.slice(0, 2).map((address, i) => ({ nodeId: i + 1, address }));
    const options = { ...plain(port), transport: 'iba', nodeId: 2, localAddress: ADDRESSES[1]!, peers } as const;
    const foreign = await startNode({ ...options, cryptor: cryptorOf(2) });
    for (let i = 0; i < 20; i++) {
      multicastTexts(foreign.transport, ['let me in']);
      multicastTexts(nodes[0]!.transport, ['secret']);
      await pause(5);
    }
    expect(foreign.probe.frames).to.have.length(0);
    expect(nodes[0]!.probe.frames).to.have.length(0);
  });

  it('challenges a new cipher session while the address handle of its sender is due for renewal', async () => {
    const port = reservePort();
    const peers = ADDRESSES.slice(0, 2).map((address, i) => ({ nodeId: i + 1, address }));
    const cryptors = peers.map(() => new (loadNative().Cryptor)());
    const newSession = (slot: number): void => {
      for (const cryptor of cryptors) {
        cryptor.set(slot, { cipher: 'aes256-gcm', hash: 'none', key: new Uint8Array(128).fill(slot + 1) });
        cryptor.sendWith(slot);
      }
    };
    newSession(0);
    const nodes = await Promise.all(
      peers.map(({ nodeId, address: localAddress }, i) =>
        startNode({ ...plain(port), transport: 'iba', nodeId, localAddress, peers, cryptor: cryptors[i]! }),
      ),
    );
    await untilAllHear(nodes);
    newSession(1);
    unicastText(nodes[0]!.transport, 'of a new session', 2);
    // The handles outlive their two seconds before any JavaScript can renew them.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2100);
    await untilAllHear(nodes);
  });

  it('is not harmed by datagrams that are none of its own', async () => {
    const port = reservePort();
    const nodes = await start(2, { port });
    const socket = createSocket('udp4');
    socket.bind(0, ADDRESSES[1]);
    await once(socket, 'listening');
    for (const bytes of [0, 1, 4, 63, 64, 65, 1000]) {
      for (const text of ['CHVB', 'CHVB\u0001', 'x']) socket.send(Buffer.alloc(bytes, text), port, ADDRESSES[0]);
    }
    await pause(20);
    await untilAllHear(nodes);
    await new Promise<void>((resolve) => socket.close(resolve));
  });

  it('loses what finds no posted receive, and nothing else', async () => {
    const [a, b] = await start(2, { slots: 256 });
    multicastTexts(a!.transport, numbered(180));
    letArrive();
    multicastTexts(a!.transport, ['after']);
    await untilHeard(a!, b!, 2);
    const came = b!.probe.texts.filter((text) => text.startsWith('frame'));
    expect(came).to.deep.equal(numbered(180).slice(0, came.length));
    expect(came.length).to.be.within(1, 179);
    await untilFree(b!);
  });

  it('takes no processor while nothing happens', async () => {
    const nodes = await start(2);
    await pause(50);
    const wakeUps = nodes.map(({ transport }) => transport.counters['receiveWakeups']);
    // The least of some whiles: in one the process may be collecting the garbage of earlier tests.
    const used: number[] = [];
    for (let i = 0; i < 4; i++) {
      const before = process.cpuUsage();
      await pause(150);
      const { user, system } = process.cpuUsage(before);
      used.push((user + system) / 1000);
    }
    expect(nodes.map(({ transport }) => transport.counters['receiveWakeups'])).to.deep.equal(wakeUps);
    expect(Math.min(...used)).to.be.below(50);
  });

  describe('on a card that does what this test says', () => {
    let card: Card;
    before(function () {
      if (fabric().card === undefined) this.skip();
      card = fabric().card!;
    });

    it('keeps a frame that was multicast until the card has read it, whatever its owner does', async () => {
      const [a, b] = await start(2, { slots: 64 });
      const { frames } = a!.transport;
      card.tell('sends wait');
      multicastTexts(a!.transport, ['kept', 'K'.repeat(1800)]);
      const others = Array.from({ length: frames.free }, () => frameOf(a!.transport, 'x'.repeat(2000)).frame);
      expect(frames.allocate(1)).to.equal(-1);
      card.tell('sends go');
      await b!.probe.untilFrames(2);
      expect(b!.probe.texts).to.deep.equal(['kept', 'K'.repeat(1800)]);
      for (const frame of others) frames.release(frame);
      await untilFree(a!);
    });

    for (const [what, ...commands] of [
      ['a send fails', 'status 4'],
      ['a send fails and receiving goes on', 'errors sqe', 'status 4'],
      ['the card gives everything back', 'queues break'],
      ['a completion queue overflows', 'queues overflow'],
      ['there is no memory for new queues at once', 'fail ibv_create_qp ENOMEM 1', 'queues break'],
      ['the card takes no request', 'fail ibv_post_send ENOMEM 3'],
      ['the card refuses a request', 'fail ibv_post_send EINVAL 1'],
    ] as const) {
      it(`goes on after ${what}`, async () => {
        const nodes = await start(2);
        card.tell(...commands);
        multicastTexts(nodes[0]!.transport, numbered(5));
        await untilAllHear(nodes);
        for (const node of nodes) await untilFree(node);
        card.tell('errors err', 'work');
      });
    }

    it('goes on after its port was down and the card took frames all the same', async () => {
      const nodes = await start(2);
      card.tell('port dark');
      for (const node of nodes) await untilUp(node, false);
      card.tell('port up');
      for (const node of nodes) await untilUp(node, true);
      await untilAllHear(nodes);
    });

    it('goes on when its device is back', async () => {
      const nodes = await start(2, { downcheck: 20 });
      card.tell('device gone');
      for (const node of nodes) await untilUp(node, false);
      multicastTexts(nodes[0]!.transport, ['to nobody']);
      card.tell('device back');
      for (const node of nodes) await untilUp(node, true);
      await untilAllHear(nodes);
      for (const node of nodes) await untilFree(node);
    });

    it('loses a frame that lost a piece, as a whole', async () => {
      const [a, b] = await start(2, { largeSlots: 64 });
      const sizes = Array.from({ length: 40 }, (_, i) => 3000 + i);
      card.tell('loss 10');
      multicastTexts(a!.transport, sizes.map(patterned));
      await untilHeard(a!, b!, 2);
      card.tell('loss 0');
      const came = b!.probe.frames.filter((frame) => frame.length >= 3000);
      expect(came.length).to.be.below(40);
      for (const frame of came) expect(Buffer.compare(frame, patterned(frame.length))).to.equal(0);
    });

    it('reaches a node at once that returns with another MAC address', async () => {
      const port = reservePort();
      const [a, b] = await start(2, { port });
      await untilAllHear([a!, b!]);
      b!.transport.close();
      card.tell('neighbours change');
      const peers = ADDRESSES.slice(0, 2).map((address, i) => ({ nodeId: i + 1, address }));
      const options = { ...plain(port), transport: 'iba', nodeId: 2, localAddress: ADDRESSES[1]!, peers } as const;
      const began = performance.now();
      await untilAllHear([a!, await startNode(options)]);
      expect(performance.now() - began, 'before the handle has aged').to.be.below(1500);
    });

    it('reaches a running node again whose MAC address has changed', async () => {
      const nodes = await start(2);
      await untilAllHear(nodes);
      card.tell('neighbours change');
      await untilAllHear(nodes);
    });

    it('does not stall while the card looks for a node that is not there', async () => {
      card.tell(`absent ${ADDRESSES[1]}`);
      let longest = 0;
      let last = performance.now();
      const clock = setInterval(() => {
        longest = Math.max(longest, performance.now() - last);
        last = performance.now();
      }, 5).unref();
      const started = start(2);
      // The card looks for a second before it gives up.
      await pause(500);
      card.tell('present');
      await untilAllHear(await started);
      clearInterval(clock);
      expect(longest).to.be.below(700);
    });

    for (const [what, command, undo, message] of [
      ['there is no device', 'device gone', 'device back', /ibverbs-providers|rdma link/],
      ['no device has its address', `address ${ADDRESSES[0]} gone`, `address ${ADDRESSES[0]} back`, /ring0_addr/],
      ['it may not lock its memory', 'memlock 100000', `memlock ${2 ** 50}`, /LimitMEMLOCK/],
    ] as const) {
      it(`says what to do if ${what}`, async () => {
        card.tell(command);
        const thrown = await start(1).then(
          () => undefined,
          (error: Error) => error.message,
        );
        card.tell(undo);
        expect(thrown).to.match(message);
      });
    }
  });
});
