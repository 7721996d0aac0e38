import { expect } from 'chai';
import { SA_TIME_END } from 'chorale/sdk';
import { MsgCluster, ms, text } from '../../msg/cluster.js';
import { queueRows } from '../../msg/queue-rows.js';
import { closeRows } from '../../msg/close-rows.js';
import { groupRows } from '../../msg/group-rows.js';
import { sendRows } from '../../msg/send-rows.js';
import { getRows } from '../../msg/get-rows.js';
import { rpcRows } from '../../msg/rpc-rows.js';
import { stopTests } from '../../msg/stop-tests.js';
import { NOT_APPLICABLE_IN_C } from '../not-applicable.js';
import { ConformanceTable } from '../rows.js';
import { inC } from './libraries.js';
import { pointerRows } from './pointer-rows.js';
import { puppet } from './puppet.js';

describe('MSG B.01.01 in C', () => {
  inC(() => {
    const table = new ConformanceTable('msg', NOT_APPLICABLE_IN_C);
    queueRows(table);
    closeRows(table);
    groupRows(table);
    sendRows(table);
    getRows(table);
    rpcRows(table);
    pointerRows(table, 'msg');
    table.complete();
    stopTests();

    it('skips the numbers of a waiting call and an open queue when its counters wrap', async () => {
      const all = await MsgCluster.of();
      const { ais } = all;
      const process = await all.process();
      const { msg } = process;
      const queue = await process.open();
      const patient = await all.waiting(msg.messageSendReceive('Q', text('patient'), SA_TIME_END));
      const rewind = () => ais.settled(puppet().call(puppet().process(process.program), 'rewind_counters', [msg.handle]).ended);
      expect(BigInt.asUintN(32, await rewind())).to.equal(1n);
      expect([await process.opens('A'), await process.opens('B')]).to.deep.equal(['OK', 'OK']);
      await rewind();
      expect(await ais.outcome(() => msg.messageSendReceive('A', text('times out'), ms(10)))).to.equal('TIMEOUT');
      expect(patient.outcome).to.equal(undefined);
      const { senderId } = await ais.settled(queue.messageGet(SA_TIME_END));
      await ais.settled(msg.messageReply(text('done'), senderId, SA_TIME_END));
      await ais.quiet();
      expect(patient.outcome).to.equal('OK');
    });
  });
});
