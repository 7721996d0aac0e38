import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type * as Chorale from 'chorale';
import type { EmbeddedCluster, StartNodeOptions } from 'chorale';
import { DirectoryDisk } from '../../../../core/platform/directory-disk.js';
import { reservePort } from '../../../../core/platform/free-port.js';
import { loadNative } from '../../../../core/platform/native.js';
import { claimStateDirectory } from '../../../../core/daemon/state/claim.js';
import type { StateLock } from '../../../../core/daemon/state/lock.js';
import type { Claimant } from '../../../../core/daemon/state/ownership.js';
import { CHORALE, CHORALED, TestCluster, run } from '../../cli/processes.js';
import { JournalCluster } from '../../replication/durable/journal-cluster.js';
import { JournalHistory } from '../../replication/durable/journal-history.js';

const refusal = (work: Promise<unknown>): Promise<string> => work.then(() => 'no error', String);

describe('a state directory', () => {
  let directory: string;
  const locks: StateLock[] = [];
  const started: EmbeddedCluster[] = [];
  const lines: string[] = [];
  const unlock = () => Promise.all(locks.splice(0).map((lock) => lock.release()));
  const stop = () => Promise.all(started.splice(0).map((cluster) => cluster.close()));
  beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'chorale-state-'))));
  afterEach(async () => {
    await unlock();
    await stop();
    lines.length = 0;
    rmSync(directory, { recursive: true });
  });

  async function claim(
    nodeId: number,
    listed = [nodeId],
    kind: Claimant['kind'] = 'daemon',
    cluster = 'lab',
    uuid?: string,
  ) {
    const claimant = { directory, owner: { cluster, nodeId, name: `n${nodeId}`, ...(uuid && { uuid }) }, kind, listed };
    locks.push(
      await claimStateDirectory(claimant, { enabled: () => true, log: (_severity, line) => void lines.push(line) }),
    );
  }

  /** Leaves the log of node 1 without a record of its owner, as earlier releases do. */
  async function storeLog(nodes: number[], isUsed = true): Promise<void> {
    const cluster = new JournalCluster({ nodes });
    for (const node of nodes) cluster.start(node);
    await cluster.until(() => cluster.durability(1).status.state === 'serving', 'service');
    if (isUsed) await cluster.settled(new JournalHistory(expect.fail).append(cluster.client(1), { text: 'a' }));
    else await cluster.leave(nodes.at(-1)!);
    await cluster.run(500);
    mkdirSync(join(directory, 'journal.node1.durable'));
    for (const [path, bytes] of cluster.disk(1).volume.contents())
      writeFileSync(join(directory, path.replace('/', '.node1.durable/')), bytes);
  }

  const logs = (): string[] => readdirSync(directory).filter((name) => name.endsWith('.durable'));

  for (const isUsed of [false, true]) {
    it(`${isUsed ? 'keeps a used' : 'drops an unused'} log when the cluster_uuid changes`, async () => {
      await storeLog([1, 2, 3], isUsed);
      for (const uuid of [undefined, 'first', 'first', 'second']) {
        expect(logs()).to.have.length(1);
        await claim(1, [1], 'daemon', 'lab', uuid);
        await unlock();
      }
      expect(logs()).to.have.length(Number(isUsed));
    });
  }

  it('has one user for each node, and no other beside an embedded node', async () => {
    await claim(1, [1, 2]);
    await claim(2, [1, 2]);
    expect(await refusal(claim(1))).to.include('StateDirectoryInUse');
    expect(await refusal(claim(3, [3], 'embedded'))).to.include('StateDirectoryInUse');
    await unlock();
    await claim(3, [3], 'embedded');
    expect(await refusal(claim(1, [], 'satellite'))).to.include('StateDirectoryInUse');
  });

  it('is locked again when it was emptied, and never written again once another node has taken it', async () => {
    const empty = (): void =>
      readdirSync(directory).forEach((name) => rmSync(join(directory, name), { recursive: true }));
    await claim(1);
    const disk = new DirectoryDisk(join(directory, 'files'), locks[0]!.hold);
    const write = (name: string) =>
      new Promise((resolve) =>
        disk.submit({ op: 'write', name, offset: 0, parts: [Uint8Array.of(1)] }, ({ error }) => resolve(error)),
      );
    empty();
    expect(await write('a')).to.equal(undefined);
    expect(await refusal(claim(1))).to.include('StateDirectoryInUse');
    empty();
    await claim(1);
    expect(await write('b')).to.include('another node or command uses');
    await unlock();
    expect(await write('c')).to.include('another node or command uses');
    disk.release();
  });

  it('is used with a warning on a file system without locks', async () => {
    const native = loadNative();
    const { flock } = native;
    native.flock = () => {
      throw Object.assign(new Error('No locks available'), { syscall: 'flock' });
    };
    await claim(1).finally(() => (native.flock = flock));
    await locks[0]!.hold();
    expect(lines.join()).to.match(/cannot lock .*No locks available/);
  });

  it('accepts any id and cluster while its durable state is unused', async () => {
    await storeLog([1, 2, 3], false);
    await claim(1, [1, 2, 3]);
    await unlock();
    await claim(7, [2, 3, 7]);
    await unlock();
    expect(logs()).to.have.length(1);
    await claim(1, [1], 'daemon', 'other');
    expect(logs()).to.deep.equal([]);
    expect(lines).to.deep.equal([]);
  });

  it('is refused to another node of its cluster, unless that shares it with the owner', async () => {
    await storeLog([1, 2, 3]);
    expect(await refusal(claim(7, [2, 3, 7]))).to.include('know it by that id');
    expect(await refusal(claim(2, [1, 2, 3]))).to.include('still in the configuration');
    writeFileSync(join(directory, 'ringid_2'), '');
    await claim(2, [1, 2, 3]);
    await claim(1, [1, 2, 3]);
    await claim(3, [1, 2, 3]);
    expect([logs(), lines]).to.deep.equal([['journal.node1.durable'], []]);
  });

  it('follows a renamed cluster, and is refused to a cluster of other nodes', async () => {
    await storeLog([1]);
    await claim(1);
    expect(await refusal(claim(2))).to.include('that node is running');
    await unlock();
    await claim(1, [1], 'daemon', 'renamed');
    await unlock();
    expect(lines.join()).to.include('takes over the state of node 1 (n1) of cluster "lab"');
    expect(await refusal(claim(2))).to.include('it belongs to another cluster');
    rmSync(/remove (\S+)\./.exec(await refusal(claim(1, [1, 2, 3])))![1]!);
    await claim(1, [1, 2, 3]);
  });

  it('is not taken for empty if a log cannot be listed', async () => {
    symlinkSync('unmounted/log', join(directory, 'journal.node1.durable'));
    expect(await refusal(claim(2))).to.match(/it cannot be read \(ENOENT.*check its permissions/);
  });

  it('recommends neither of two states, because one may be out of date', async () => {
    await storeLog([1]);
    cpSync(join(directory, 'journal.node1.durable'), join(directory, 'journal.node2.durable'), { recursive: true });
    expect(await refusal(claim(3)))
      .to.match(/node1\.durable.*node2\.durable.*used last/)
      .and.not.to.include('--node 1');
    rmSync(join(directory, 'journal.node2.durable'), { recursive: true });
    await claim(3);
  });

  it('is adopted whole after a crash between two services', async () => {
    await storeLog([1]);
    cpSync(join(directory, 'journal.node1.durable'), join(directory, 'first.node2.durable'), { recursive: true });
    writeFileSync(join(directory, 'owner_2'), JSON.stringify({ cluster: 'lab', nodeId: 2, name: 'n2', formerId: 1 }));
    await claim(2);
    expect(logs()).to.deep.equal(['first.node2.durable', 'journal.node2.durable']);
    expect(readFileSync(join(directory, 'owner_2'), 'utf8')).not.to.include('formerId');
  });

  it('stops the start of a daemon that is not its only user, or cannot read what it has stored', async () => {
    const system = [`state_dir: ${directory}`, 'sched_rr: no', 'rehearsal: no'];
    const cluster = await TestCluster.make({
      system,
      quorum: ['provider: corosync_votequorum'],
      services: ['chorale/rgmanager', 'chorale/fence'],
    });
    const start = () => run(CHORALED, ['-f', ...cluster.daemonArguments(1)], cluster.env);
    try {
      await claim(1);
      const { code, stderr } = await start();
      expect([code, readdirSync(directory)], stderr).to.deep.equal([16, ['lock', 'lock_1', 'owner_1']]);
      await unlock();
      for (const name of ['lease_1', 'clustermap.node1.keys-test', 'rgmanager.flags']) {
        symlinkSync('unmounted/file', join(directory, name));
        expect((await start()).stderr)
          .to.include(`${name} cannot be read`)
          .and.not.to.include('bug:');
        rmSync(join(directory, name));
      }
    } finally {
      await cluster.close();
    }
  });

  describe('of an embedded node', () => {
    /** From the build, whose thread loads the bundle. */
    async function start(options: StartNodeOptions): Promise<EmbeddedCluster> {
      const { startNode } = (await import(
        new URL('../../../../dist/core/features/coordination/client/index.js', import.meta.url).href
      )) as typeof Chorale;
      const cluster = await startNode({ log: (line) => lines.push(line), stateDir: directory, ...options });
      started.push(cluster);
      return cluster;
    }

    it('keeps the data and the growing tokens of a lone node under any name', async () => {
      let last = 0;
      for (const [count, options] of [{}, { nodes: { a: '127.0.0.1' } }, {}].entries()) {
        const cluster = await start(options);
        expect(await cluster.map.list('')).to.have.length(count);
        await cluster.map.set(`key${count}`, 1);
        const token = await cluster.withLock('l', (lock) => lock.token);
        expect(token).to.be.above(last);
        last = token;
        await stop();
      }
      expect(logs()).to.deep.equal(['coordination.node1.durable']);
    });

    it('is refused to a renamed member, with remedies that work', async () => {
      const port = reservePort();
      // Leases would expire on a busy machine.
      const totem = { host_timeout: 2000 };
      const both = (nodes: NonNullable<StartNodeOptions['nodes']>) =>
        Object.keys(nodes).map((name, at) => start({ name, nodes, port, totem, stateDir: join(directory, `${at}`) }));
      const chorale = (command: string) =>
        run(CHORALE, command.replace('FILE', join(directory, 'backup')).split(' '), { CHORALE_RUN_DIR: directory });
      const color = async (all: Promise<EmbeddedCluster>[]) =>
        (await (await Promise.all(all))[0]!.map.get('color')).value;
      await (await Promise.all(both({ a: '127.0.0.1', b: '127.0.0.2' })))[0]!.map.set('color', 'red');
      await stop();
      const renamed = { c: '127.0.0.1', d: '127.0.0.2' };
      const texts = await Promise.all(both(renamed).map(refusal));
      const [ids, backups, restores] = [/id: (\d+)/, /"chorale (backup .*?)"/, /"chorale (restore .*?)"/].map(
        (pattern) => texts.map((text) => pattern.exec(text)![1]!),
      ) as [string[], string[], string[]];
      const withOldIds = {
        c: { id: Number(ids[0]), address: renamed.c },
        d: { id: Number(ids[1]), address: renamed.d },
      };
      expect(await color(both(withOldIds))).to.equal('red');
      expect((await chorale(restores[0]!)).stderr).to.include('another node or command uses');
      await stop();
      for (const command of [backups[0]!, ...restores]) expect((await chorale(command)).code).to.equal(0);
      expect(await color(both(renamed))).to.equal('red');
    });
  });
});
