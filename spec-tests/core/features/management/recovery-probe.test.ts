import { expect } from 'chai';
import { messageOf } from '../../../../core/base/errors.js';
import { refuseListeners } from '../../../../core/features/management/cli/recover.js';
import { freePort } from '../../../../core/platform/free-port.js';
import type { Overview } from '../../../../core/client/protocol/overview.js';

const [OWN, ABSENT] = ['127.0.38.1', '127.0.38.2'];
/** No interface has this address, so the bind fails and no packet is sent. */
const LOST = '192.0.2.1';

describe('management: the probe of absent nodes before a recovery', () => {
  async function refusalWith(...own: string[]): Promise<unknown> {
    const port = await freePort([ABSENT]);
    const nodes = [{ nodeId: 2, name: 'n2', member: false, addresses: own.map(() => ABSENT) }];
    const links = own.map((address) => ({ address, port }));
    return refuseListeners({ nodes, links } as unknown as Overview).catch(messageOf);
  }

  it('takes a refused connection for a stopped daemon, also if another link is broken', async () => {
    expect(await refusalWith(OWN)).to.deep.equal([]);
    expect(await refusalWith(LOST, OWN)).to.deep.equal([]);
  });

  it('refuses if the node has no address', async () => {
    expect(await refusalWith()).to.match(/whether n2 runs: its name does not resolve/);
  });

  it('refuses if an error on this host has kept every probe from the network', async () => {
    expect(await refusalWith(LOST)).to.match(/whether n2 runs: .*EADDRNOTAVAIL.*Repair/);
  });
});
