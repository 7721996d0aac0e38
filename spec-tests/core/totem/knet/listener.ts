import { expect } from 'chai';
import { silentLogger } from '../../../../core/base/logger.js';
import type { KnetOptions } from '../../../../core/totem/knet/options.js';
import { DATA_HEADER_BYTES, writeDataHeader } from '../../../../core/totem/knet/packet.js';
import { KnetTransport } from '../../../../core/totem/knet/transport.js';
import { FrameMemory } from '../../../../core/totem/net/frame-memory.js';
import type { LinkSocket, PacketBatch } from '../../../../core/totem/net/link-socket.js';
import { FakeClock } from '../../../support/fake-clock.js';

export const SLOTS = 200;
const LARGE = 80;
export const HOSTS = 3;
export const TIMING = { pingIntervalMs: 400, pingTimeoutMs: 800, pongCount: 2, precision: 2048 };

/** A node with a link that gives it any packet, and the frames that came of them. */
export function listener(timing = TIMING, mtu = 0, frames = FrameMemory.create(2048, SLOTS, LARGE)) {
  let receive: (batch: PacketBatch) => void = () => undefined;
  const socket: LinkSocket = {
    heads: new DataView(new ArrayBuffer(32)),
    headAt: 0,
    receiveBuffer: 0,
    open: (handler) => (receive = handler),
    setHosts: () => undefined,
    queue: () => undefined,
    flush: () => undefined,
    refusals: () => 0,
    interfaceMtu: () => 1500,
    expect: () => undefined,
    discardPending: () => 0,
    close: () => undefined,
  };
  const options: KnetOptions = {
    nodeId: 1,
    linkMode: 'passive',
    links: [{ link: 0, localAddress: '10.0.0.1', port: 5405, priority: 1, timing }],
    peers: Array.from({ length: HOSTS + 1 }, (_, i) => ({ nodeId: i + 1, addresses: [`10.0.0.${i + 1}`] })),
    blockUnlistedIps: true,
    mtuSearchMs: 30_000,
    mtu,
    overhead: { isEncrypted: false, digestBytes: 0 },
    compression: undefined,
  };
  const loop = { add: () => true, schedule: () => undefined, deliver: () => undefined, discard: () => 0 };
  const clock = new FakeClock();
  const node = new KnetTransport(
    {
      frames,
      clock,
      log: silentLogger,
      makeLoopBack: () => loop,
      // A compressed message of an unknown sender may say that it is as long as it likes.
      codec: { compress: () => -1, decompress: (_method, _from, _length, _to, room) => room, advice: () => '' },
    },
    options,
    new Map([[0, socket]]),
  );
  const ring: { hasBegun: boolean; onFrame?: (bytes: Uint8Array) => void } = { hasBegun: false };
  node.open({
    receive: ({ count, frames: got, lengths }) => {
      for (let i = 0; i < count; i++) {
        const at = frames.offsetOf(got[i]!);
        ring.onFrame?.(frames.bytes.slice(at, at + lengths[i]!));
        frames.release(got[i]!);
      }
    },
    interfaceChanged: (up) => (ring.hasBegun = up),
  });
  const take = (bytes: Uint8Array, source: number): void => {
    const frame = frames.allocate(bytes.length);
    expect(frame, 'memory for one more packet').to.be.at.least(0);
    frames.bytes.set(bytes, frames.offsetOf(frame));
    const one = { frames: Int32Array.of(frame), lengths: Int32Array.of(bytes.length), sources: Int32Array.of(source) };
    receive({ count: 1, ...one });
  };
  return { node, frames, clock, take, ring, receive };
}

/** PONGs of `host`, until its link is up. */
export function bringUp(take: (bytes: Uint8Array, source: number) => void, host: number): void {
  const pong = new Uint8Array(26);
  pong.set([1, 0x82, 0, host]);
  pong[25] = 1;
  for (let i = 0; i < 4; i++) take(pong, host - 2);
}

/** A DATA packet of host 2. */
export function packetOf(
  seq: number,
  fragments = 1,
  fragment = 1,
  payload: Uint8Array = new Uint8Array(86),
): Uint8Array {
  const packet = new Uint8Array(DATA_HEADER_BYTES + payload.length);
  writeDataHeader(new DataView(packet.buffer), 0, { host: 2, seq, compression: 0, toAll: true, fragments, fragment });
  packet.set(payload, DATA_HEADER_BYTES);
  return packet;
}
