// @needs root debootstrap systemd-nspawn
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { inCheckout } from '../../../bench/checkout.js';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { NEW_HOSTS, OLD_HOSTS, Site } from './database/site.js';

const GUIDE = readFileSync(inCheckout('docs/guides/operators/failover.md'), 'utf8').replaceAll(/\\\n */g, '');
const [FENCE_ADD, AMF_ADD] = ['fence', 'amf'].map(
  (one) => new RegExp(`^\\$ (chorale ${one} add .*)`, 'm').exec(GUIDE)![1],
);
const NOWHERE = 'shop is wanted, but running nowhere';
const NETWORK_OUTAGE_MS = 40_000;

describe("a highly available database from the guide's two commands, on Debian", function () {
  this.timeout(900_000);
  needsLab(this);
  const site = new Site();
  const { hosts } = site;
  let address = '192.0.2.100';
  /** The host that runs the application. */
  let active = 0;

  /** The output of a command, whatever its exit code. */
  const output = (host: number, line: string): Promise<string> => hosts.exec(host, `${line} 2>&1 || true`);
  const isHealthy = (host: number): Promise<void> => hosts.untilShown(host, 'chorale status --check; echo =$?', '=0\n');
  const otherThan = (...some: number[]): number => OLD_HOSTS.find((host) => !some.includes(host))!;

  async function createCluster([first, ...others]: readonly number[], options = ''): Promise<void> {
    const init = `chorale init shop --link 10.77.0.${first} --set system.http=127.0.0.1:9165 ${options}`;
    const joins = (await hosts.exec(first!, init)).match(/chorale join .*/g)!;
    for (const [at, host] of others.entries()) await hosts.exec(host, joins[at]!);
  }

  /** Runs a step, after which the service must return by itself and the cluster become healthy. */
  async function survives(step: () => Promise<unknown>, members: readonly number[] = OLD_HOSTS): Promise<void> {
    await step();
    active = await site.serving(address);
    for (const host of members) await isHealthy(host);
    expect(await site.lostRows(active)).to.deep.equal([]);
    expect(site.mostServers).to.equal(1);
  }

  /** Like `survives`, and PostgreSQL must shut down cleanly, and no node be fenced. */
  async function survivesCleanly(step: () => Promise<unknown>): Promise<void> {
    const counts = (): number[] => [site.crashRecoveries, site.fenced.length];
    const before = counts();
    await survives(step);
    expect(counts()).to.deep.equal(before);
  }

  before(async () => {
    await site.start();
    await createCluster(OLD_HOSTS);
    await hosts.exec(2, `${FENCE_ADD} && chorale fence check`);
  });
  after(() => site.close());

  // Each goes on from where the one before it has left the cluster.

  it("says which parameter Debian's PostgreSQL needs", async () => {
    const [pgctl] = /pgctl=\S+/.exec(AMF_ADD!)!;
    for (const option of ['--dry-run', ''])
      expect(await output(3, `${AMF_ADD!.replace(pgctl, '')} ${option}`)).to.include(`give it ${pgctl}`);
  });

  it('takes over from a server that was started by hand', async () => {
    await hosts.exec(2, 'runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D /srv/pg -l /dev/null start');
    expect(await output(3, `${AMF_ADD} --nodes n1,n3`)).to.include('n2: pgsql is active there');
    expect(await output(3, AMF_ADD!)).to.include('n2: pgsql is active there already');
    await survivesCleanly(async () =>
      expect(await hosts.exec(3, `${AMF_ADD} --take-over`)).to.include('shop runs on n1.'),
    );
    expect((await hosts.exec(2, 'chorale status')).split('\n').length).to.be.at.most(24);
  });

  it('moves', async () => {
    await survivesCleanly(() => hosts.exec(1, 'chorale amf move shop n3'));
    expect(active).to.equal(3);
  });

  it('drains and reboots all nodes at once', async () => {
    const drainAndReboot = (host: number) => hosts.exec(host, 'chorale node drain').then(() => hosts.restart(host));
    await survivesCleanly(() => Promise.all(OLD_HOSTS.map(drainAndReboot)));
  });

  it('rolls back an address outside its networks, and changes to another', async () => {
    expect(await output(1, 'chorale amf set shop ip=198.51.100.1')).to.include(
      'The change is rolled back. shop runs on',
    );
    address = '192.0.2.101';
    await survivesCleanly(() => hosts.exec(2, `chorale amf set shop ip=${address}`));
    for (const host of OLD_HOSTS) expect(await hosts.exec(host, 'ip address')).to.not.include('192.0.2.100');
  });

  it('replaces a hung PostgreSQL', async () => {
    await survives(() => hosts.exec(active, 'pkill -STOP -x postgres'));
  });

  it('fences a dead host', async () => {
    const dead = active;
    await survives(() => hosts.cutPower(dead));
    expect(site.fenced).to.deep.equal([dead]);
  });

  it('outlasts the death of the next daemon during a failover', async () => {
    const dead = active;
    await survives(async () => {
      await hosts.cutPower(dead);
      const next = await eventually('another server', () => site.servers[0]);
      await hosts.exec(next, 'systemctl kill --kill-whom=main --signal=KILL choraled');
    });
  });

  it("returns after 40 s without the clients' network, and warns first of the outage", async () => {
    const watcher = otherThan(active);
    let notifications = '';
    hosts.spawn(watcher, 'chorale notify -f -o').on('data', (text: Buffer) => (notifications += text.toString()));
    const metrics = `exec 3<>/dev/tcp/127.0.0.1/9165; printf 'GET /metrics HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n' >&3; cat <&3`;
    await survivesCleanly(async () => {
      site.setClientNetwork(false);
      const end = sleep(NETWORK_OUTAGE_MS);
      await hosts.untilShown(watcher, 'chorale status', 'Last error: IPaddr2');
      expect(/^! .*/m.exec(await output(watcher, 'chorale status'))![0]).to.include(NOWHERE);
      expect(/^ *warning .*/m.exec(await output(watcher, 'chorale doctor'))![0]).to.include(NOWHERE);
      expect(await hosts.exec(watcher, metrics)).to.include('chorale_workload_down{service="amf",name="shop"} 1');
      await end;
      site.setClientNetwork(true);
      await site.serving(address);
      // No start has shown yet that the standbys work again.
      await hosts.untilShown(watcher, 'chorale status', 'shop could not start on');
      await hosts.exec(watcher, 'chorale amf repaired shop');
    });
    expect(notifications).to.include(NOWHERE).and.include('shop outage ended');
  });

  it('returns after a power cut of all, and keeps another application locked', async () => {
    await hosts.exec(1, 'chorale amf add idle ocf:heartbeat:Dummy && chorale amf lock safApp=idle');
    await survives(async () => {
      await hosts.cutPower(...OLD_HOSTS);
      await hosts.restorePower(...OLD_HOSTS);
    });
    expect(await hosts.exec(2, 'chorale status')).to.match(/idle +locked|locked +idle/);
  });

  it('is restored onto new hosts', async () => {
    await hosts.exec(1, 'chorale backup /srv/cluster.backup');
    await hosts.cutPower(...OLD_HOSTS);
    await site.install(NEW_HOSTS);
    await survives(async () => {
      await createCluster(NEW_HOSTS, '--from-backup /srv/cluster.backup');
      await hosts.exec(5, FENCE_ADD!.replace(/--plug.*/, NEW_HOSTS.map((one) => `--plug n${one}=${one}`).join(' ')));
    }, NEW_HOSTS);
    await survives(() => hosts.exec(4, 'chorale amf move shop n6'), NEW_HOSTS);
    expect(active).to.equal(6);
  });
});
