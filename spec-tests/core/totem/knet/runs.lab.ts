import { expect } from 'chai';
import * as fc from 'fast-check';
import { DATA_HEADER_BYTES } from '../../../../core/totem/knet/packet.js';
import { FrameMemory, LARGE_FRAME_BYTES } from '../../../../core/totem/net/frame-memory.js';
import { loadNative, TRANSMIT_FIELDS, type NativeUdpEndpoints } from '../../../../core/platform/native.js';
import { bringUp, listener, packetOf, TIMING } from './listener.js';

const HOST = 2;
const SLOTS = 600;
const FRAGMENT_BYTES = 1458;
/** Totem's header has the target node there, which must be 0. */
const TOTEM_HEADER_BYTES = 13;

const open: NativeUdpEndpoints[] = [];

/** A knet transport behind a socket that joins fragments, and a sender of raw packets. */
function link({ largeSlots = 400, coalesce = true } = {}) {
  const { Arena, UdpEndpoints, counterNames } = loadNative();
  const arena = new Arena(2048, SLOTS, largeSlots);
  const { node, frames, take, ring, receive } = listener(TIMING, 0, new FrameMemory(arena));
  bringUp(take, HOST);
  let messages: Buffer[] = [];
  let entries = 0;
  let arrived = (): void => undefined;
  ring.onFrame = (bytes) => messages.push(Buffer.from(bytes));
  const receiver: NativeUdpEndpoints = new UdpEndpoints(arena, (count) => {
    const { frames: numbers, lengths, sources, fragmentBytes } = receiver;
    entries += count;
    receive({ count, frames: numbers, lengths, sources, fragmentBytes });
    arrived();
  });
  const address = '127.0.0.1';
  const options = { coalesce, onePort: true, joinsFragments: true, receiveBuffer: 4 << 20 };
  const { port } = receiver.bind({ address, port: 0, role: 'data', ...options });
  receiver.setSources([address], false);
  receiver.start();

  const outgoing = new FrameMemory(new Arena(2048, SLOTS, 1));
  const sender = new UdpEndpoints(outgoing.lent as never, () => undefined);
  sender.bind({ address, port: 0, role: 'send', maxSegment: 2048 });
  sender.setDestinations([{ address, port, inAll: true }]);
  open.push(receiver, sender);

  let sent = 0;
  /** Sends the packets together. Resolves with the completed messages, and the number of entries that JavaScript handled. */
  const send = async (packets: readonly Uint8Array[]) => {
    [messages, entries] = [[], 0];
    packets.forEach((packet, frame) => {
      outgoing.bytes.set(packet, outgoing.offsetOf(frame));
      sender.transmit.set([frame, packet.length, 0, 0], frame * TRANSMIT_FIELDS);
    });
    sender.flush(packets.length);
    sent += packets.length;
    while (receiver.counters[counterNames.indexOf('receivedDatagrams')]! < sent) {
      await new Promise<void>((resolve) => (arrived = resolve));
    }
    return { messages, entries };
  };
  const expectNoLeak = (): void => {
    node.links.hosts.get(HOST)!.partials.reset();
    expect([frames.free, frames.lent.freeLarge[0]]).to.deep.equal([SLOTS, largeSlots]);
  };
  return { node, send, expectNoLeak };
}

function messageOf(seq: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  for (let i = TOTEM_HEADER_BYTES; i < length; i++) bytes[i] = (seq + i) % 251;
  return bytes;
}

function packetsOf(seq: number, message: Uint8Array, bytes = FRAGMENT_BYTES): Uint8Array[] {
  const count = Math.ceil(message.length / bytes);
  return Array.from({ length: count }, (_, i) =>
    packetOf(seq, count, i + 1, message.subarray(i * bytes, (i + 1) * bytes)),
  );
}

describe('knet: runs of fragments', () => {
  afterEach(() => {
    for (const endpoints of open.splice(0)) endpoints.close();
  });

  it('reach JavaScript as one packet, and are counted as many', async () => {
    const { node, send, expectNoLeak } = link();
    const message = messageOf(1, 10_000);
    expect(await send(packetsOf(1, message))).to.deep.equal({ messages: [message], entries: 1 });
    const { received } = node.links.own[0]!.hosts[0]!.traffic;
    expect(received.data).to.include({ packets: 7, bytes: 10_000 + 7 * DATA_HEADER_BYTES });
    expect((await send(packetsOf(1, message))).messages).to.deep.equal([]);
    expect(node.counters.copies).to.equal(7);
    expectNoLeak();
  });

  it('carry messages that leave no room for the header in a frame', async () => {
    const { send, expectNoLeak } = link();
    for (let seq = 1; seq <= DATA_HEADER_BYTES + 2; seq++) {
      const message = messageOf(seq, LARGE_FRAME_BYTES + 1 - seq);
      expect((await send(packetsOf(seq, message))).messages).to.deep.equal([message]);
    }
    expectNoLeak();
  });

  it('are not formed while large frames are scarce', async () => {
    const { send, expectNoLeak } = link({ largeSlots: 64 });
    const message = messageOf(1, 10_000);
    expect(await send(packetsOf(1, message))).to.deep.equal({ messages: [message], entries: 7 });
    expectNoLeak();
  });

  for (const coalesce of [true, false]) {
    it(`yield each message once, however its fragments are split, repeated and reordered (GRO: ${coalesce})`, async () => {
      const { send, expectNoLeak } = link({ coalesce });
      let seq = 0;
      const sized = fc.record({
        length: fc.integer({ min: 100, max: 65_536 }),
        bytes: fc.integer({ min: 1100, max: 2000 }),
      });
      const range = fc.record({ second: fc.boolean(), from: fc.nat(59), count: fc.integer({ min: 1, max: 60 }) });
      await fc.assert(
        fc.property(sized, sized, fc.array(range, { maxLength: 4 }), async (a, b, ranges) => {
          const [first, second] = [a, b].map(({ length, bytes }) => {
            const message = messageOf(++seq, length);
            return { message, packets: packetsOf(seq, message, bytes) };
          });
          const batches = ranges.map((one) => {
            const { packets } = one.second ? second! : first!;
            const from = one.from % packets.length;
            return packets.slice(from, from + one.count);
          });
          const delivered: Buffer[] = [];
          for (const packets of [batches.slice(0, 2).flat(), ...batches.slice(2), first!.packets, second!.packets]) {
            delivered.push(...(await send(packets)).messages);
          }
          expect(delivered).to.have.deep.members([first!.message, second!.message]);
        }),
        { numRuns: 100, seed: 41 },
      );
      expectNoLeak();
    });
  }

  it('yield no message from fragments that do not belong together', async () => {
    const { send, expectNoLeak } = link();
    const [full, short, long] = [1400, 700, 1500].map((length) => new Uint8Array(length));
    const cases: Record<string, (seq: number) => Uint8Array[]> = {
      'another message': (seq) => [packetOf(seq, 2, 1, full!), packetOf(seq + 1, 2, 2, full!)],
      'another count': (seq) => [packetOf(seq, 2, 1, full!), packetOf(seq, 3, 2, full!)],
      'a gap': (seq) => [packetOf(seq, 3, 1, full!), packetOf(seq, 3, 3, full!), packetOf(seq, 3, 3, full!)],
      'a short middle': (seq) => [full!, short!, full!].map((payload, i) => packetOf(seq, 3, i + 1, payload)),
      'a long end': (seq) => [packetOf(seq, 2, 1, full!), packetOf(seq, 2, 2, long!)],
      'an empty end': (seq) => [packetOf(seq, 2, 1, full!), packetOf(seq, 2, 2, new Uint8Array(0))],
      'more than a frame': (seq) => packetsOf(seq, new Uint8Array(LARGE_FRAME_BYTES + 1)),
    };
    let seq = 0;
    for (const [name, packets] of Object.entries(cases)) {
      expect((await send(packets((seq += 2)))).messages, name).to.deep.equal([]);
    }
    const beyond = [1, 2, 3].map((fragment) => packetOf(100, 2, fragment, full!));
    expect((await send(beyond)).messages.map(({ length }) => length)).to.deep.equal([2800]);
    expectNoLeak();
  });
});
