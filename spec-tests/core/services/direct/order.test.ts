import { expect } from 'chai';
import { DirectChannel } from '../../../../core/services/direct/client/channel.js';
import { loadNative } from '../../../../core/platform/native.js';
import type { NativeDirectChannel } from '../../../../core/platform/native-direct.js';
import { fabric, missing } from '../../../support/lab/verbs/fabric.js';
import { eventually } from '../../../support/wait.js';

const SETTINGS = { pid: 1, addresses: ['127.0.0.1'], port: 0, cipher: '', secauth: '', failAfterMs: 60_000 };

function open(nodeId: number): { channel: DirectChannel; carrier: NativeDirectChannel } {
  const { DirectChannel: Carrier } = loadNative();
  let carrier!: NativeDirectChannel;
  const options = { ...SETTINGS, nodeId, lookMicroseconds: 0 };
  const channel = new DirectChannel(nodeId, 'order', (onEvents) => (carrier = new Carrier(options, onEvents)));
  return { channel, carrier };
}

describe('direct messages to a program that leaves', () => {
  // A channel loads libibverbs for good, and later tests of this process need the stand-in.
  before(() => void (missing === undefined && fabric()));

  for (const count of [11, 5000]) {
    it(`fail in the order of sending, with ${count} under way`, async () => {
      const [sender, receiver] = [open(1), open(2)];
      using channel = sender.channel;
      const { carrier } = sender;
      for (const nodeId of [1, 2]) carrier.joined(nodeId, 1);
      carrier.announced(1, 1, carrier.announce());
      carrier.announced(2, 1, receiver.carrier.announce());
      await eventually('node 2', () => channel.nodes.length === 1);
      // The receiver has not met the sender, so it acknowledges nothing.
      using silent = receiver.channel;
      expect(silent.nodes).to.deep.equal([]);

      const failed: number[] = [];
      const send = (i: number): Promise<unknown> => channel.send(2, new Uint8Array(1000)).catch(() => failed.push(i));
      const sent = Array.from({ length: count }, (_, i) => send(i));
      carrier.flush();
      carrier.left(2, 1);
      await Promise.all([...sent, send(count)]);
      expect(failed).to.deep.equal(Array.from({ length: count + 1 }, (_, i) => i));
    });
  }
});
