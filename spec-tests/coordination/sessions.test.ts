import { expect } from 'chai';
import { Ledger, LedgerCluster } from './ledger.js';

describe('sessions', () => {
  let cluster: LedgerCluster;

  beforeEach(async () => {
    cluster = new LedgerCluster();
    cluster.start();
    await cluster.formed(1, 2, 3);
  });
  afterEach(() => cluster.close());

  it('carries changes and replies of 4 MiB', async () => {
    const client = await cluster.client(1);
    const entry = new Uint8Array(4 << 20).fill(7, 1000, 3 << 20);
    expect(await cluster.settled(client.call(Ledger.append, entry))).to.deep.equal({ value: 1 });
    expect(Buffer.compare(await cluster.settled(client.call(Ledger.entry, { value: 1 })), entry)).to.equal(0);
    await cluster.settled(client.close());
    expect(cluster.ledger(1).host.state.events).to.deep.equal(['a attached', 'a exited', 'a ended']);
  });
});
