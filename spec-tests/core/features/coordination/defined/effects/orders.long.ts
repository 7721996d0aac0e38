// @cpus 1
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import type { Cluster } from 'chorale';
import orders from '../../../../../../examples/orders/orders.js';
import { PaymentApi } from '../../../../../../examples/orders/payment-api.js';
import { CHORALE, run, type TestDaemon } from '../../../../cli/processes.js';
import { ManagedDaemons } from '../../deployment/managed-daemons.js';
import { range } from '../../../../../support/effort.js';
import { eventually } from '../../../../../support/wait.js';

const NODES = [1, 2, 3];
const ORDERS = 10_000;
const SECRET = 'sk_live_7f3a91';
const WAIT_MS = 180_000;
const SOURCE = readFileSync(new URL('../../../../../../examples/orders/orders.ts', import.meta.url), 'utf8');
const VERSION_2 = SOURCE.replaceAll("'revenue'", "'total'").replace(
  "name: 'orders',",
  `$& version: 2, migrate: ({ state }) => state.set('total', state.get('revenue')),`,
);

describe('the deployed order service on three daemons', function () {
  this.timeout(900_000);
  const api = new PaymentApi(`${SECRET}_new`);
  const daemons = new Map<number, TestDaemon>();
  let rig: ManagedDaemons;
  let clients: Cluster[];
  const pathOf = (name: string): string => join(rig.cluster.directory, name);
  const deploy = (source: string) => rig.run(1, 'service', 'deploy', rig.write(source, 'orders.ts'));

  before(async () => {
    rig = await ManagedDaemons.make(3);
    rig.edit(1, (text) => text.replace('system {', `$&\nflight_recorder: ${pathOf('1.rec')}`));
    (await rig.cluster.formed()).forEach((daemon, at) => daemons.set(at + 1, daemon));
    const keys = `payment_url: ${await api.listen()}\napi_key_from_file: ${rig.write(`${SECRET}_old\n`, 'api.key')}`;
    rig.edit(1, (text) => `${text}service_settings {\norders {\n${keys}\n}\n}\n`);
    await rig.run(1, 'config', 'push');
    await deploy(SOURCE);
    clients = await Promise.all(NODES.map((node) => rig.connect(node)));
  });
  after(async () => {
    api.close();
    await rig.close();
  });

  it('shows and stores its key nowhere, although the API quotes it, and takes a new one at a reload', async () => {
    const { place, order } = clients[0]!.service(orders);
    await place('0', 0);
    const timers = () => rig.run(2, 'service', 'timers', 'orders');
    await eventually('a failed attempt', async () => (await timers()).includes('401 Bearer *** is not valid'), WAIT_MS);
    const texts = [...daemons.values()].map(({ log }) => log.all.join());
    for (const command of ['status --all --json', 'dump', 'cmap list', `backup ${pathOf('backup')}`]) {
      const { stdout, stderr } = await rig.cluster.command(1, ...command.split(' '));
      expect(stdout, stderr).not.to.equal('');
      texts.push(stdout, stderr);
    }
    rig.write(`${SECRET}_new`, 'api.key');
    for (const node of NODES) await rig.run(node, 'reload');
    await eventually('the charge', async () => (await order('0'))!.status === 'paid', WAIT_MS);
    const files = readdirSync(rig.cluster.directory, { recursive: true, withFileTypes: true }).filter((one) =>
      one.isFile(),
    );
    const exposed = files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(SECRET));
    expect(files.map(({ name }) => name)).to.include.members(['1.rec', 'backup']);
    expect(exposed.map(({ name }) => name)).to.deep.equal(['api.key']);
    expect(texts.join()).not.to.include(SECRET);
  });

  it('calls no API in the replay of its recording', async () => {
    let requests = 0;
    api.beforeAnswer = () => requests++;
    await rig.run(1, 'leave');
    await daemons.get(1)!.ended();
    const { code, stdout, stderr } = await run(CHORALE, ['replay', '--plugins', '--verify', pathOf('1.rec')]);
    rig.edit(1, (text) => text.replace(/flight_recorder: .*/, ''));
    daemons.set(1, rig.cluster.start(1));
    expect([code, requests], `${stdout.slice(-2000)}${stderr}`).to.deep.equal([0, 0]);
    await clients[0]!.service(orders).revenue();
  });

  it(`charges ${ORDERS} orders, each exactly once, through kills and an upgrade`, async () => {
    let requests = 0;
    let delayMs = 0;
    api.beforeAnswer = async () => {
      if (++requests % 100 === 0) throw new Error('the answer is lost');
      await sleep(delayMs);
    };
    const placed = Promise.all(
      range(0, 50).map(async (worker) => {
        const { place } = clients[worker % 3]!.service(orders, { timeoutMs: WAIT_MS });
        for (let order = worker + 1; order <= ORDERS; order += 50)
          expect(await place(`${order}`, order)).to.equal(true);
      }),
    );
    const faults = [() => kill(1), () => kill(2), () => deploy(VERSION_2), () => kill(3), () => kill(...NODES)];
    for (const [at, fault] of faults.entries()) {
      await eventually('more charges', () => api.charges.size > 300 + 1500 * at, WAIT_MS);
      // A slow API leaves charges under way at each fault, and enough of them for the next.
      delayMs = 1000;
      await fault();
      expect(api.charges.size).to.be.below(ORDERS);
      delayMs = 0;
    }
    await placed;
    const { order, revenue } = clients[0]!.service(orders);
    const total = (ORDERS * (ORDERS + 1)) / 2;
    await eventually('all results', async () => (await revenue()) >= total, WAIT_MS);
    expect(await rig.run(1, 'service', 'timers', 'orders')).not.to.include('charge');
    const charges = [...api.charges.values()].sort((a, b) => a.cents - b.cents);
    expect(charges.map((charge) => Number(charge.order))).to.deep.equal(range(0, ORDERS + 1));
    const stored = await Promise.all(charges.map((charge) => order(charge.order)));
    expect(stored).to.deep.equal(charges.map(({ cents, receipt }) => ({ cents, status: 'paid', receipt })));
    expect(await revenue()).to.equal(total);
    console.log(`      ${requests} requests for ${ORDERS} charges`);
  });

  async function kill(...nodes: number[]): Promise<void> {
    await Promise.all(nodes.map((node) => daemons.get(node)!.kill()));
    const { size } = api.charges;
    if (nodes.length === 1) await eventually('charges without the node', () => api.charges.size > size + 32, WAIT_MS);
    for (const node of nodes) daemons.set(node, rig.cluster.start(node));
    for (const node of nodes) await clients[node - 1]!.service(orders, { timeoutMs: WAIT_MS }).revenue();
  }
});
