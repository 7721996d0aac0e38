import { expect } from 'chai';
import { openTransport } from '../../../../core/totem/net/open-transport.js';
import type { TransportOptions } from '../../../../core/totem/net/options.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { frameOf, multicastTexts, plain, startNodes, unicastText, untilFree, type Node } from './probe.js';

const numbered = (count: number): string[] => Array.from({ length: count }, (_, i) => `frame ${i}`);
export const patterned = (bytes: number): Uint8Array =>
  Uint8Array.from({ length: bytes }, (_, i) => (i * 31 + (i >> 8)) & 255);

const sentBy = ({ transport }: Node): number => transport.counters['sentDatagrams']!;

/** This process stalls, and cards do not: what was sent waits for its receiver, who takes it in one wake-up. */
export function letArrive(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
}

/** What the ring expects of every driver that sends datagrams to each peer. The addresses, four or more, are this machine's. */
export function itIsATransport(transport: TransportOptions['transport'], addresses: readonly string[]): void {
  const start = (count: number, options: Partial<TransportOptions> = {}): Promise<Node[]> =>
    startNodes(addresses.slice(0, count), { transport, ...options });

  it('a multicast reaches every peer and, if wanted, this node, with its bytes', async () => {
    const nodes = await start(3);
    const frames = [1, 1472, 2048, 2049, 30000, 65000].map(patterned);
    multicastTexts(nodes[0]!.transport, frames, true);
    multicastTexts(nodes[0]!.transport, ['not to itself'], false);
    for (const [place, node] of nodes.entries()) {
      const expected = place === 0 ? frames : [...frames, Buffer.from('not to itself')];
      await node.probe.untilFrames(expected.length);
      expect(node.probe.frames.map((frame, i) => Buffer.compare(frame, expected[i]!))).to.deep.equal(
        expected.map(() => 0),
      );
      await untilFree(node);
    }
  });

  it('delivers a burst in order, in few batches, with a token behind the multicasts sent before it', async () => {
    const [a, b] = await start(2);
    const texts = numbered(60);
    const sent = sentBy(a!);
    const queued = texts.map((text) => frameOf(a!.transport, text));
    for (const { frame, length } of queued) a!.transport.multicast(frame, length, false);
    const token = frameOf(a!.transport, 'token');
    a!.transport.unicast(token.frame, token.length, 2);
    a!.transport.flush();
    await b!.probe.untilFrames(61);
    expect(b!.probe.texts).to.deep.equal([...texts, 'token']);
    // One, if the kernel was through with all of it when the receiver looked; never one a frame.
    expect(b!.probe.batches.length).to.be.lessThan(31);
    expect(sentBy(a!) - sent).to.equal(61);
    expect(b!.transport.counters['receiveWakeups']).to.be.lessThan(31);
  });

  it('keeps the order to each peer whoever the token is for, between multicasts and at their end', async () => {
    const nodes = await start(4);
    const { transport } = nodes[0]!;
    const queue = (text: string, nodeId?: number): void => {
      const { frame, length } = frameOf(transport, text);
      if (nodeId === undefined) transport.multicast(frame, length, false);
      else transport.unicast(frame, length, nodeId);
    };
    const sent = sentBy(nodes[0]!);
    for (const token of [2, 3, 4]) {
      const expected = [2, 3, 4].map((): string[] => []);
      const send = (text: string, nodeId?: number): void => {
        queue(text, nodeId);
        expected.forEach((texts, place) => (nodeId ?? place + 2) === place + 2 && texts.push(text));
      };
      // Lengths that end a burst in the middle, somebody else's unicast, and messages behind the token.
      for (const text of ['first', 'second', 'a longer one', 'last!']) send(text);
      send('for 4 alone', 4);
      for (const text of ['more', 'more', 'mor']) send(text);
      send('token', token);
      send('behind the token');
      transport.flush();
      for (const [place, texts] of expected.entries()) {
        const { probe } = nodes[place + 1]!;
        await probe.untilFrames(texts.length);
        expect(probe.texts, `node ${place + 2}, the token is for ${token}`).to.have.members(texts);
        // What is for one node alone comes from the port of tokens, unless it leaves behind what all get: no order is promised.
        const ordered = texts.filter((text) => text !== 'for 4 alone');
        expect(probe.texts.filter((text) => text !== 'for 4 alone')).to.deep.equal(ordered);
        probe.frames.length = 0;
      }
    }
    expect(sentBy(nodes[0]!) - sent).to.equal(3 * (3 * 8 + 2));
    expect(transport.counters['sendInvalid']).to.equal(0);
  });

  it('lets the owner multicast before it hands over what came: there may be a token', async () => {
    const calls: string[] = [];
    const nodes = await start(2, { beforeFrames: () => calls.push('before') });
    calls.length = 0;
    nodes[1]!.probe.onFrame = (bytes) => calls.push(bytes.toString());
    unicastText(nodes[0]!.transport, 'token', 2);
    await nodes[1]!.probe.untilFrames(1);
    expect(calls).to.deep.equal(['before', 'token']);
  });

  it('hands over nothing from inside a call', async () => {
    const [a] = await start(1);
    multicastTexts(a!.transport, ['one', 'two'], true);
    unicastText(a!.transport, 'three', 1);
    expect(a!.probe.frames).to.have.length(0);
    await a!.probe.untilFrames(3);
    expect(a!.probe.texts).to.deep.equal(['one', 'two', 'three']);
    expect(a!.probe.batches).to.deep.equal([3]);
    expect(a!.transport.counters).to.include({ selfFrames: 3, sentDatagrams: 0, receivedDatagrams: 0 });
  });

  it('loops to itself what is sent while receiving from itself, on a later turn', async () => {
    const [a] = await start(1);
    a!.probe.onFrame = (bytes) => {
      const hop = Number(bytes.toString());
      if (hop < 100) unicastText(a!.transport, String(hop + 1), 1);
    };
    unicastText(a!.transport, '1', 1);
    await a!.probe.untilFrames(100);
    expect(a!.probe.texts.at(-1)).to.equal('100');
    expect(a!.probe.batches).to.have.length(100);
    await untilFree(a);
  });

  it('does not know who is no peer', async () => {
    const [a] = await start(2);
    expect(unicastText(a!.transport, 'x', 3)).to.equal(false);
    expect(a!.transport.counters['sendNoPeer']).to.equal(1);
  });

  it('takes several long datagrams in one batch, each into a large frame of its own', async () => {
    const [a, b] = await start(2, { netmtu: 1500 });
    const texts = ['small 1', 'L'.repeat(5000), 'small 2', 'M'.repeat(9000), 'N'.repeat(2049), 'small 3'];
    multicastTexts(a!.transport, texts);
    await b!.probe.untilFrames(6);
    expect(b!.probe.texts).to.deep.equal(texts);
    const large = Array.from({ length: 16 }, () => b!.transport.frames.allocate(65536));
    expect(new Set(large).size).to.equal(16);
    expect(large).to.not.include(-1);
  });

  it('discards what waits: in the sockets and in the loop', async () => {
    const [a, b] = await start(2);
    multicastTexts(a!.transport, numbered(70));
    letArrive();
    multicastTexts(b!.transport, numbered(5), true);
    expect(b!.transport.discardPending()).to.equal(75);
    expect(b!.transport.discardPending()).to.equal(0);
    multicastTexts(a!.transport, ['after']);
    await b!.probe.untilFrames(1);
    expect(b!.probe.texts).to.deep.equal(['after']);
    expect(b!.transport.counters).to.include({ receiveDiscarded: 70, selfDiscarded: 5 });
    await untilFree(b!);
  });

  it('discards from inside a hand-over what is not handed over yet', async () => {
    const [a, b] = await start(2);
    let discarded = -1;
    b!.probe.onFrame = () => {
      discarded = b!.transport.discardPending();
      b!.probe.onFrame = undefined;
    };
    // One wake-up: the node's own frame comes first, and it throws away the ten of the other.
    multicastTexts(a!.transport, numbered(10));
    letArrive();
    multicastTexts(b!.transport, ['own'], true);
    await b!.probe.untilFrames(1);
    expect(b!.probe.texts).to.deep.equal(['own']);
    expect(discarded).to.equal(10);
    await untilFree(b!);
  });

  it('can be closed from inside a hand-over, and is quiet afterwards', async () => {
    const [a, b] = await start(2);
    b!.probe.onFrame = () => b!.transport.close();
    multicastTexts(a!.transport, numbered(3));
    letArrive();
    await b!.probe.untilFrames(3);
    multicastTexts(b!.transport, ['late'], true);
    expect(b!.transport.unicast(0, 10, 1)).to.equal(false);
    expect(b!.transport.discardPending()).to.equal(0);
    b!.transport.close();
    expect(b!.transport.frames.free).to.equal(4096);
  });

  it('gives the port up at close', async () => {
    const port = reservePort();
    for (let i = 0; i < 3; i++) {
      const transport = await openTransport(plain(port));
      transport.close();
    }
  });
}
