import { expect } from 'chai';
import { CsError } from '../../../../../core/base/errors.js';
import { connectLibqb } from '../../../../../core/client/libqb/connect.js';
import { connect } from '../../../../../core/features/coordination/client/index.js';
import { requestMessage } from '../../../../../core/client/protocol/client-message.js';
import { failure, scenario } from '../../../features/coordination/scenario.js';
import { Fixture, Request, u32s } from '../libqb/fixture.js';
import { eventually } from '../../../../support/wait.js';

describe('a connection that fails', () => {
  scenario('is reported with its cause, and not as a missing service', async ({ cluster }) => {
    const program = cluster.program(1);
    const full = new CsError('ERR_LIBRARY', 'the daemon has no file descriptors left');
    const open = (service: string) => (service === 'orders' ? Promise.reject(full) : program.connect(service));
    const client = await connect({ connect: open, clock: program.clock, entropy: program.entropy });
    expect(await failure(client.call('orders', 'count'))).to.match(/^UNAVAILABLE: .*no file descriptors left/);
    expect(await failure(client.call('other', 'count'))).to.match(/^NOT_SUPPORTED: .*does not serve "other"/);
  });

  it('over shared memory is no exit if the daemon has closed it', async () => {
    const fixture = new Fixture({ queueBytes: 1024 * 1024 });
    try {
      const open = () => connectLibqb('cpg', { name: fixture.name(), timeoutMs: 60_000 });
      const [leaving, slow] = [await open(), await open()];
      const sessions = [...fixture.cpg.clients];
      leaving.close();
      slow.pauseEvents();
      slow.send(requestMessage(Request.EVENTS, u32s(5000, 1000)));
      await eventually('both disconnections', () => fixture.cpg.disconnected === 2);
      slow.close();
      expect(sessions.map(({ dropped }) => dropped)).to.deep.equal([false, true]);
    } finally {
      fixture.server.close();
    }
  });
});
