// @needs root systemd-nspawn pg_ctlcluster fence_apc telnet corosync-qdevice corosync-qnetd
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { Cluster } from './rack/cluster.js';
import { AMF, RESOURCE_MANAGER } from './rack/managers.js';

for (const manager of [AMF, RESOURCE_MANAGER])
  describe(`the order at shutdown under systemd, with ${manager.name} on two nodes and a quorum device`, function () {
    this.timeout(600_000);
    needsLab(this);
    let cluster: Cluster;
    const exec = (host: number, line: string): Promise<string> => cluster.hosts.exec(host, line);
    const DAEMON = '$(systemctl show choraled -P MainPID)';

    /** In `step`, n1 must stop these units in this order, and PostgreSQL cleanly. No check may fail, and no node be fenced. */
    async function stopsInOrder(units: string, step: () => Promise<unknown>): Promise<void> {
      await cluster.moveTo(1);
      const since = (await exec(1, 'truncate -s 0 /var/log/stops /var/log/postgresql/* && date +%s')).trim();
      await step();
      await cluster.whole();
      expect(await exec(1, 'xargs < /var/log/stops')).to.equal(`${units}\n`);
      expect(await exec(1, 'cat /var/log/postgresql/*')).to.include('database system is shut down');
      expect(await exec(1, `journalctl --since @${since}`)).to.not.match(
        /found (the unit|its part)|timed out|ordering cycle/,
      );
      expect(cluster.fenced).to.deep.equal([]);
    }

    before(() => (cluster = new Cluster(manager, 2)).start());
    after(() => cluster.close());

    it('stops a stack in its order at a reboot, and then its storage', () =>
      stopsInOrder('front store storage', () => cluster.hosts.restart(1)));

    it('keeps the order at a restart of the daemon', () =>
      stopsInOrder('front store', () => exec(1, 'systemctl restart choraled')));

    it("stops the last node's workloads before its quorum device, which starts with the daemon", () =>
      stopsInOrder('front store', async () => {
        for (const host of [2, 1]) await exec(host, 'systemctl stop choraled');
        const timeOf = async (unit: string): Promise<number> =>
          parseFloat(await exec(1, `journalctl -o short-unix UNIT=${unit}.service | grep Stopped | tail -n 1`));
        for (const unit of ['store', 'postgresql'])
          expect(await timeOf(unit)).to.be.below(await timeOf(manager.deviceUnit));
        await cluster.onAll('systemctl start choraled');
      }));

    it('restarts a daemon whose stop is cancelled', () =>
      stopsInOrder('front store', async () => {
        await exec(
          1,
          `pid=${DAEMON}; systemctl stop --no-block choraled; sleep 1; systemctl start choraled
          timeout 60 tail --pid $pid -f /dev/null`,
        );
      }));

    it('keeps the order when both nodes reboot at once', () =>
      stopsInOrder('front store storage', () => cluster.hosts.restart(1, 2)));

    it('fences a node whose daemon is killed', async () => {
      await cluster.moveTo(1);
      await exec(1, `kill -KILL ${DAEMON}`);
      await eventually('a fencing', () => cluster.fenced.length > 0);
      await cluster.whole();
      expect(cluster.fenced).to.deep.equal([1]);
    });

    if (manager === AMF)
      it('keeps the workloads of a running daemon while its unit is given back to Corosync', async () => {
        const place = await cluster.placeOf('db');
        await exec(place.host, 'chorale systemd restore-corosync');
        await cluster.served(5000);
        expect(await cluster.placeOf('db')).to.deep.equal(place);
      });
  });
