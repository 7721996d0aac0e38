import { expect } from 'chai';
import { SA_TIME_END, SaError } from 'chorale/sdk';
import { MsgCluster, ms, text } from '../msg/cluster.js';

describe('the stack of an SaError', () => {
  it('names the call and the function that awaits it', async () => {
    const all = await MsgCluster.of([1]);
    const process = await all.process();
    const { msg, program } = process;
    const queue = await process.open();
    const calls = {
      queueUnlink: () => msg.queueUnlink('missing'),
      messageGet: () => queue.messageGet(ms(5)),
      messageSendReceive: () => msg.messageSendReceive('Q', text('ask'), ms(5)),
      messageSend: () => {
        const sent = msg.messageSend('Q', text('last'), SA_TIME_END);
        program.kill();
        return sent;
      },
    };
    for (const [name, call] of Object.entries(calls)) {
      const awaitingFunction = async (): Promise<void> => void (await call());
      const error = await all.ais.settled(awaitingFunction().catch((thrown: unknown) => thrown));
      expect(error).to.be.instanceOf(SaError);
      expect((error as SaError).stack).to.match(new RegExp(`\\.${name} .*awaitingFunction`, 's'));
    }
  });
});
