// @needs root nginx pg_ctlcluster
import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import { needsLab } from '../../system/interop/lab.js';
import { eventually } from '../../support/wait.js';
import { DebianHosts } from '../../system/install/debian-hosts.js';

const CONFIGURATION = `totem {
  version: 2
  cluster_name: shop
  secauth: off
}
nodelist {
${[1, 2].map((id) => `  node {\n    ring0_addr: 10.77.0.${id}\n    name: n${id}\n    nodeid: ${id}\n  }`).join('\n')}
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
system {
  sched_rr: no
  http: 127.0.0.1:9165
}
service {
  name: chorale/amf
}
`;
/** The hosts are copies of this machine, which needs Debian's nginx and postgresql. */
const PG_CTL = `/usr/bin/pg_ctlcluster --skip-systemctl-redirect ${readdirSync('/etc/postgresql')[0]} main`;
const nodes = ['n1', 'n2'];
const APPLICATIONS = {
  web: {
    nodes,
    components: { nginx: { command: ['/usr/sbin/nginx', '-g', 'daemon off;'], recovery: 'component_failover' } },
  },
  // pg_ctl exits and leaves the server behind.
  db: {
    nodes,
    components: {
      postgres: {
        user: 'postgres',
        instantiate: `${PG_CTL} start`,
        terminate: `${PG_CTL} stop`,
        commandTimeout: 60_000,
      },
    },
  },
  probes: {
    nodes,
    components: {
      root: { command: ['sh', '-c', 'touch /etc/written && exec sleep 1000'] },
      user: { user: 'postgres', command: ['sh', '-c', 'echo $HOME $(id -Gn) > /tmp/user && exec sleep 1000'] },
    },
  },
};

describe("AMF with Debian's nginx and PostgreSQL, under the shipped systemd unit", function () {
  this.timeout(600_000);
  needsLab(this);
  const hosts = new DebianHosts([1, 2]);
  const pidsOf = async (host: number, name: string): Promise<string[]> =>
    (await hosts.exec(host, `pgrep -x ${name} || true`)).split('\n').filter(Boolean);
  const serves = (host: number): Promise<void> => hosts.untilShown(host, 'curl -sI localhost', '200 OK');
  const answers = (host: number): Promise<void> =>
    hosts.untilShown(host, 'runuser -u postgres -- psql -Atc "select 6 * 7"', '42\n');

  before(async () => {
    await hosts.start();
    for (const host of [1, 2]) {
      await hosts.exec(host, 'dpkg --force-depends --install /mnt/chorale_*.deb && usermod -G games postgres');
      await hosts.write(host, '/etc/corosync/corosync.conf', CONFIGURATION);
      await hosts.write(host, '/etc/corosync/amf.json', JSON.stringify({ applications: APPLICATIONS }));
    }
    await Promise.all([1, 2].map((host) => hosts.exec(host, 'systemctl daemon-reload && systemctl start choraled')));
    await serves(1);
    await answers(1);
  });
  after(() => hosts.close());

  it("runs components in their own cgroups, without the daemon's sandbox, OOM score and limits", async () => {
    const [pid] = await pidsOf(1, 'postgres');
    const read = (file: string): Promise<string> => hosts.exec(1, `cat /proc/${pid}/${file}`);
    expect(await read('cgroup')).to.match(/^0::.*choraled\.service\/programs-\w+\/\d+-safComp=postgres,/m);
    expect(await read('oom_score_adj')).to.equal('0\n');
    expect(await read('limits')).to.match(/realtime priority +0 +0/);
    expect(await read('status')).to.match(/NoNewPrivs:\t0/);
    await hosts.untilShown(1, 'ls /etc/written', '/etc/written\n');
    await hosts.untilShown(1, 'cat /tmp/user', '/var/lib/postgresql postgres games\n');
    const settings = await hosts.exec(1, 'systemctl show choraled -p OOMPolicy -p TasksMax');
    expect(settings).to.include('OOMPolicy=continue').and.to.include('TasksMax=infinity');
    await hosts.exec(1, 'systemctl reload choraled');
  });

  it("kills nginx's workers before another node takes over from its killed master", async () => {
    await hosts.exec(1, 'kill -9 $(cat /run/nginx.pid)');
    await serves(2);
    expect(await pidsOf(1, 'nginx')).to.deep.equal([]);
  });

  it('moves a daemonized PostgreSQL', async () => {
    await hosts.exec(1, 'chorale amf lock safSu=n1,safSg=db,safApp=db');
    expect(await pidsOf(1, 'postgres')).to.deep.equal([]);
    await answers(2);
  });

  it('shows a crash loop in /metrics, and locks its unit at once', async () => {
    const crasher = {
      nodes: ['n1'],
      restartMax: 100,
      components: { crasher: { command: ['sh', '-c', 'sleep 0.1; exit 1'] } },
    };
    await hosts.write(1, '/tmp/next.json', JSON.stringify({ applications: { ...APPLICATIONS, crasher } }));
    await hosts.exec(1, 'chorale amf load /tmp/next.json');
    const scrape = 'curl -sf 127.0.0.1:9165/metrics | grep ^chorale_amf_';
    await hosts.untilShown(1, scrape, 'chorale_amf_components_crash_looping{application="crasher"} 1\n');
    const metrics = await hosts.exec(1, scrape);
    expect(metrics).to.include('chorale_amf_components_crash_looping{application="probes"} 0\n');
    expect(Number(/_failures_total{application="crasher"} (\d+)/.exec(metrics)![1])).to.be.at.least(3);
    await hosts.exec(1, 'chorale amf lock safSu=n1,safSg=crasher,safApp=crasher');
    await hosts.untilShown(1, scrape, 'chorale_amf_instances_assigned{application="crasher"} 0\n');
  });

  it('leaves nothing running when the daemon and its helper are killed', async () => {
    // Otherwise systemd would clean up.
    await hosts.exec(2, 'mkdir /run/systemd/system/choraled.service.d');
    await hosts.write(2, '/run/systemd/system/choraled.service.d/keep.conf', '[Service]\nKillMode=process\n');
    await hosts.exec(2, 'systemctl daemon-reload');
    const both = '$(systemctl show choraled -P MainPID) $(pgrep -f "^chorale: processes")';
    await hosts.exec(2, `both="${both}"; kill -STOP $both; kill -KILL $both`);
    const isEmpty = async (): Promise<boolean> => (await pidsOf(2, '"nginx|postgres"')).length === 0;
    await eventually('no component on n2', isEmpty);
    await serves(1);
  });

  it('starts the applications after both hosts have shut down', async () => {
    const onBoth = (line: string) => Promise.all([1, 2].map((host) => hosts.exec(host, line)));
    const untilRunning = () => hosts.untilShown(1, 'curl -sI 10.77.0.1 10.77.0.2', '200 OK');
    await onBoth('systemctl start choraled');
    await untilRunning();
    // A restarted host runs the services that are enabled on this machine.
    await onBoth('rm -f /etc/systemd/system/multi-user.target.wants/*');
    await hosts.restart(1, 2);
    await onBoth('systemctl start choraled');
    await untilRunning();
  });
});
