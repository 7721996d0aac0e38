import { expect } from 'chai';
import { openNodeTransport } from '../../../core/daemon/node-transport.js';
import { reservePort } from '../../../core/platform/free-port.js';
import type { Transport } from '../../../core/totem/net/transport.js';
import { Encapsulation, FrameType, HEADER_BYTES, writeHeader } from '../../../core/totem/wire/header.js';
import { load } from './config/host.js';
import { Probe, frameOf, multicastTexts } from '../totem/net/probe.js';

const TYPES = [FrameType.MCAST, FrameType.JOIN, FrameType.MERGE_DETECT, FrameType.HOLD_CANCEL];

function frame(type: number, text: string, target = 0): Buffer {
  const header = new Uint8Array(HEADER_BYTES);
  const encapsulated = type === FrameType.MCAST ? Encapsulation.NORMAL : Encapsulation.NONE;
  writeHeader(new DataView(header.buffer), 0, type, encapsulated, 1, true, target);
  return Buffer.concat([header, Buffer.from(text)]);
}

for (const [transport, blocks, lists] of [
  ['udp', 'yes', 'does not list'],
  ['udp', 'yes', 'lists'],
  ['udp', 'no', 'does not list'],
  ['udpu', 'yes', 'does not list'],
  ['udpu', 'no', 'does not list'],
] as const) {
  describe(`net: ${transport} with block_unlisted_ips ${blocks}, beside a host that it ${lists}`, () => {
    const opened: Transport[] = [];
    const lines: string[] = [];
    let port: number;
    beforeEach(() => (port = reservePort()));
    afterEach(() => opened.splice(0).forEach((one) => one.close()));

    async function node(host: number, name: string, hosts: readonly number[]): Promise<Probe> {
      const nodes = hosts.map((one, i) => `node {\nnodeid: ${i + 1}\nname: n${one}\nring0_addr: 127.0.0.${one}\n}`);
      const text = [
        `totem {\nversion: 2\ntransport: ${transport}\nblock_unlisted_ips: ${blocks}${name && `\ncluster_name: ${name}`}`,
        `interface {\nmcastport: ${port}${transport === 'udp' ? '\nmcastaddr: 239.192.77.2' : ''}\n}\n}`,
        `nodelist {\n${nodes.join('\n')}\n}\n`,
      ];
      const { config } = await load(text.join('\n'), { hostname: `n${host}`, local: [`127.0.0.${host}`] });
      const log = { enabled: () => true, log: (_severity: string, line: string) => void lines.push(line) };
      const probe = new Probe();
      probe.transport = (await openNodeTransport(config, { slots: 256, largeSlots: 4 }, () => log)).transport;
      opened.push(probe.transport);
      probe.transport.open(probe);
      await probe.until(() => probe.interfaceStates.length > 0);
      return probe;
    }
    const listed = lists === 'lists' ? [1, 2, 3] : [1, 2];

    it('delivers no frame of another cluster, and those of its own unchanged', async () => {
      const [one, two] = [await node(1, 'shop02', listed), await node(2, 'shop02', listed)];
      const neighbour = await node(3, 'shop10', [3, 1]);
      const own = TYPES.map((type) => frame(type, 'own'));
      multicastTexts(
        neighbour.transport,
        TYPES.map((type) => frame(type, 'foreign')),
      );
      multicastTexts(two.transport, own);
      await one.untilFrames(own.length);
      expect(one.frames).to.deep.equal(own);
      expect(one.transport.frames.free).to.equal(256);
      if (blocks === 'no' || lists === 'lists') expect(lines.join()).to.include('their cluster is not "shop02"');
    });

    if (blocks === 'yes' && lists !== 'lists') {
      it('delivers no untagged frame of that host either', async () => {
        const [one, two, neighbour] = [
          await node(1, 'a', listed),
          await node(2, 'a', listed),
          await node(3, '', [3, 1]),
        ];
        multicastTexts(neighbour.transport, [frame(FrameType.MCAST, 'foreign')]);
        multicastTexts(two.transport, [frame(FrameType.MCAST, 'own')]);
        await one.untilFrames(1);
        expect(one.frames).to.deep.equal([frame(FrameType.MCAST, 'own')]);
      });
    }

    it("accepts a member's frames without a tag, as Corosync sends them, and leaves a sent frame as it was", async () => {
      const [one, untagged] = [await node(1, 'shop02', listed), await node(2, '', listed)];
      const frames = TYPES.map((type) => frame(type, 'old', type === FrameType.MCAST ? 0 : 0x7ffd_1234));
      multicastTexts(untagged.transport, frames);
      await one.untilFrames(frames.length);
      expect(one.frames).to.deep.equal(frames);
      const { transport: sender } = one;
      const sent = frameOf(sender, frame(FrameType.JOIN, ''));
      sender.multicast(sent.frame, sent.length, false);
      sender.flush();
      const offset = sender.frames.offsetOf(sent.frame);
      expect(Buffer.from(sender.frames.bytes.subarray(offset, offset + sent.length))).to.deep.equal(
        frame(FrameType.JOIN, ''),
      );
    });
  });
}
