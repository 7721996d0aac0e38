import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import type { ClusterConfig } from '../../core/config/model.js';
import { UnlistedNodes } from '../../core/daemon/unlisted-nodes/unlisted-nodes.js';
import type { Peer } from '../../core/net/transport.js';
import { HEADER_BYTES, writeHeader } from '../../core/totem/wire/header.js';
import { conf, load } from '../config/host.js';
import { ScriptedTransport, WatchedMemory } from '../support/scripted-transport.js';

const OWN: Peer = { nodeId: 0x0a000001, address: '10.0.0.1' };

async function configOf(transport: string, blocks: string): Promise<ClusterConfig> {
  const totem = `transport: ${transport}\ncluster_name: a\nblock_unlisted_ips: ${blocks}`;
  const text = conf({ totem, node: `nodeid: ${OWN.nodeId}` }).replace('transport: udpu\n', '');
  return (await load(text)).config;
}

/** The peers after frames of these nodes, and how often the ring was told of others. */
async function peersAfter(config: ClusterConfig, ...senders: number[]): Promise<[peers: Peer[], told: number]> {
  const transport = new ScriptedTransport(WatchedMemory.watched(2048, 16, 1), OWN.nodeId, []);
  let told = 0;
  let received = 0;
  const unlisted = new UnlistedNodes(() => told++);
  unlisted.wrap(transport, config).open({ receive: ({ count }) => (received += count), interfaceChanged: () => {} });
  const frames = Int32Array.from(senders, () => transport.frames.allocate(HEADER_BYTES));
  for (const [i, sender] of senders.entries()) {
    writeHeader(transport.frames.view, transport.frames.offsetOf(frames[i]!), 0, 0, sender, true);
  }
  transport.receiver!.receive({ count: senders.length, frames, lengths: frames.map(() => HEADER_BYTES) });
  expect(received).to.equal(senders.length);
  await setImmediate();
  return [unlisted.peersWith(config), told];
}

describe('nodes that no nodelist names', () => {
  const unlistedNode: Peer = { nodeId: 0x0a000002, address: '10.0.0.2' };

  it('take part with udp, if their ids are their addresses', async () => {
    const heard = [unlistedNode.nodeId, 4, unlistedNode.nodeId, OWN.nodeId];
    expect(await peersAfter(await configOf('udp', 'no'), ...heard)).to.deep.equal([[OWN, unlistedNode], 1]);
  });

  for (const [transport, blocks] of [
    ['udp', 'yes'],
    ['udpu', 'no'],
  ] as const) {
    it(`are none with ${transport} and block_unlisted_ips ${blocks}`, async () => {
      expect(await peersAfter(await configOf(transport, blocks), unlistedNode.nodeId)).to.deep.equal([[OWN], 0]);
    });
  }
});
