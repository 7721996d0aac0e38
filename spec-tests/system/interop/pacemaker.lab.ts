import { accessSync } from 'node:fs';
import { expect } from 'chai';
import { LONG } from '../../support/effort.js';
import { Lab, needsLab, type Daemon, type Kind } from './lab.js';
import type { ClusterSettings } from './lab-configuration.js';
import { Pacemaker } from './pacemaker.js';

const HOSTS = [1, 2, 3];
/** What `pcs` sets up. */
const DEFAULTS = { transport: 'knet', networks: 2, encryption: ['aes256', 'sha256'] } as const;

/** A cluster under Pacemaker, with what the tests do to it. */
class ManagedCluster {
  readonly pacemaker = new Pacemaker();
  private readonly lab: Lab;
  private readonly daemons = new Map<number, Daemon>();

  private constructor(settings: Partial<ClusterSettings>) {
    this.lab = new Lab({ nodes: 3, transport: 'udpu', ...settings });
  }

  static async start(kinds: readonly Kind[], settings: Partial<ClusterSettings> = {}): Promise<ManagedCluster> {
    const cluster = new ManagedCluster(settings);
    try {
      for (const [i, kind] of kinds.entries()) cluster.startDaemon(i + 1, kind);
      await cluster.lab.oneRing();
      cluster.pacemaker.start(...HOSTS);
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  daemonOf(host: number): Daemon {
    return this.daemons.get(host)!;
  }

  startDaemon(host: number, kind: Kind): Daemon {
    const daemon = this.lab.daemon(host, kind).start();
    this.daemons.set(host, daemon);
    return daemon;
  }

  /** A node's daemon dies; the others see to the resource, and the host comes back after a reset. */
  async killDaemon(host: number): Promise<void> {
    await this.daemonOf(host).kill();
  }

  async comeBack(host: number): Promise<void> {
    await this.pacemaker.reset(host);
    this.startDaemon(host, this.daemonOf(host).kind);
    await this.lab.oneRing();
    this.pacemaker.start(host);
  }

  /** Replaces the daemon of a host, in good order, by one of another kind. */
  async replace(host: number, kind: Kind): Promise<void> {
    await this.pacemaker.stop(host);
    expect(await this.daemonOf(host).stop()).to.equal(0);
    this.startDaemon(host, kind);
    await this.lab.oneRing();
    this.pacemaker.start(host);
  }

  isolate(host: number): void {
    this.lab.split(
      [host],
      HOSTS.filter((other) => other !== host),
    );
  }

  heal(): Promise<string> {
    this.lab.heal();
    return this.lab.oneRing();
  }

  async close(): Promise<void> {
    await this.pacemaker.close();
    await this.lab.close();
  }
}

const except = (host: number): number[] => HOSTS.filter((other) => other !== host);

describe('interop: Pacemaker 2.1.5', function () {
  this.timeout(300_000);
  needsLab(this);

  before(() => {
    if (process.env['CI']) accessSync('/usr/sbin/pacemakerd');
  });

  let cluster: ManagedCluster;
  afterEach(() => cluster.close());

  const clusters: [string, Kind[]][] = [
    ['three Chorale nodes', ['chorale', 'chorale', 'chorale']],
    ['a Corosync node and two of Chorale', ['corosync', 'chorale', 'chorale']],
    ['two Corosync nodes and one of Chorale', ['corosync', 'chorale', 'corosync']],
  ];
  // The replacement of every daemon, below, has Corosync's majority and Chorale's.
  for (const [name, kinds] of LONG ? clusters : [clusters[1]!]) {
    it(`keeps a resource running on ${name}`, async () => {
      cluster = await ManagedCluster.start(kinds);
      const { pacemaker } = cluster;
      await pacemaker.controller(...HOSTS);
      let place = await pacemaker.running(HOSTS);

      await cluster.killDaemon(place);
      const second = await pacemaker.running(except(place), (host) => host !== place);
      await cluster.comeBack(place);
      await pacemaker.controller(...HOSTS);
      expect(await pacemaker.running(HOSTS), 'a node that comes back moves nothing').to.equal(second);

      await pacemaker.standby(second, true);
      place = await pacemaker.running(HOSTS, (host) => host !== second);
      await pacemaker.standby(second, false);

      cluster.isolate(place);
      await Promise.all([
        pacemaker.stopped(place), // quorum is lost there
        pacemaker.running(except(place), (host) => host !== place),
      ]);
      await cluster.heal();
      await pacemaker.controller(...HOSTS);
      place = await pacemaker.running(HOSTS);

      const other = except(place)[0]!;
      const since = pacemaker.startedAt(place);
      await cluster.replace(other, cluster.daemonOf(other).kind);
      await pacemaker.controller(...HOSTS);
      expect(await pacemaker.running(HOSTS), 'a restart elsewhere moves nothing').to.equal(place);
      expect(pacemaker.startedAt(place), 'a restart elsewhere restarts nothing').to.equal(since);
    });
  }

  it('follows cman, where that counts the votes: quorum is lost and won again', async () => {
    const cman = { provider: 'quorum_cman', services: ['chorale/cman'] };
    cluster = await ManagedCluster.start(['chorale', 'chorale', 'chorale'], cman);
    const { pacemaker } = cluster;
    const place = await pacemaker.running(HOSTS);
    cluster.isolate(place);
    await Promise.all([pacemaker.stopped(place), pacemaker.running(except(place), (host) => host !== place)]);
    await cluster.heal();
    await pacemaker.controller(...HOSTS);
    await pacemaker.running(HOSTS);
  });

  it(`keeps the resource up while every Corosync daemon of an encrypted cluster is replaced by Chorale, one by one${LONG ? ', and back' : ''}`, async () => {
    cluster = await ManagedCluster.start(['corosync', 'corosync', 'corosync'], DEFAULTS);
    await replaceAll('chorale');
    if (LONG) await replaceAll('corosync');
  });

  async function replaceAll(kind: Kind): Promise<void> {
    const { pacemaker } = cluster;
    await pacemaker.controller(...HOSTS);
    let place = await pacemaker.running(HOSTS);
    for (const host of HOSTS) {
      if (place === host) {
        await pacemaker.standby(host, true);
        place = await pacemaker.running(HOSTS, (now) => now !== host);
        await pacemaker.standby(host, false);
      }
      const since = pacemaker.startedAt(place);
      await cluster.replace(host, kind);
      await pacemaker.controller(...HOSTS);
      expect(await pacemaker.running(HOSTS), `the resource while host ${host} was replaced`).to.equal(place);
      expect(pacemaker.startedAt(place), `the resource's start while host ${host} was replaced`).to.equal(since);
    }
    expect(HOSTS.map((host) => cluster.daemonOf(host).kind)).to.deep.equal([kind, kind, kind]);
  }
});
