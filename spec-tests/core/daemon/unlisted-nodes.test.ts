import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { UnlistedNodes } from '../../../core/daemon/unlisted-nodes/unlisted-nodes.js';
import type { Peer } from '../../../core/totem/net/transport.js';
import { FrameType, HEADER_BYTES, writeHeader } from '../../../core/totem/wire/header.js';
import { conf, load } from './config/host.js';
import { ScriptedTransport, WatchedMemory } from '../../support/scripted-transport.js';

const OWN: Peer = { nodeId: 1, address: '10.0.0.1' };
const OTHER: Peer = { nodeId: 7, address: '10.0.0.2' };

async function nodeWith(name: string, blocks: string) {
  const totem = `transport: ${name}\ncluster_name: a\nblock_unlisted_ips: ${blocks}`;
  const { config } = await load(conf({ totem }).replace('transport: udpu\n', ''));
  const inner = new ScriptedTransport(WatchedMemory.watched(2048, 16, 1), OWN.nodeId, []);
  let peers = [OWN];
  const unlisted: UnlistedNodes = new UnlistedNodes(() => (peers = unlisted.peersWith(config)));
  const transport = unlisted.wrap(inner, config);
  let received = 0;
  transport.open({ receive: ({ count }) => (received += count), interfaceChanged: () => {} });
  /** Resolves to the number of frames that the ring has got. */
  const hear = async (type: number, ...senders: Peer[]): Promise<number> => {
    const frames = Int32Array.from(senders, ({ nodeId }) => {
      const frame = inner.frames.allocate(HEADER_BYTES);
      writeHeader(inner.frames.view, inner.frames.offsetOf(frame), type, 0, nodeId, true);
      return frame;
    });
    const sourceOf = (index: number): string => senders[index]!.address;
    received = 0;
    inner.receiver!.receive({ count: senders.length, frames, lengths: frames.map(() => HEADER_BYTES), sourceOf });
    await setImmediate();
    return received;
  };
  return { hear, peers: () => peers };
}

describe('nodes that no nodelist names', () => {
  it('take part with udp, whichever frame tells their address', async () => {
    for (const type of [FrameType.JOIN, FrameType.MERGE_DETECT, FrameType.MCAST]) {
      const { hear, peers } = await nodeWith('udp', 'no');
      expect(await hear(type, OTHER, OWN, OTHER)).to.equal(3);
      expect(peers()).to.deep.equal([OWN, OTHER]);
    }
  });

  it('may return with another address, which a retransmitted message does not show', async () => {
    const { hear, peers } = await nodeWith('udp', 'no');
    const moved = { ...OTHER, address: '10.0.0.3' };
    await hear(FrameType.JOIN, OTHER);
    expect(await hear(FrameType.MCAST, moved)).to.equal(1);
    expect(peers()).to.deep.equal([OWN, OTHER]);
    await hear(FrameType.JOIN, moved);
    expect(peers()).to.deep.equal([OWN, moved]);
  });

  for (const [transport, blocks] of [
    ['udp', 'yes'],
    ['udpu', 'no'],
  ] as const) {
    it(`are none with ${transport} and block_unlisted_ips ${blocks}`, async () => {
      const { hear, peers } = await nodeWith(transport, blocks);
      await hear(FrameType.JOIN, OTHER);
      expect(peers()).to.deep.equal([OWN]);
    });
  }
});
