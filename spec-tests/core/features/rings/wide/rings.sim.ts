import { expect } from 'chai';
import { CsErrorCode } from '../../../../../core/base/errors.js';
import { CpgClient, type CpgEvent } from '../../../../../core/services/cpg/client/client.js';
import { cpgPlugin } from '../../../../../core/services/cpg/index.js';
import { widePlugin } from '../../../../../core/features/rings/wide/index.js';
import { INITIAL_WINDOWS_BYTES, MAX_NODE_PROCESSES } from '../../../../../core/features/rings/wide/limits.js';
import { SimulatedRings, type SimulatedRingsOptions } from '../../../../support/sim/rings.js';
import { VirtualClock } from '../../../../../core/sdk/testing/virtual-clock.js';
import { quorumPlugins } from '../../../../plugins/ais/quorum-plugins.js';
import { QUICK_RING } from '../../../../system/sim/cluster-run.js';
import { checkWideGroups } from './checker.js';
import { Member } from './member.js';

describe('wide groups', function () {
  this.timeout(60_000);
  let rings: SimulatedRings;
  let all: Member[];

  function create(options: Partial<SimulatedRingsOptions> = {}): void {
    all = [];
    rings = new SimulatedRings({
      rings: { a: [1, 2, 3], b: [11, 12, 13] },
      candidates: [1, 2, 11, 12],
      wide: ['news*', 'locks'],
      parameters: QUICK_RING,
      ...options,
    });
    rings.start();
  }

  async function join(group: string, ...nodeIds: number[]): Promise<Member[]> {
    const members = nodeIds.map((nodeId) => new Member(rings, all, nodeId, group));
    await rings.until(() => members.every((member) => member.join() && member.members.length > 0), 'the joins');
    await rings.run(50);
    return members;
  }

  const changesOf = ({ changes }: Member): string[] =>
    changes.flatMap(({ left, joined }) => [...left, ...joined].map(({ nodeId, reason }) => `${nodeId} ${reason}`));

  afterEach(() => rings.close());

  it('are those that the list names, also with the NUL of a C string', async () => {
    create();
    await rings.connected();
    const sizes: number[] = [];
    for (const name of ['news', 'news.eu', 'locks', 'locks\0', 'locks2', 'new']) {
      sizes.push((await join(name, 3, 13))[0]!.members.length);
    }
    expect(sizes).to.deep.equal([2, 2, 2, 2, 1, 1]);
  });

  it('go on on both sides while a ring is cut off, and merge without replaying anything', async () => {
    create();
    await rings.connected();
    const [a, b] = (await join('news', 3, 13)) as [Member, Member];
    rings.backbone.partition([1, 2]);
    await rings.connected([1, 2, 3]);
    await rings.connected([11, 12, 13]);
    a.send();
    await rings.run(100);
    rings.backbone.partition([]);
    await rings.connected();
    a.send();
    await rings.run(100);
    expect(changesOf(a).slice(-2)).to.deep.equal(['13 node down', '13 node up']);
    expect(changesOf(b).slice(-2)).to.deep.equal(['3 node down', '3 node up']);
    expect([a, b].map(({ messages }) => messages.map(({ number }) => number))).to.deep.equal([[1, 2], [2]]);
  });

  it('lose the members of a dead node as soon as its own ring has', async () => {
    create();
    await rings.connected();
    const [far] = (await join('news', 13, 3)) as [Member];
    rings.crash(3);
    await rings.until(() => rings.node(1).members.length === 2, 'the new ring');
    await rings.run(50);
    expect(changesOf(far).at(-1)).to.equal('3 node down');
  });

  it('lose nobody when both gateways are restarted in quick succession', async () => {
    create();
    await rings.connected();
    const [far] = (await join('news', 13, 3)) as [Member];
    const before = changesOf(far);
    for (const nodeId of [1, 2]) {
      await rings.leave(nodeId);
      rings.start(nodeId);
      await rings.until(() => rings.node(nodeId).members.length === 3, 'its return');
      await rings.run(20);
    }
    await rings.connected();
    expect(changesOf(far)).to.deep.equal(before);
  });

  for (const gateways of [
    [1, 11],
    [1, 12],
    [2, 12],
  ]) {
    it(`lose no message when the gateways ${gateways.join(' and ')} of two rings are killed at once`, async () => {
      create();
      await rings.connected();
      const members = await join('news', 3, 13);
      for (let round = 0; round < 20; round++) {
        for (const member of members) member.send();
        await rings.run(1);
        if (round === 10) for (const nodeId of gateways) rings.crash(nodeId);
      }
      await rings.until(() => members.every(({ messages }) => messages.length === 40), 'all messages');
      expect(members.flatMap(changesOf).join()).not.to.include('down');
    });
  }

  for (const candidates of [[1, 2], [1]]) {
    it(`let the programs of a resumed gateway join once, if its ring has ${candidates.length}`, async () => {
      create({ candidates: [...candidates, 11, 12] });
      await rings.connected();
      const [far] = (await join('news', 13, 1, 3)) as [Member];
      rings.pause(1);
      await rings.run(6000);
      const before = changesOf(far).length;
      rings.pause(1, false);
      await rings.run(6000);
      expect(changesOf(far).slice(before)).to.have.members(
        candidates.length === 2 ? ['1 node up'] : ['1 node up', '3 node up'],
      );
    });
  }

  it('lose no message when a restarted gateway joins the backbone before its ring, which is behind', async () => {
    create();
    await rings.connected();
    const [sender, receiver] = (await join('news', 3, 13)) as [Member, Member];
    const ring = rings.ringOf(12);
    await rings.leave(12);
    await rings.connected();
    ring.partition([12]);
    rings.start(12);
    await rings.until(() => rings.status(12).role !== 'member', 'the gateway');
    ring.conditions.begin({ kind: 'delay', leastMs: 15 });
    for (let count = 0; count < 25; count++) {
      sender.send(60_000);
      await rings.run(2);
    }
    await rings.until(() => rings.status(12).rings.length === 2, 'the backbone');
    ring.partition([]);
    rings.node(11).reform();
    await rings.until(() => rings.node(12).members.length === 3, 'the ring');
    expect(receiver.messages.length).to.be.below(sender.sent.length);
    await rings.until(() => receiver.messages.length === sender.sent.length, 'all messages', 20_000);
  });

  it('say which nodes and rings lack a new list, and disconnect only the members of the group that changes', async () => {
    create();
    await rings.connected();
    const members = [...(await join('locks', 1, 11)), ...(await join('news', 1))];
    rings.configure(1, ['news*']);
    await rings.run(100);
    expect(
      rings
        .status(1)
        .conditions.map(({ text }) => text)
        .join(),
    ).to.include('set the same list on node 2, 3');
    for (const nodeId of [2, 3]) rings.configure(nodeId, ['news*']);
    await rings.run(100);
    expect(
      rings
        .status(13)
        .conditions.map(({ text }) => text)
        .join(),
    ).to.include('ring a has another list');
    expect(members.map(({ isAlive }) => isAlive)).to.deep.equal([false, true, true]);
    for (const nodeId of [11, 12, 13]) rings.configure(nodeId, ['news*']);
    await rings.run(100);
    expect(rings.nodeIds.flatMap((nodeId) => rings.status(nodeId).conditions.map(({ text }) => text))).to.deep.equal(
      [],
    );
  });

  it('do not delay the local messages of the active gateway, however many there are', async () => {
    create();
    await rings.connected();
    const [sender] = (await join('news', 3, 13)) as [Member];
    const [local] = (await join('local', rings.status(13).active)) as [Member];
    rings.ringOf(13).conditions.begin({ kind: 'delay', leastMs: 2 });
    for (let round = 0; round < 40; round++) {
      sender.send(50_000);
      if (round === 15) local.send();
      await rings.run(2);
    }
    expect(rings.status(local.nodeId).downBacklogBytes).to.be.above(1 << 20);
    expect(local.returned).to.equal(1);
  });

  it('go on among the nodes of a ring that has lost both gateways', async () => {
    create({ rings: { a: [1, 2, 3, 4], b: [11, 12] } });
    await rings.connected();
    const [a, other] = (await join('news', 3, 4, 11)) as [Member, Member];
    const before = changesOf(other).length;
    a.send();
    rings.crash(1);
    rings.crash(2);
    await rings.connected([3, 4]);
    expect(rings.status(3)).to.include({ state: 'alone', active: 0, role: 'member' });
    await rings.run(100);
    expect(changesOf(other).slice(before)).to.deep.equal(['11 node down']);
    expect(other.messages).to.deep.equal(a.sent);
  });

  it('carry the lists and the fragments of chorale/cpg', async () => {
    create({ hasPromises: true });
    await rings.connected();
    const [sender, receiver] = [3, 13].map(
      (nodeId) =>
        new CpgClient(rings.node(nodeId).connect('cpg'), { clock: new VirtualClock(rings.scheduler, 1), pid: nodeId }),
    ) as [CpgClient, CpgClient];
    const large = Uint8Array.from({ length: 1_100_000 }, (_, at) => at % 251);
    const got: Uint8Array[] = [];
    const work = (async () => {
      await receiver.join('news');
      await sender.join('news');
      const events = receiver.events() as AsyncIterable<CpgEvent>;
      await Promise.all([sender.multicast('a'), sender.multicast(large, { safe: true }), sender.multicast('')]);
      for await (const event of events) {
        if (event.kind === 'message' && got.push(event.data) === 3) return;
      }
    })();
    await rings.until(() => got.length === 3, 'the messages');
    await work;
    expect(got.map(({ length }) => length)).to.deep.equal([1, large.length, 0]);
    expect(Buffer.compare(got[1]!, large)).to.equal(0);
  });

  it('hold a sender back while the backbone is down, without delaying local groups', async () => {
    create();
    await rings.connected();
    const members = await join('news', 3, 13);
    const [local] = (await join('local', 3)) as [Member];
    rings.crash(12);
    for (let tries = 0; tries < 30; tries++) {
      members[0]!.send(90_000);
      await rings.run(10);
    }
    const window = INITIAL_WINDOWS_BYTES / rings.nodeIds.length;
    expect(rings.status(3).sendingBytes).to.be.within(window, window + 100_000);
    local.send();
    await rings.run(5);
    expect([local.returned, members[0]!.returned]).to.deep.equal([1, 0]);
    await rings.until(() => members[1]!.messages.length === members[0]!.sent.length, 'all messages');
    await rings.run(50);
    checkWideGroups(members, (property, text) => expect.fail(`${property}: ${text}`));
  });

  it('refuse a join beyond the limit of a node', async () => {
    create({ rings: { a: [1] }, candidates: [] });
    await rings.connected();
    const members = Array.from({ length: MAX_NODE_PROCESSES + 1 }, (_, at) => new Member(rings, all, 1, `news${at}`));
    await rings.until(() => members.every(({ joinError }) => joinError !== CsErrorCode.ERR_TRY_AGAIN), 'the answers');
    expect(members.slice(-2).map(({ joinError }) => joinError)).to.deep.equal([
      CsErrorCode.OK,
      CsErrorCode.ERR_TOO_MANY_GROUPS,
    ]);
    expect(rings.lines.at(-1)).to.include('which is the limit');
    members[0]!.exit();
    expect(new Member(rings, all, 1, 'news').joinError).to.equal(CsErrorCode.OK);
  });

  it('do not mix with the local group of a node that has none, or names another ring', async () => {
    create({
      rings: { a: [1, 2, 3, 4], b: [11, 12] },
      plugins: (nodeId, options) => [
        cpgPlugin(),
        ...(nodeId === 3 ? [] : [widePlugin(nodeId === 4 ? { ...options, ring: 'x' } : options)]),
      ],
    });
    await rings.connected([1, 2, 11, 12]);
    const members = await join('news', 1, 3, 4, 11);
    rings.node(1).reform();
    await rings.run(500);
    for (const member of members) member.send();
    await rings.run(100);
    const senders = members.map(({ messages }) => messages.map(({ sender }) => sender.nodeId).sort((x, y) => x - y));
    expect(senders).to.deep.equal([[1, 11], [3], [4], [1, 11]]);
    expect(members.map((member) => member.members.length)).to.deep.equal([2, 1, 1, 2]);
    expect(rings.status(1).excluded).to.deep.equal([{ nodeId: 4, reason: 'its rings.name is "x"' }]);
  });

  it('tell which part of a split ring is quorate', async () => {
    const votes = (first: number) => new Map([0, 1, 2].map((at) => [first + at, 1]));
    create({
      plugins: (nodeId, options) => [
        ...quorumPlugins(nodeId, votes(nodeId < 10 ? 1 : 11)),
        cpgPlugin(),
        widePlugin(options),
      ],
    });
    await rings.connected();
    rings.ringOf(1).partition([1]);
    rings.backbone.partition([2]);
    await rings.connected([1, 11, 12, 13]);
    await rings.run(1500);
    expect(rings.status(13).rings).to.deep.equal([
      { name: 'a', nodes: [1], gateways: [1], quorate: false, processes: 0 },
      { name: 'b', nodes: [11, 12, 13], gateways: [11, 12], quorate: true, processes: 0 },
    ]);
  });
});
