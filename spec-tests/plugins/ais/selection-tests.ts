import { expect } from 'chai';
import { B_01_01, DispatchFlags, SA_TIME_END, type SelectionObject } from 'chorale/sdk';
import type { ServiceConnection } from '../../../core/client/protocol/service-connection.js';
import type { VirtualClock } from '../../../core/sdk/testing/virtual-clock.js';
import { onInitCluster, type AisCluster } from './cluster.js';
import { CREATE, EX, LckCluster, PR, ms } from '../lck/cluster.js';
import { libraries } from './libraries.js';
import { MsgCluster, text } from '../msg/cluster.js';

const { ONE } = DispatchFlags;
/** This long after a node's pause, the leases of its holders are in their grace period. */
const LEASE_OVER_MS = 1000;

/** Whether a program that waits for the selection object wakes up within this time. */
async function wakes(ais: AisCluster, object: SelectionObject, milliseconds: number): Promise<boolean> {
  let hasWoken = false;
  void Promise.allSettled([object.ready()]).then(() => (hasWoken = true));
  await ais.quiet(milliseconds);
  return hasWoken;
}

async function holder() {
  const all = await LckCluster.of([1, 2, 3]);
  const process = await all.process(1, { dispatch: 'manual' });
  await all.granted(await process.open('held'), EX);
  return { all, ais: all.ais, process, lck: process.lck };
}

/** The events that have no callback, for the libraries of both languages. */
export function selectionTests(): void {
  describe("a selection object on three nodes with init's settings", () => {
    onInitCluster();

    it('COM-SEL-06, COM-SEL-07: is readable once for each callback while a lock is held', async () => {
      const { ais, process, lck } = await holder();
      const [object, resource] = [lck.selectionObjectGet(), await process.open()];
      for (const invocation of [1n, 2n, 3n]) {
        expect(await wakes(ais, object, 1500)).to.equal(false);
        resource.lockAsync(invocation, PR, 0, 0n);
        await ais.settled(object.ready().then(() => lck.dispatch(ONE)));
        expect(process.log.splice(0)).to.deep.equal([`grant ${invocation} GRANTED`]);
      }
    });

    it('COM-SEL-06: is not readable for the reply to a call that has timed out', async () => {
      const { all, ais } = await holder();
      const late = await all.process(2, { dispatch: 'manual' });
      const object = late.lck.selectionObjectGet();
      expect(await all.lock(await late.open('held'), EX)).to.equal('TIMEOUT');
      expect(await wakes(ais, object, 100)).to.equal(false);
    });

    it('COM-SEL-06: is not readable for the request of a closed resource', async () => {
      const { all, ais } = await holder();
      const closing = await all.process(2, { dispatch: 'manual' });
      const resource = await closing.open('held');
      resource.lockAsync(1n, EX, 0, 0n);
      void resource.close();
      expect(await wakes(ais, closing.lck.selectionObjectGet(), 100)).to.equal(false);
    });

    it('COM-SEL-06: is not readable for a message that is sent without an acknowledgement', async () => {
      const all = await MsgCluster.of();
      await (await all.process(2)).open();
      const msg = await all.ais.settled(libraries.msg(all.ais.cluster.program(1)).initialize({}, B_01_01));
      msg.messageSendAsync(1n, 'Q', text('job'), 0);
      expect(await wakes(all.ais, msg.selectionObjectGet(), 100)).to.equal(false);
    });

    it('COM-DISP-01: dispatch returns at once while a lease runs out, and the object is readable only for the loss', async () => {
      const { ais, lck } = await holder();
      const object = lck.selectionObjectGet();
      ais.cluster.pause(1);
      for (let step = 0; step < 100 && !(await wakes(ais, object, 50)); step++) {
        const { now } = ais.cluster;
        expect([await ais.outcome(() => lck.dispatch(ONE)), ais.cluster.now]).to.deep.equal(['OK', now]);
      }
      expect(await ais.outcome(() => lck.dispatch(ONE))).to.equal('LIBRARY');
    });

    it('COM-DISP-01: dispatch returns at once after a holder has been busy for long', async () => {
      const { ais, lck } = await holder();
      await ais.quiet(15_000);
      const { now } = ais.cluster;
      expect([await ais.outcome(() => lck.dispatch(ONE)), ais.cluster.now]).to.deep.equal(['OK', now]);
    });

    if (libraries.language === 'C') {
      for (const isStopped of [false, true]) {
        it(`a readable object leads to its callback when the lease of a ${isStopped ? 'stopped' : 'busy'} holder has run out`, async () => {
          const { ais, lck, process } = await holder();
          const clock = process.program.clock as VirtualClock;
          const object = lck.selectionObjectGet();
          (await process.open()).lockAsync(1n, PR, 0, 0n);
          await ais.settled(object.ready());
          ais.cluster.pause(1);
          if (isStopped) clock.pause();
          await ais.quiet(isStopped ? 3000 : LEASE_OVER_MS);
          if (isStopped) clock.resume();
          expect(await ais.outcome(() => lck.dispatch(ONE))).to.equal(isStopped ? 'LIBRARY' : 'OK');
          expect(process.log).to.have.length(1);
        });
      }

      it('dispatch does not succeed in a holder that was stopped beyond its lease', async () => {
        const { ais, lck, process } = await holder();
        const clock = process.program.clock as VirtualClock;
        ais.cluster.pause(1);
        clock.pause();
        await ais.quiet(3000);
        clock.resume();
        expect(await ais.outcome(() => lck.dispatch(ONE))).to.equal('TRY_AGAIN');
        expect(await ais.outcome(() => lck.dispatch(DispatchFlags.ALL))).to.equal('LIBRARY');
      });
    }

    it('a grant whose lease has run out is not pending, and does not outlast the timeout of its call', async () => {
      const all = await LckCluster.of([1, 2, 3]);
      const { ais } = all;
      const program = ais.cluster.program(1);
      let connection!: ServiceConnection;
      const connect = async (service: string) => (connection = await program.connect(service));
      const lck = await ais.settled(libraries.lck({ ...program, connect }).initialize({ lockGrant() {} }, B_01_01));
      const resource = await ais.settled(lck.resourceOpen('R', CREATE, SA_TIME_END));
      connection.pauseEvents();
      resource.lockAsync(1n, PR, 0, 0n);
      const late = await all.waiting(resource, PR, { timeout: ms(3100) });
      ais.cluster.pause(1);
      await ais.quiet(3000);
      connection.resumeEvents();
      expect([await wakes(ais, lck.selectionObjectGet(), 51), late.outcome]).to.deep.equal([false, 'TIMEOUT']);
    });
  });
}
