import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { silentLogger } from '../../../core/base/logger.js';
import { joinWithController } from '../../../core/daemon/parts/sbd.js';
import { FakeClock } from '../../support/fake-clock.js';
import { ScriptedTransport, WatchedMemory } from '../../support/scripted-transport.js';

const LIMIT_MS = 3000;
const SLOTS = 16;

describe('daemon: a node that starts beside sbd', () => {
  function started() {
    const frames = WatchedMemory.watched(2048, SLOTS, 0);
    const [network, clock] = [new ScriptedTransport(frames, 1, [1, 2]), new FakeClock()];
    const pacemaker = { hasController: false };
    const part = joinWithController(network, {
      nodeId: 1,
      limitMs: LIMIT_MS,
      hasController: () => pacemaker.hasController,
      mayActAlone: () => false,
      clock,
      log: silentLogger,
    });
    const { transport } = part.bindings;
    let received: number[] = [];
    transport.open({
      interfaceChanged: () => undefined,
      receive: (batch) => {
        received.push(...batch.lengths.subarray(0, batch.count));
        for (const frame of batch.frames.subarray(0, batch.count)) frames.release(frame);
      },
    });
    part.start();

    /** Sends and receives one frame of each kind, which its length identifies. */
    async function exchange() {
      [received, network.sent] = [[], []];
      const frame = frames.allocate(40);
      transport.multicast(frame, 10, true);
      transport.unicast(frame, 20, 1);
      transport.unicast(frame, 30, 2);
      transport.flush();
      network.receiver!.receive({ count: 1, frames: Int32Array.of(frame), lengths: Int32Array.of(40) });
      await nextTurn();
      expect(frames.freeFrames).to.equal(SLOTS);
      return { sent: network.sent.map(({ bytes }) => bytes.length), received };
    }
    return { clock, pacemaker, exchange };
  }
  const ALONE = { sent: [], received: [10, 20] };
  const CONNECTED = { sent: [10, 20, 30], received: [40] };

  it("gets only its own frames until Pacemaker's controller has connected", async () => {
    const { clock, pacemaker, exchange } = started();
    clock.advance(1000);
    expect(await exchange()).to.deep.equal(ALONE);
    pacemaker.hasController = true;
    clock.advance(100);
    expect(await exchange()).to.deep.equal(CONNECTED);
  });

  it('joins the others after the token timeout if no controller connects', async () => {
    const { clock, exchange } = started();
    clock.advance(LIMIT_MS - 1);
    expect(await exchange()).to.deep.equal(ALONE);
    clock.advance(1);
    expect(await exchange()).to.deep.equal(CONNECTED);
  });
});
