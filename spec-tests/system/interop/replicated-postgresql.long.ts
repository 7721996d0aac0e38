// @needs root systemd-nspawn pacemakerd pcs fence_apc telnet nft /usr/lib/postgresql/15
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { eventually } from '../../support/wait.js';
import { blocksOf } from '../install/debian-hosts.js';
import { Rack } from '../workloads/rack/rack.js';

const PATIENCE_MS = 180_000;
const NODES = 'n1 addr=10.77.0.1 n2 addr=10.77.0.2 n3 addr=10.77.0.3';
const CRASH = 'kill -KILL $(pgrep -x postgres)';
const blocks = (heading: string): string[] => blocksOf('reference/failover/replicated-postgresql.md', heading);

describe("the manual's replicated PostgreSQL, under Pacemaker on Chorale", function () {
  this.timeout(900_000);
  needsLab(this);
  const rack = new Rack([1, 2, 3]);
  const { hosts } = rack;
  const committed: string[] = [];
  const sql = (host: number, query: string) => hosts.exec(host, `runuser -u postgres -- psql -Atc '${query}'`);

  /** Runs a block in one shell, and repeats a line until it shows what the page says. */
  async function follow(host: number, block: string): Promise<void> {
    const script = block.replace(/^(.*?) +# shows: (.*)/gm, "until $1 2>&1 | grep -F '$2'; do sleep 2; done");
    await hosts.exec(host, `timeout ${PATIENCE_MS / 1000} bash -ec '${script.replaceAll("'", "'\\''")}'`);
  }

  /** Waits for new commits. The host must then be the primary, and have every row that was ever committed. */
  async function isPrimary(host: number): Promise<void> {
    const { length } = committed;
    await eventually('more commits', () => committed.length > length + 20, PATIENCE_MS);
    expect(await sql(host, 'select pg_is_in_recovery()')).to.equal('f\n');
    const acknowledged = [...committed];
    const stored = new Set((await sql(host, 'select id from orders')).split('\n'));
    expect(acknowledged.filter((row) => !stored.has(row))).to.deep.equal([]);
  }

  before(async () => {
    await rack.start('192.0.2.9');
    // debian-12.long.ts creates the cluster through pcsd.
    await hosts.exec(
      1,
      `pcs cluster setup shop ${NODES} --corosync_conf /srv/corosync.conf && chorale keygen -k /srv/authkey`,
    );
    await rack.onAll(`cp /srv/{corosync.conf,authkey} /etc/corosync && chorale systemd replace-corosync &&
      systemctl enable --now corosync pacemaker`);
    await follow(1, 'crm_mon -1 # shows: Online: [ n1 n2 n3 ]');
    expect(await hosts.exec(1, 'chorale status || true')).to.include('3 of 3 votes');
  });
  after(() => rack.close());

  // Each goes on from where the one before it has left the cluster.

  it('is set up by the page', async () => {
    await rack.onAll(blocks('Preparing the nodes')[0]!.replace(/^apt-get .*/, ''));
    const [database, password] = blocks('Creating the database');
    await follow(1, `${database}\necho 'host all postgres 192.0.2.9/32 trust' >> data/pg_hba.conf`);
    await rack.onAll(password!, [1, 2]);
    await follow(1, blocks('Creating the resources')[0]!);
    await sql(1, 'create table orders (id int primary key)');
    rack.follow(['../database/client.mjs', '192.0.2.100'], (row) => committed.push(row));
    await follow(2, blocks('Adding the standby')[0]!);
    await isPrimary(1);
  });

  it('fences a dead primary, promotes the standby, and takes the host back', async () => {
    await hosts.cutPower(1);
    await isPrimary(2);
    await follow(2, 'crm_mon -1 # shows: My data may be inconsistent');
    await follow(1, blocks('Adding the standby')[0]!);
    expect(rack.fenced).to.deep.equal([1]);
  });

  it('promotes the standby of a crashed server', async () => {
    await hosts.exec(2, CRASH);
    await isPrimary(1);
    await follow(2, blocks('Adding the standby')[0]!);
  });

  it('goes on without replication, and then does not promote the stale standby', async () => {
    const chain = 'type filter hook output priority 0; tcp dport 5432 drop;';
    await hosts.exec(2, `nft 'table ip replication { chain output { ${chain} }; }'`);
    await isPrimary(1);
    const since = (await hosts.exec(1, `${CRASH}; date +%s`)).trim();
    await hosts.exec(2, 'nft delete table ip replication');
    // A promotion takes the agent four checks.
    await follow(2, `journalctl --since @${since} | grep 'My data is out-of-date' | sed -n 5p # shows: DISCONNECT`);
    expect(await sql(2, 'select pg_is_in_recovery()')).to.equal('t\n');
    await follow(1, blocks('Starting the last primary')[0]!);
    await isPrimary(1);
    await follow(1, 'crm_mon -1A # shows: STREAMING|SYNC');
    expect(rack.fenced).to.deep.equal([1]);
  });
});
