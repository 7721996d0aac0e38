import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { DOUBT_MS, patienceFor } from '../../../core/daemon/process/missing-network.js';
import { writeOwner } from '../../../core/daemon/state/owner.js';
import { failure, fakeHost, load, type FakeHost } from './config/host.js';

describe('a host that lacks its address at the start', () => {
  let directory: string;
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-boot-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  const file = (address: string): string =>
    `totem {\nversion: 2\ncluster_name: shop\n}\nsystem {\nstate_dir: ${directory}\n}\n` +
    `nodelist {\nnode {\nname: a\nnodeid: 1\nring0_addr: ${address}\nring1_addr: 10.1.0.1\n}\n}\n`;
  const patience = async (address: string, host: FakeHost, hasBareInterface = false): Promise<number> =>
    patienceFor(await failure(file(address), host), fakeHost(host).localAddresses(), () => hasBareInterface);
  const elsewhere = { local: ['10.9.0.7/255.255.255.0'] };

  it('knows itself by another link', async () => {
    expect((await load(file('10.0.0.1'), { local: ['10.1.0.1'] })).config.localNode.nodeId).to.equal(1);
  });

  it('waits without a network, even if it has an address of the other family', async () => {
    expect(await patience('10.0.0.1', { local: ['127.0.0.1', 'fd00::1'] })).to.equal(Infinity);
  });

  it('waits for its own name, but not for a mistyped address', async () => {
    expect(await patience('a.example', { ...elsewhere, hostname: 'a' })).to.equal(Infinity);
    expect(await patience('10.0.0.300', { ...elsewhere, hostname: 'a' })).to.equal(0);
  });

  it("refuses another host's file, unless it has been one of its nodes", async () => {
    await writeOwner(directory, { cluster: 'other', nodeId: 1, name: 'a' });
    expect(await patience('10.0.0.1', elsewhere)).to.equal(0);
    await writeOwner(directory, { cluster: 'shop', nodeId: 1, name: 'a' });
    expect(await patience('10.0.0.1', elsewhere)).to.equal(Infinity);
  });

  it('waits for a while if a name or an interface may still make it a node', async () => {
    expect(await patience('a.example', elsewhere)).to.equal(DOUBT_MS);
    expect(await patience('10.0.0.1', elsewhere, true)).to.equal(DOUBT_MS);
    expect(await patience('10.9.0.1', elsewhere, true)).to.equal(0);
  });
});
