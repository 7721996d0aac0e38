import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { Card } from '../../support/lab/verbs/card.js';
import { missing } from '../../support/lab/verbs/fabric.js';
import { clientsOf } from './flood.js';
import { Lab, needsLab, type Client, type Daemon } from './lab.js';

/** Three real daemons on hosts of their own, each with an RDMA card: the stand-in of spec-tests/support/lab/verbs. */
describe('a ring of three Chorale nodes over RDMA', function () {
  this.timeout(180_000);
  needsLab(this);

  let lab: Lab;
  let cards: Card[];
  let daemons: Daemon[];
  let clients: Client[];

  before(async function () {
    if (missing !== undefined && process.env['CI'] === 'true')
      throw new Error(`the tests need ${missing}: see .ci/run`);
    if (missing !== undefined) this.skip();
    lab = new Lab({ nodes: 3, transport: 'iba', encryption: ['aes256-gcm', 'none'] });
    cards = [1, 2, 3].map(() => new Card());
    daemons = cards.map((card, i) => {
      const daemon = lab.daemon(i + 1, 'chorale');
      daemon.environment = card.environment;
      return daemon.start();
    });
    await lab.oneRing();
    clients = await clientsOf(daemons, 'rdma');
  });
  after(async () => {
    await lab?.close();
    cards?.forEach((card) => card.remove());
  });

  /** Each sends messages of these sizes; all have to get all of them, whole and in one order. */
  async function exchange(among: readonly Client[], sizes: readonly number[]): Promise<void> {
    const before = among.map((client) => client.deliveries().length);
    for (const client of among) for (const size of sizes) client.send(size);
    const count = among.length * sizes.length;
    await Promise.all(among.map((client, i) => client.delivered(before[i]! + count)));
    const [first, ...others] = among.map((client, i) => client.deliveries().slice(before[i]));
    for (const other of others) expect(other).to.deep.equal(first);
    for (const client of among) expect((await client.report()).errors).to.equal(0);
  }

  it('delivers messages of 1 byte to 1 MB in one order', () =>
    exchange(clients, [1, 12, 100, 900, 1000, 1024, 1500, 10_000, 100_000, 1_000_000]));

  it('loses a member and has it back', async () => {
    const [one, two, three] = daemons as [Daemon, Daemon, Daemon];
    await three.kill();
    await Promise.all([one, two].map((daemon) => daemon.on([1, 2])));
    await exchange(clients.slice(0, 2), [10, 5000]);
    three.start();
    await lab.oneRing();
    clients = await clientsOf(daemons, 'again');
    await exchange(clients, [10, 5000]);
  });

  it('is two rings while a port is down, and one again', async () => {
    const [one, two, three] = daemons as [Daemon, Daemon, Daemon];
    cards[2]!.tell('port down');
    await Promise.all([one.on([1, 2]), two.on([1, 2]), three.on([3])]);
    cards[2]!.tell('port up');
    await lab.oneRing();
    await exchange(clients, [10, 5000]);
  });

  it('does not take in a node that has another key', async () => {
    const [one, , three] = daemons as [Daemon, Daemon, Daemon];
    await three.kill();
    await one.on([1, 2]);
    // In a file of its own: the others would take what is in theirs.
    const key = lab.file('another-key');
    writeFileSync(key, randomBytes(256), { mode: 0o400 });
    three.configuration = lab.file('another.conf');
    writeFileSync(three.configuration, readFileSync(lab.configuration, 'utf8').replace(lab.keyFile, key));
    three.start();
    await three.on([3]);
    await exchange(clients.slice(0, 2), [10, 5000]);
    expect((await one.membership())!.members).to.deep.equal([1, 2]);
  });
});
