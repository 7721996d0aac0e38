import { expect } from 'chai';
import { CLUSTER_DOCUMENT_KEY, type Logger } from 'chorale/sdk/engine';
import type { SimulatedProcess } from 'chorale/testing';
import type { CmanEngine } from '../../../../plugins/cman/engine.js';
import { CmanClient } from '../../../../plugins/cman/index.js';
import { numbers } from '../../../../plugins/cman/libcman/fields.js';
import { Command, Errno } from '../../../../plugins/cman/libcman/protocol.js';
import {
  makeDisk,
  readClusterDocument,
  readSettings,
  useQuorumDisk,
  type Device,
} from '../../../../plugins/cman/qdisk/index.js';
import { monitoring } from '../../../../plugins/cman/qdisk/monitoring.js';
import { DISK_PORT, LineKind, resetFileOf } from '../../../../plugins/cman/qdisk/program-output.js';
import { CmanCluster } from '../cluster.js';
import { MemoryDevice } from './memory-device.js';

type Attributes = Readonly<Record<string, string>>;

function documentOf(quorumd: Attributes | undefined, version = 1): string {
  const nodes = [1, 2].map((id) => ['clusternode', { name: `n${id}`, nodeid: `${id}` }, []]);
  const heuristics = quorumd?.['votes'] === undefined ? [] : [['heuristic', { program: 'ping gateway' }, []]];
  const children = [
    ['cman', { expected_votes: quorumd ? '3' : '2' }, []],
    ['clusternodes', {}, nodes],
    ...(quorumd ? [['quorumd', quorumd, heuristics]] : []),
  ];
  return JSON.stringify(['cluster', { name: 'shop', config_version: `${version}` }, children]);
}

/** Two nodes. The programs that their daemons start run the real algorithm, on a disk in memory. No machine can be reset. */
class Site {
  readonly cluster: CmanCluster;
  readonly hanging = new Map<number, (() => void)[]>();
  readonly sick = new Set<number>();
  readonly resets: string[] = [];
  isAttached = true;
  private readonly disk = new MemoryDevice();
  private readonly document: string;

  private constructor(quorumd: Attributes | undefined) {
    this.document = documentOf(quorumd);
    this.cluster = new CmanCluster([1, 2], { [CLUSTER_DOCUMENT_KEY]: this.document });
  }

  /** With `votes`, the disk has a heuristic. Without, only its master has the vote. */
  static async started(quorumd: Attributes | undefined, prepare?: (site: Site) => void): Promise<Site> {
    const site = new Site(quorumd && { label: 'shop', reboot: '0', ...quorumd });
    await makeDisk(site.disk, { label: 'shop', host: 'n1', created: 0 });
    prepare?.(site);
    site.cluster.simulated.start();
    await site.cluster.simulated.formed(1, 2);
    return site;
  }

  private readonly known = new Set<SimulatedProcess>();

  async run(seconds: number, each?: () => void): Promise<void> {
    for (let step = 0; step < 10 * seconds; step++) {
      for (const node of [1, 2])
        for (const process of this.programsOf(node)) if (!this.known.has(process)) this.execute(node, process);
      await this.cluster.simulated.run(100);
      each?.();
    }
  }

  programsOf(node: number): readonly SimulatedProcess[] {
    return this.cluster.processes.get(node)!.running;
  }

  engine(node: number): CmanEngine {
    return this.cluster.simulated.node(node).host.service('cman')!.engine as CmanEngine;
  }

  fields(node: number): unknown {
    return monitoring.status!(this.engine(node)).fields;
  }

  warnings(node: number): string[] {
    return (monitoring.status!(this.engine(node)).conditions ?? []).map(({ code, text }) => `${code}: ${text}`);
  }

  metrics(node: number): Record<string, unknown> {
    return Object.fromEntries(monitoring.metrics!.map((one) => [one.name, one.samples(this.engine(node))[0]]));
  }

  logged(text: string): string[] {
    return this.cluster.log.filter((line) => line.includes(text));
  }

  private execute(node: number, process: SimulatedProcess): void {
    const { cluster, disk, hanging } = this;
    this.known.add(process);
    const print = (kind: string, text: string): void => process.print(`${kind}: ${text}\n`);
    if (!this.isAttached) {
      print(LineKind.FAILURE, 'no block device has a quorum disk "shop"');
      return process.exit(1);
    }
    const stop = new AbortController();
    process.signal = () => stop.abort();
    const access = <T>(call: () => Promise<T>): Promise<T> =>
      hanging.has(node) ? new Promise((resolve) => hanging.get(node)!.push(() => resolve(call()))) : call();
    const device: Device = {
      sectorBytes: disk.sectorBytes,
      bytes: disk.bytes,
      read: (at, length) => access(() => disk.read(at, length)),
      write: (at, bytes) => access(() => disk.write(at, bytes)),
    };
    const cman = new CmanClient(cluster.simulated.node(node).connect('cman', { pid: process.pid, uid: 0, gid: 0 }));
    const settings = readSettings(readClusterDocument(this.document), { tokenMs: 10_000, nodeVotes: [1, 1] });
    const log: Logger = { enabled: () => true, log: print };
    const recordReset = (reason: string): Promise<void> => {
      const record = { timeMs: this.engine(node).disk!.nowMs, reason };
      cluster.simulated.disk(node).put(resetFileOf(node), new TextEncoder().encode(JSON.stringify(record)));
      return Promise.resolve();
    };
    const bindings = {
      log,
      device,
      cman,
      clock: cluster.simulated.program(node).clock,
      now: () => cluster.simulated.now,
      programs: { run: (_: string, done: (isGood: boolean) => void) => done(!this.sick.has(node)) },
      status: { write: () => undefined },
      restart: (reason: string) => void this.resets.push(reason),
      readAgain: () => Promise.resolve(settings),
      onReload: () => undefined,
      supervisor: { changed: (use: unknown) => print(LineKind.STATE, JSON.stringify(use)), recordReset },
    };
    const exit = (code: number): void => {
      cman.close();
      process.exit(code);
    };
    useQuorumDisk(settings, bindings, stop.signal).then(
      () => exit(0),
      () => exit(1),
    );
  }
}

describe('qdisk: run by the daemon', () => {
  const voting = async (quorumd: Attributes = { votes: '1' }): Promise<Site> => {
    const site = await Site.started(quorumd);
    await site.run(15);
    expect([...site.warnings(1), ...site.warnings(2)]).to.deep.equal([]);
    return site;
  };

  it('starts no program, and has no status, without the element', async () => {
    const site = await Site.started(undefined);
    await site.run(3);
    expect([site.programsOf(1), site.fields(1), site.warnings(1)]).to.deep.equal([[], undefined, []]);
  });

  it('votes without a command, and is in the status, the metrics and the log', async () => {
    const site = await Site.started({ votes: '1' });
    await site.run(1);
    expect(site.warnings(1)).to.match(/^qdisk-starting/);
    await site.run(14);
    expect([site.fields(2), site.warnings(2)]).to.deep.equal([
      { 'quorum disk': '1 vote, master n1, score 1 of 1' },
      [],
    ]);
    expect(site.metrics(1)).to.include({ qdisk_up: 1, qdisk_votes: 1, qdisk_master: 1, qdisk_io_failing: 0 });
    expect(site.logged('quorum disk: this node is master')).to.have.length(1);
  });

  it('reports a missing disk once, and uses it when it appears', async () => {
    const site = await Site.started({ votes: '1' }, (one) => (one.isAttached = false));
    await site.run(40);
    expect(site.warnings(1)).to.deep.equal([
      'qdisk-missing: the quorum disk is not in use on this node: no block device has a quorum disk "shop"',
    ]);
    expect(site.logged('is not in use')).to.have.length(2);
    expect(site.cluster.processes.get(1)!.started).to.have.length(5);
    site.isAttached = true;
    await site.run(25);
    expect([site.warnings(1), site.metrics(1)['qdisk_votes']]).to.deep.equal([[], 1]);
  });

  it('reports a disk that hangs for all nodes, and its return', async () => {
    const site = await voting();
    for (const node of [1, 2]) site.hanging.set(node, []);
    await site.run(8);
    expect(site.warnings(1)).to.deep.equal(['qdisk-failing: the quorum disk fails on this node: a read hangs']);
    expect(site.metrics(1)).to.include({ qdisk_up: 0, qdisk_io_failing: 1 });
    const calls = [...site.hanging.values()].flat();
    site.hanging.clear();
    for (const call of calls) call();
    await site.run(12);
    expect([...site.warnings(1), ...site.warnings(2)]).to.deep.equal([]);
  });

  it('reports an eviction on the master', async () => {
    const site = await voting({ votes: '1', allow_kill: '0' });
    site.hanging.set(2, []);
    await site.run(12);
    expect(site.fields(1)).to.include({ 'last evicted': 'n2' });
    expect(site.metrics(1)).to.include({ qdisk_evictions_total: 1 });
    expect(site.logged('quorum disk: evicting node 2')).to.have.length(1);
  });

  it('reports a heuristic that has never passed', async () => {
    const site = await Site.started({ votes: '1' }, (one) => void one.sick.add(2));
    await site.run(15);
    expect(site.warnings(2)).to.match(/^qdisk-heuristic-failing: [^,]*"ping gateway". The score is 0 of 1, [^,]*$/);
    expect(site.logged('heuristic "ping gateway": it failed')).to.have.length(1);
  });

  it('reports the side of a split that has no vote', async () => {
    const site = await voting();
    site.cluster.simulated.partition([1], [2]);
    await site.run(15);
    expect(site.warnings(1)).to.deep.equal([]);
    expect(site.warnings(2)).to.match(/^qdisk-no-vote: .*its master, n1, does not have this node as a member$/);
  });

  it('logs the reason for a reset once, at the next start', async () => {
    const site = await voting({ votes: '1', reboot: '1' });
    const { simulated } = site.cluster;
    site.sick.add(2);
    await site.run(5);
    expect(site.resets).to.have.length(1);
    site.isAttached = false;
    for (let boot = 0; boot < 2; boot++) {
      await site.run(1);
      site.programsOf(2)[0]?.exit(0);
      simulated.crash(2);
      simulated.start(2);
      await simulated.formed(1, 2);
    }
    expect(site.logged('ordered a reset')).to.have.length(1);
    expect(site.warnings(2)).to.match(
      /qdisk-reset: .* at 2026-01-01T\S+Z: score 0 of 1 .*heuristic "ping gateway" fails/,
    );
  });

  it("gives way to a site's qdiskd, and returns when that has ended", async () => {
    const site = await voting();
    const qdiskd = site.cluster.program(2);
    qdiskd.send(Command.BIND, numbers(DISK_PORT));
    await site.run(20);
    expect(qdiskd.received[0]!.body).to.deep.equal(numbers(0));
    expect(site.programsOf(2)).to.deep.equal([]);
    expect(site.fields(2)).to.deep.equal({ 'quorum disk': '0 votes, run by another program' });
    await site.run(11);
    expect(site.warnings(2)).to.match(/^qdisk-no-vote/);
    qdiskd.connection.close();
    await site.run(12);
    expect([site.warnings(2), site.metrics(2)['qdisk_votes']]).to.deep.equal([[], 1]);
  });

  it('does not give way to another user, nor while its quorum needs the votes', async () => {
    const site = await voting();
    const { cluster } = site;
    const user = new CmanClient(cluster.simulated.node(1).connect('cman', { pid: 999, uid: 1000, gid: 1000 }));
    expect(await cluster.status(user.bind(DISK_PORT))).to.equal(-Errno.EADDRINUSE);
    site.programsOf(2)[0]!.signal('SIGTERM');
    cluster.simulated.crash(2);
    await site.run(12);
    expect(await cluster.status(cluster.client(1).bind(DISK_PORT))).to.equal(-Errno.EADDRINUSE);
    await site.run(2, () => expect(cluster.isQuorate(1)).to.equal(true));
  });

  it('keeps the votes when a program refuses a shutdown', async () => {
    const site = await voting();
    const refuser = site.cluster.client(1);
    await site.cluster.settled(refuser.listen(({ kind }) => kind === 'shutdown' && refuser.replyToShutdown(false)));
    expect(await site.cluster.status(site.cluster.client(1).leave())).to.equal(-Errno.EBUSY);
    await site.run(3, () => expect(site.metrics(1)['qdisk_votes']).to.equal(1));
  });

  for (const quorumd of [{}, { votes: '1' }]) {
    it(`keeps the other node quorate when the master stops, with ${JSON.stringify(quorumd)}`, async () => {
      const site = await voting(quorumd);
      const { simulated } = site.cluster;
      const isQuorate = (): void => void expect(site.cluster.isQuorate(2)).to.equal(true);
      const stop = { isPrepared: false };
      void simulated
        .node(1)
        .host.prepareStop()
        .then(() => (stop.isPrepared = true));
      await simulated.until(() => stop.isPrepared, 'the handover');
      await simulated.leave(1);
      isQuorate();
      await site.run(20, isQuorate);
      expect(site.programsOf(1)).to.deep.equal([]);
    });
  }

  it('follows a reload that removes the element, and one that adds it', async () => {
    const site = await voting();
    const reload = async (document: string): Promise<void> => {
      for (const daemon of site.cluster.daemons.values())
        daemon.written = { ...daemon.keys, [CLUSTER_DOCUMENT_KEY]: document };
      expect(await site.cluster.settled(site.cluster.daemons.get(1)!.reload())).to.equal(undefined);
      await site.run(15);
    };
    await reload(documentOf(undefined, 2));
    expect([site.programsOf(2), site.warnings(2), site.cluster.isQuorate(2)]).to.deep.equal([[], [], true]);
    await reload(documentOf({ label: 'shop', votes: '1' }, 3));
    expect(site.metrics(2)).to.include({ qdisk_votes: 1 });
  });
});
