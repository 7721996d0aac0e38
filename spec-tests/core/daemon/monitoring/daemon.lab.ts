import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { openCpg } from 'chorale/cpg';
import { ControlClient } from '../../../../core/client/control-client.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { CHORALE, TestCluster, start } from '../../cli/processes.js';
import { eventually } from '../../../support/wait.js';

const PLUGIN = `
import { existsSync } from 'node:fs';
import { defineConditions, definePlugin } from 'chorale/sdk';
import counter from '${new URL('../../../../dist/examples/counter/index.js', import.meta.url)}';
const SHOP = defineConditions({ 'shop-closed': { severity: 'critical', text: '{shop} is closed', remedy: 'open it' } });
const isClosed = () => existsSync(new URL('closed', import.meta.url));
const status = () => ({ conditions: isClosed() ? [SHOP.raise('shop-closed', { shop: 'Berlin' })] : [] });
export default definePlugin({ ...counter, monitoring: { status } });`;

describe('codes on a daemon', () => {
  let cluster: TestCluster;
  let address: string;

  before(async () => {
    address = `127.0.0.1:${reservePort()}`;
    cluster = await TestCluster.make({
      quorum: ['provider: corosync_votequorum'],
      system: [`http: ${address}`, 'manage_config: yes'],
    });
    cluster.configure(1, ['config_version: 5']);
    await cluster.start(1).synchronized();
  });
  after(() => cluster.close());

  async function json(...args: string[]) {
    const { stdout, stderr } = await cluster.command(1, ...args, '--json');
    return JSON.parse(stdout || stderr);
  }

  function file(name: string, text: string): string {
    writeFileSync(join(cluster.directory, name), text);
    return join(cluster.directory, name);
  }

  it("bring a plugin's condition to the status, the doctor, the page, the metrics and notifications", async () => {
    const flag = file('closed', '');
    expect(await json('plugin', 'load', file('shop.mjs', PLUGIN))).to.include({ done: true });
    const notifier = start(CHORALE, ['-i', 'n1', 'notify', '-f', '-o'], cluster.env);
    let events = '';
    notifier.stdout.on('data', (bytes) => (events += bytes));
    try {
      const closed = { code: 'shop-closed', severity: 'critical', text: 'Berlin is closed' };
      const get = async (path: string) => (await fetch(`http://${address}/${path}`)).text();
      expect((await json('status')).conditions).to.deep.include(closed);
      expect((await json('doctor')).findings).to.deep.include({
        check: 'daemon',
        status: 'warning',
        ...closed,
        remedy: 'open it',
      });
      expect(JSON.parse(await get('cluster.json')).conditions).to.deep.include(closed);
      expect(await get('metrics')).to.include('chorale_warning{code="shop-closed",severity="critical"} 1\n');
      await eventually('the event', () => events.includes('counter: shop-closed critical: Berlin is closed'));
      rmSync(flag);
      await eventually('its end', () => events.includes('counter: shop-closed cleared'));
      await eventually('the end of the series', async () => !(await get('metrics')).includes('shop-closed'));
    } finally {
      notifier.kill();
    }
  });

  it('name the cause of a refusal', async () => {
    const old = file(
      'old.conf',
      readFileSync(cluster.configFile(1), 'utf8').replace('config_version: 5', 'config_version: 4'),
    );
    expect((await json('config', 'push', old)).error).to.include({
      exitCode: 1,
      code: 'CS_ERR_FAILED_OPERATION',
      refusalCode: 'config-outdated',
    });
    expect(await json('config', 'push', '--dry-run', old)).to.include({ refusalCode: 'config-outdated' });
    expect((await json('node', 'remove', '1')).error).to.include({ refusalCode: 'node-is-last' });
    expect((await json('plugin', 'unload', 'none')).error).to.include({ refusalCode: 'plugin-refused' });
  });
});

describe('two nodes with two_node and host_timeout', () => {
  let cluster: TestCluster;
  let path: string;
  let control: ControlClient;

  before(async () => {
    cluster = await TestCluster.make({
      nodes: 2,
      quorum: ['provider: corosync_votequorum', 'two_node: 1'],
      services: ['chorale/lck'],
    });
    for (const node of [1, 2]) cluster.configure(node, ['host_timeout: 500']);
    await cluster.formed();
    path = join(cluster.runDirectory, 'choraled-n1.sock');
    control = await ControlClient.connect({ path });
  });
  after(() => {
    control?.close();
    return cluster.close();
  });

  async function endsWithGroup(group: string, holds: () => Promise<boolean>): Promise<void> {
    expect(await holds()).to.equal(true);
    const cpg = await openCpg({ path });
    await cpg.join(group);
    await eventually(`the effect of ${group}`, async () => !(await holds())).finally(() => cpg.close());
  }

  it('leave a killed daemon to the timeouts beside sbd', () =>
    endsWithGroup('sbd:cluster\0', async () => (await control.overview()).failover!.detectsExits));
});

describe('a ring with host_timeout', () => {
  let cluster: TestCluster;
  after(() => cluster.close());

  it('has no leases while sbd runs on a member', async () => {
    cluster = await TestCluster.make({ nodes: 2 });
    for (const node of [1, 2]) cluster.configure(node, ['host_timeout: 2000']);
    await cluster.formed();
    const [first, second] = [1, 2].map((node) => ({ path: join(cluster.runDirectory, `choraled-n${node}.sock`) }));
    const control = await ControlClient.connect(first);
    const leaseOf = (ms: number) =>
      eventually(`leases of ${ms} ms`, async () => (await control.overview()).failover!.leaseMs === ms);
    try {
      await leaseOf(2000);
      const sbd = await openCpg(second);
      await sbd.join('sbd:cluster\0');
      await leaseOf(0).finally(() => sbd.close());
      await leaseOf(2000);
    } finally {
      control.close();
    }
  });
});
