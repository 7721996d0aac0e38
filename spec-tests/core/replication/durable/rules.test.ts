import { expect } from 'chai';
import { SaError } from '../../../../core/sdk/index.js';
import { JournalCluster, TINY_LOG, type JournalClusterOptions } from './journal-cluster.js';
import { JOURNAL, Operations } from './journal.js';

describe('a durable service', () => {
  let cluster: JournalCluster;
  afterEach(() => cluster.close());

  async function begin(options: Partial<JournalClusterOptions> = {}, ...started: number[]): Promise<void> {
    const { nodes = [1, 2, 3] } = options;
    cluster = new JournalCluster({ nodes, quorum: {}, ...options });
    await cluster.together(...(started.length > 0 ? started : nodes));
  }

  /** The name and the text of the error with which a node refuses a change. */
  async function refusal(node: number): Promise<string> {
    const outcome = await cluster.append(node, 'refused').catch((error: unknown) => error);
    expect(outcome).to.be.instanceOf(SaError);
    return (outcome as SaError).message;
  }

  const statusOf = (node: number) => cluster.durability(node).status;
  const crash = (...nodes: number[]): void => nodes.forEach((node) => cluster.crash(node));

  function wipe(node: number): void {
    cluster.crash(node);
    cluster.disk(node).clear();
  }

  async function appendMany(node: number, count: number, bytes = 100): Promise<void> {
    const client = cluster.client(node);
    const lines = Array.from({ length: count }, (_, at) => ({ text: `many ${at}`, padding: 'x'.repeat(bytes) }));
    await cluster.settled(Promise.all(lines.map((line) => client.append(line))));
  }

  describe('with a majority', () => {
    it('answers only when a majority has the change on disk, and shows it no earlier', async () => {
      await begin();
      for (const node of [2, 3]) cluster.disk(node).trouble = 'hangs';
      const answer = cluster.client(1).append('a');
      await cluster.run(500);
      expect(cluster.engine(1).texts).to.deep.equal([]);
      cluster.disk(3).trouble = undefined;
      expect((await cluster.settled(answer)).length).to.equal(1);
      await cluster.run(10);
      expect(cluster.engine(2).texts).to.deep.equal(['a']);
    });

    it('keeps an answered change when the node that shared it dies and joins the other side', async () => {
      await begin();
      cluster.partition([1, 2], [3]);
      await cluster.together(1, 2);
      await cluster.append(1, 'a');
      crash(2);
      cluster.partition([1], [2, 3]);
      await cluster.together(2, 3);
      await cluster.append(3, 'b');
      cluster.partition();
      await cluster.together(1, 2, 3);
      expect(cluster.engine(1).texts).to.deep.equal(['a', 'b']);
    });

    it('keeps changes, deadlines and the order of revisions through a power loss, and releases the owners', async () => {
      await begin({ journal: () => ({ logLimits: TINY_LOG }) });
      await cluster.append(1, { text: 'owned', holds: true });
      await cluster.append(1, { text: 'timed', holds: 5000 });
      await appendMany(1, 60);
      const before = await cluster.append(2, 'last');
      crash(1, 2, 3);
      await cluster.together(3, 1);
      expect(statusOf(3).snapshotBytes).to.be.above(0);
      expect(await cluster.settled(cluster.client(3).read())).to.deep.equal(before);
      expect(cluster.engine(3).held).to.deep.equal(['timed']);
      expect((await cluster.append(3, 'next')).revision).to.be.above(before.revision);
      await cluster.until(() => cluster.engine(3).held.length === 0, 'the expiry', 5500);
    });

    it('carries the requests of the survivors through a failover', async () => {
      await begin();
      const client = cluster.client(1);
      const answers = ['a', 'b', 'c'].map((text) => client.append(text));
      await cluster.run(0.3);
      crash(3);
      const later = [client.append('d'), client.read()];
      const lengths = (await cluster.settled(Promise.all([...answers, ...later]))).map(({ length }) => length);
      expect(lengths).to.deep.equal([1, 2, 3, 4, 4]);
      expect(cluster.engine(1).seen.mayServe).to.equal(true);
    });

    for (const [name, options] of [
      ['with votequorum', {}],
      ['without a quorum provider', { quorum: undefined as never }],
    ] as const) {
      it(`refuses a minority, ${name}, and tells when the outcome is unknown`, async () => {
        await begin(options);
        await cluster.append(1, 'a');
        const client = cluster.client(1);
        cluster.partition([1], [2, 3]);
        const outcome = await cluster.settled(client.append('b').catch((error: SaError) => error.spec));
        expect(outcome).to.match(/ERR_TIMEOUT/);
        expect(cluster.engine(1).seen).to.include({ state: 'unavailable', mayServe: false });
        await cluster.together(1);
        expect(await refusal(1)).to.match(/ERR_TRY_AGAIN.*unavailable/);
        expect(await cluster.settled(client.read().catch((error: Error) => error.message))).to.match(/unavailable/);
        expect((await cluster.settled(client.call(Operations.readStale, null))).length).to.equal(1);
        expect(await cluster.settled(client.call(Operations.ping, null))).to.equal(1);
      });
    }

    it("follows the nodelist's votes", async () => {
      await begin({ votes: () => new Map([1, 2, 3].map((node) => [node, node === 1 ? 3 : 1])) });
      crash(2, 3);
      await cluster.together(1);
      expect((await cluster.append(1, 'a')).length).to.equal(1);
    });

    it('refuses a bad request on all nodes alike, also in the replay', async () => {
      await begin({ nodes: [1] });
      expect(await cluster.append(1, '').catch((error: Error) => error.message)).to.match(/needs a text/);
      await cluster.append(1, 'a');
      crash(1);
      await cluster.together(1);
      expect(cluster.engine(1).texts).to.deep.equal(['a']);
    });

    it('goes on when the service is restarted or unloaded on one node', async () => {
      await begin();
      await cluster.append(3, { text: 'owned', holds: true });
      cluster.node(3).host.restart(JOURNAL.name);
      await cluster.run(500);
      await cluster.append(3, 'a');
      expect(cluster.engine(3).held).to.deep.equal([]);
      cluster.node(3).host.unload(JOURNAL.name);
      expect((await cluster.append(1, 'b')).length).to.equal(3);
    });
  });

  describe('when a member is behind', () => {
    it('sends it the missing entries, or a snapshot if the log does not reach back', async () => {
      await begin({ journal: () => ({ logLimits: TINY_LOG }) });
      for (const [count, replacements] of [
        [3, 0],
        [100, 1],
      ] as const) {
        cluster.partition([1, 2], [3]);
        await cluster.together(1, 2);
        await appendMany(1, count);
        await cluster.run(50);
        cluster.partition();
        await cluster.together(1, 2, 3);
        expect(cluster.engine(3).tip).to.deep.equal(cluster.engine(1).tip);
        expect(cluster.engine(3).replacements).to.equal(replacements);
      }
    });

    for (const unstable of [false, true]) {
      it(`serves meanwhile, and goes on after an interruption (${unstable ? 'no' : 'a'} stable snapshot)`, async () => {
        await begin({ journal: () => ({ unstable, logLimits: { ...TINY_LOG, backlogBytes: 1 << 24 } }) });
        await appendMany(1, 30, 50_000);
        wipe(3);
        cluster.start(3);
        await cluster.until(() => /catching up/.test(statusOf(3).text), 'the catch-up');
        await cluster.append(2, 'meanwhile');
        expect(statusOf(3).text).to.match(/catching up/);
        cluster.node(2).reform();
        await cluster.append(1, 'later');
        await cluster.until(() => statusOf(3).counts, 'the end of the catch-up');
        expect(cluster.engine(3).tip).to.deep.equal(cluster.engine(1).tip);
      });
    }

    /** Node 3 has lost its disk, and has a part of a snapshot of 1.5 MB. Returns a function that awaits a fifth of it. */
    async function beginTransfer(nodes = [1, 2, 3]): Promise<() => Promise<void>> {
      await begin({ nodes, journal: () => ({ logLimits: { ...TINY_LOG, backlogBytes: 1 << 24 } }) });
      await appendMany(1, 30, 50_000);
      wipe(3);
      cluster.start(3);
      const delivered = (): number => cluster.node(3).ringCounters.ring.messagesDelivered;
      const receive = async (): Promise<void> => {
        while (!statusOf(3).counts && !/catching up/.test(statusOf(3).text)) await cluster.run(1);
        for (const enough = delivered() + 200; !statusOf(3).counts && delivered() < enough;) await cluster.run(0.2);
      };
      await receive();
      expect(statusOf(3).counts).to.equal(false);
      return receive;
    }

    it('completes a snapshot although no ring lasts long enough for it', async () => {
      const receive = await beginTransfer();
      let rings = 0;
      for (; rings < 20 && !statusOf(3).counts; rings++) {
        cluster.partition([1, 2], [3]);
        await cluster.append(2, `ring ${rings}`);
        await cluster.formed(3);
        cluster.partition();
        await receive();
      }
      expect(rings).to.be.within(3, 10);
      expect(cluster.engine(3).tip).to.deep.equal(cluster.engine(1).tip);
    });

    const interruptions: Record<string, () => Promise<void>> = {
      'has left': () => (crash(1), cluster.together(2, 3, 4, 5)),
      'has restarted': () => (crash(1), cluster.together(1, 2, 3, 4, 5)),
    };
    for (const [what, interrupt] of Object.entries(interruptions)) {
      it(`begins another snapshot if the sender ${what}`, async () => {
        await beginTransfer([1, 2, 3, 4, 5]);
        await interrupt();
        await cluster.append(2, 'later');
        await cluster.until(() => statusOf(3).counts, 'the end of the catch-up');
        await cluster.run(50);
        expect(cluster.engine(3).tip).to.deep.equal(cluster.engine(2).tip);
      });
    }

    it('sends nothing of the state at a failover', async () => {
      await begin();
      await appendMany(1, 20, 50_000);
      const delivered = cluster.node(1).ringCounters.ring.messagesDelivered;
      crash(3);
      await cluster.append(1, 'a');
      expect(cluster.node(1).ringCounters.ring.messagesDelivered - delivered).to.be.below(100);
    });

    it('sends a snapshot to a member that does not know the rules of the log', async () => {
      await begin({ journal: (node) => ({ generation: node === 3 ? 0 : 1 }) }, 1, 2);
      await cluster.append(1, 'a');
      expect(cluster.engine(1).seen.generation).to.equal(1);
      await cluster.together(1, 2, 3);
      expect(cluster.engine(3)).to.deep.include({ replacements: 1, texts: ['a'] });
      expect(cluster.engine(1).seen.generation).to.equal(0);
    });
  });

  describe('with a lost disk', () => {
    async function loseTheOnlyOtherCopy(lose: (node: number) => void): Promise<void> {
      await begin();
      await cluster.append(1, 'a');
      cluster.partition([1, 2], [3]);
      await cluster.together(1, 2);
      await cluster.append(1, 'b');
      await cluster.append(1, 'c');
      lose(2);
      cluster.partition([1], [2, 3]);
      await cluster.together(2, 3);
    }

    function damage(node: number): void {
      crash(node);
      for (const bytes of cluster.disk(node).volume.contents().values()) {
        const at = new TextDecoder('latin1').decode(bytes).indexOf('"b"');
        if (at > 0) bytes[at]! ^= 1;
      }
    }

    for (const lose of [wipe, damage]) {
      it(`does not count the node until it has caught up: ${lose.name}`, async () => {
        await loseTheOnlyOtherCopy(lose);
        expect(await refusal(3)).to.match(/waiting for node 1.*missing or damaged on node 2.*accept-loss journal/);
        expect(statusOf(3).warnings).to.have.length(1);
        cluster.partition();
        await cluster.together(1, 2, 3);
        crash(1);
        await cluster.together(2, 3);
        await cluster.append(2, 'd');
        expect(cluster.engine(2).texts).to.deep.equal(['a', 'b', 'c', 'd']);
      });
    }

    it('goes on when the operator accepts the loss, with higher revisions, and overwrites the node that returns', async () => {
      await loseTheOnlyOtherCopy(wipe);
      const lost = cluster.engine(1).tip;
      await cluster.together(1);
      expect(await cluster.acceptLoss(1)).to.match(/no quorum/);
      expect(await cluster.acceptLoss(2)).to.equal(undefined);
      expect(await cluster.acceptLoss(2)).to.match(/no loss to accept/);
      expect((await cluster.append(2, 'd')).revision).to.be.above(lost.revision + 1e9);
      cluster.partition();
      await cluster.together(1, 2, 3);
      expect(cluster.engine(1).texts).to.deep.equal(['a', 'd']);
    });

    it('needs no operator if the other half of two nodes is intact', async () => {
      await begin({ nodes: [1, 2] });
      await cluster.append(1, 'a');
      crash(1);
      wipe(2);
      await cluster.together(1, 2);
      expect(cluster.engine(2).texts).to.deep.equal(['a']);
    });

    it('waits for the operator on a single node whose log is damaged', async () => {
      await begin({ nodes: [1] });
      for (const text of 'abc') await cluster.append(1, text);
      damage(1);
      await cluster.together(1);
      expect(await refusal(1)).to.match(/damaged on node 1/);
      expect(await cluster.acceptLoss(1)).to.equal(undefined);
      expect(cluster.engine(1).texts).to.deep.equal(['a']);
    });

    /** Node 1 has the state 'old'. Nodes 2 and 3 serve the state 'new' of another cluster. */
    async function joinTwoClusters(): Promise<void> {
      await begin({}, 1, 2);
      await cluster.append(1, 'old');
      wipe(2);
      cluster.partition([1], [2, 3]);
      await cluster.together(2, 3);
      await cluster.append(2, 'new');
      cluster.partition();
      await cluster.together(1, 2, 3);
    }

    for (const [node, text] of [
      [1, 'old'],
      [2, 'new'],
    ] as const) {
      it(`keeps the state that the operator chooses when neither cluster can serve: ${text}`, async () => {
        await joinTwoClusters();
        crash(3);
        await cluster.together(1, 2);
        expect(await refusal(node)).to.match(/different clusters.*accept-loss --keep journal$/);
        expect(await cluster.acceptLoss(node, true)).to.equal(undefined);
        await cluster.together(1, 2);
        for (const member of [1, 2]) expect(cluster.engine(member).texts).to.deep.equal([text]);
      });
    }

    it('refuses the command if its effect would be the opposite of what the operator has asked for', async () => {
      await joinTwoClusters();
      expect(await cluster.acceptLoss(1, true)).to.match(/the other nodes are serving/);
      crash(3);
      await cluster.together(1, 2);
      expect(await cluster.acceptLoss(1)).to.match(/--keep/);
      wipe(3);
      await cluster.together(1, 2, 3);
      expect(await cluster.acceptLoss(3, true)).to.match(/different clusters/);
      expect(await cluster.acceptLoss(2, true)).to.equal(undefined);
      expect(cluster.engine(2).texts).to.deep.equal(['new']);
    });

    it('never overwrites the state of another cluster by itself', async () => {
      await joinTwoClusters();
      expect(await refusal(1)).to.match(/state of another cluster/);
      expect(cluster.engine(1).texts).to.deep.equal(['old']);
      await cluster.append(2, 'newer');
      expect(await cluster.acceptLoss(1)).to.equal(undefined);
      expect(cluster.engine(1).texts).to.deep.equal(['new', 'newer']);
    });
  });

  describe('with a failing disk', () => {
    for (const trouble of ['full', 'hangs'] as const) {
      it(`serves from memory, warns, and counts again afterwards: ${trouble}`, async () => {
        await begin({ journal: () => ({ logLimits: TINY_LOG }) });
        cluster.disk(1).trouble = trouble;
        for (let round = 0; round < 5; round++) await appendMany(1, 100);
        await cluster.until(() => statusOf(1).warnings.length > 0, 'the warning');
        expect(statusOf(1)).to.include({ state: 'serving', counts: false });
        expect(statusOf(1).warnings[0]).to.match(/does not count towards commits/);
        cluster.disk(1).trouble = undefined;
        crash(2);
        expect((await cluster.append(1, 'a')).length).to.equal(501);
      });
    }

    it('refuses changes, and still reads, while most disks are full', async () => {
      await begin();
      await cluster.append(1, 'a');
      for (const node of [2, 3]) cluster.disk(node).trouble = 'full';
      expect(await refusal(1)).to.match(/outcome is unknown: the disks/);
      expect(await refusal(1)).to.match(/ERR_NO_SPACE/);
      expect((await cluster.settled(cluster.client(2).read())).length).to.equal(1);
      cluster.disk(2).trouble = undefined;
      await cluster.run(5000);
      await cluster.append(1, 'b');
    });
  });

  describe('beside members without the service', () => {
    it('serves on a majority', async () => {
      await begin({ journal: (node) => (node === 2 ? undefined : {}) });
      expect((await cluster.append(3, 'a')).length).to.equal(1);
      crash(3);
      await cluster.together(1, 2);
      expect(await refusal(1)).to.match(/missing on node 2; .*, or start node 3$/);
    });

    it('otherwise names them, writes nothing and does not warn', async () => {
      await begin({ journal: (node) => (node === 1 ? {} : undefined) });
      expect(await refusal(1)).to.match(/ERR_NOT_SUPPORTED.*missing on nodes 2, 3/);
      expect(cluster.disk(1).volume.contents().size).to.equal(0);
      expect(statusOf(1).warnings).to.deep.equal([]);
    });
  });

  describe('when the nodelist changes', () => {
    let listed: number[];
    const options = { quorum: undefined as never, votes: () => new Map(listed.map((node) => [node, 1])) };
    const settled = (node: number) => cluster.until(() => cluster.durability(node).isSettled, 'the new voters');

    it('commits the new voters, after a new node has caught up', async () => {
      listed = [1];
      await begin(options, 1);
      await cluster.append(1, 'a');
      listed = [1, 2, 3];
      await cluster.together(1, 2, 3);
      await settled(1);
      expect(statusOf(1).voters).to.deep.equal([1, 2, 3]);
      listed = [2, 3];
      await settled(2);
      crash(1, 2, 3);
      await cluster.together(2, 3);
      expect((await cluster.append(2, 'b')).length).to.equal(2);
    });

    it('lets one of two nodes go on when the other is removed, but not one of three', async () => {
      for (const [nodes, state] of [
        [[1, 2], 'serving'],
        [[1, 2, 3], 'unavailable'],
      ] as const) {
        listed = [...nodes];
        await begin({ ...options, nodes });
        crash(...nodes.slice(1));
        await cluster.together(1);
        expect(statusOf(1).state).to.equal('unavailable');
        listed = [1];
        await cluster.run(2000);
        expect(statusOf(1).state).to.equal(state);
        cluster.close();
      }
    });

    it('replaces a dead node of two in one step', async () => {
      listed = [1, 2];
      await begin(options, 1, 2);
      await cluster.append(1, 'a');
      crash(2);
      listed = [1, 3];
      await cluster.together(1, 3);
      await settled(3);
      expect(statusOf(3).voters).to.deep.equal([1, 3]);
      expect(cluster.engine(3).texts).to.deep.equal(['a']);
    });

    it('lets unused nodes without a nodelist find each other', async () => {
      await begin({ ...options, votes: () => new Map() }, 1);
      cluster.partition([1], [2], [3]);
      await cluster.together(2);
      await cluster.append(2, 'a');
      cluster.partition();
      await cluster.together(1, 2, 3);
      await settled(1);
      expect(cluster.engine(1).texts).to.deep.equal(['a']);
      await cluster.until(() => statusOf(1).voters.length === 3, 'all as voters');
      crash(2, 3);
      await cluster.together(1);
      expect(await refusal(1)).to.match(/waiting for nodes 2, 3/);
    });
  });

  it('follows last_man_standing below a majority, and then waits for the last members', async () => {
    await begin({ nodes: [1, 2, 3, 4], quorum: { last_man_standing: 1, last_man_standing_window: 500 } });
    for (const node of [4, 3]) {
      crash(node);
      await cluster.run(4000);
    }
    await cluster.append(1, 'a');
    crash(1, 2);
    await cluster.together(2, 3, 4);
    expect(await refusal(3)).to.match(/waiting for node 1,/);
    await cluster.together(1, 2, 3, 4);
    expect(cluster.engine(4).texts).to.deep.equal(['a']);
  });

  /** Returns a function that puts the copy back. */
  function copyDisk(node: number): () => void {
    const { volume } = cluster.disk(node);
    const copy = [...volume.contents()].map(([path, bytes]) => [path, bytes.slice()] as const);
    return () => {
      volume.clear();
      for (const [path, bytes] of copy) volume.put(path, bytes);
    };
  }

  for (const [writer, old, witness] of [
    [1, 2, 3],
    [3, 1, 2],
    [2, 3, 1],
  ] as const) {
    it(`does not count an old copy of node ${old} that node ${witness} has seen it go beyond`, async () => {
      await begin();
      await cluster.append(writer, 'red');
      await cluster.run(200);
      const putBack = copyDisk(old);
      await cluster.append(writer, 'green');
      await cluster.run(3000);
      crash(witness);
      await cluster.append(writer, 'blue');
      crash(writer, old);
      putBack();
      await cluster.together(old, witness);
      expect(await refusal(witness)).to.match(
        new RegExp(`waiting for node ${writer},.*missing or damaged on node ${old}`),
      );
      await cluster.together(1, 2, 3);
      await cluster.append(old, 'black');
      expect(cluster.engine(old).texts).to.deep.equal(['red', 'green', 'blue', 'black']);
      crash(writer);
      await cluster.together(old, witness);
      await cluster.append(witness, 'white');
    });
  }

  it('remembers that its disk is an old copy when the node that knew is gone', async () => {
    await begin({ nodes: [1, 2, 3, 4, 5] });
    await cluster.append(1, 'red');
    await cluster.run(3000);
    crash(4, 5);
    const putBack = copyDisk(2);
    await cluster.append(1, 'green');
    await cluster.run(3000);
    crash(1, 2, 3);
    putBack();
    await cluster.together(2, 3);
    await cluster.run(1000);
    crash(2, 3);
    await cluster.together(2, 4, 5);
    expect(await refusal(4)).to.match(/waiting for nodes 1.*3,.*missing or damaged on node 2/);
  });

  it('keeps its files and stops serving if the others have gone on from an old copy of a disk', async () => {
    await begin();
    await cluster.append(1, 'a');
    await cluster.run(200);
    crash(3);
    const putBack = copyDisk(2);
    await cluster.append(1, 'only on node 1');
    await cluster.run(200);
    crash(1, 2);
    putBack();
    for (const line of ['b', 'c']) {
      crash(3);
      await cluster.together(2, 3);
      await cluster.append(2, line);
    }
    for (const line of ['d', 'e']) {
      crash(1);
      await cluster.together(1, 2, 3);
      expect(await refusal(1)).to.match(/node 1 has the state of another cluster or of a backup/);
      expect(cluster.engine(1).texts).to.deep.equal(['a', 'only on node 1']);
      await cluster.append(2, line);
    }
    expect(await cluster.acceptLoss(1)).to.equal(undefined);
    expect(cluster.engine(1).texts).to.deep.equal(['a', 'b', 'c', 'd', 'e']);
  });

  describe('with two_node', () => {
    const options = { nodes: [1, 2], quorum: { two_node: 1, wait_for_all: 0 } };

    it('goes on with a survivor, and makes a restarted node wait for it', async () => {
      await begin(options);
      expect(statusOf(1)).to.deep.include({ unanimous: true, voters: [1, 2] });
      crash(2);
      await cluster.formed(1);
      // Without a proof, node 1 could not restart alone.
      cluster.node(1).authority.acknowledge(2);
      await cluster.run(1000);
      // A change of the new epoch also stores that the epoch is committed.
      await cluster.append(1, 'a');
      crash(1);
      await cluster.together(2);
      expect(await refusal(2)).to.match(/waiting for node 1/);
      crash(2);
      await cluster.together(1);
      await cluster.append(1, 'b');
      await cluster.together(1, 2);
      crash(1);
      await cluster.formed(2);
      cluster.node(2).authority.acknowledge(1);
      await cluster.until(() => statusOf(2).state === 'serving', 'the failover');
      await cluster.append(2, 'c');
      expect(cluster.engine(2).texts).to.deep.equal(['a', 'b', 'c']);
    });

    it('does not trust a node that was paused', async () => {
      await begin(options);
      cluster.pause(2);
      await cluster.append(1, 'a');
      crash(1);
      await cluster.run(1000);
      cluster.resume(2);
      await cluster.run(3000);
      await cluster.together(2);
      expect(await refusal(2)).to.match(/waiting for node 1/);
    });

    it('goes on without a full disk', async () => {
      await begin(options);
      cluster.disk(2).trouble = 'full';
      await cluster.append(2, 'a');
      expect(statusOf(2).voters).to.deep.equal([1]);
      cluster.disk(2).trouble = undefined;
      await cluster.until(() => statusOf(2).counts, 'the disk counts again');
      expect(statusOf(1).voters).to.deep.equal([1, 2]);
    });

    it('takes changes on only one side of a partition', async () => {
      await begin(options);
      cluster.partition([1], [2]);
      await cluster.append(1, 'survives');
      await cluster.formed(2);
      await cluster.run(100);
      expect(await refusal(2)).to.match(/waiting for node 1, which may have gone on alone/);
      cluster.partition();
      await cluster.together(1, 2);
      expect(cluster.engine(2).texts).to.deep.equal(['survives']);
    });
  });
});
