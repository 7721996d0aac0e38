import { expect } from 'chai';
import { masterKey, satelliteKey } from '../../../../core/base/satellite-keys.js';
import type { Stream } from '../../../../core/base/streams.js';
import { CsErrorCode } from '../../../../core/base/errors.js';
import { sodiumCipher } from '../../../../core/platform/sodium-cipher.js';
import { EntryWriter } from '../../../../core/features/satellites/link/entries.js';
import { Wish, encryptHello } from '../../../../core/features/satellites/link/handshake.js';
import { NOWHERE } from '../../../../core/replication/order-log/place.js';
import { MASTER, PORT, RULES, World, hostOf, word, type TestParent } from './world.js';

const NEXT_MASTER = masterKey(sodiumCipher, new Uint8Array(256).fill(0x42));

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const key = (name: string, value?: string) => ({
  key: name,
  type: 11,
  ...(value !== undefined && { value: bytes(value) }),
});
const logOf = ({ reports }: TestParent): string =>
  reports.flatMap((report) => (report.kind === 'log' ? [report.text] : [])).join('\n');

/** Somebody who connects and writes this. */
function foreign(
  world: World,
  parent: number,
  greeting: Uint8Array,
  host = '10.9.9.9',
): { ended: string; got: number } {
  const seen = { ended: '', got: 0 };
  const stream: Stream = world.streams.of(host).connect(
    { host: hostOf(parent), port: PORT },
    {
      opened: () => stream.write(greeting),
      received: ({ length }) => (seen.got += length),
      ended: (why) => (seen.ended = why),
    },
  );
  return seen;
}

describe('a satellite whose parent runs a release before 0.7.0', () => {
  it('takes nothing from it, names the remedy, and goes to another parent or waits for the upgrade', () => {
    const world = new World();
    const old = world.parent(1);
    old.server.order({ kind: 'keys', isFull: true, news: [key('totem.old', '1')] });
    world.parent(2);
    const [lonely, other] = [world.satellite(1001, [1]), world.satellite(1002, [1, 2], { prefers: () => true })];
    world.run(10_000);
    expect([lonely.keys.size, lonely.quorate, other.satellite.linkStatus.parent]).to.deep.equal([0, [], 2]);
    for (const { log } of [lonely, other])
      expect(log.join('\n')).to.include('node 1 runs a release before 0.7.0: upgrade it to 0.7.0 first');
    expect(old.reports.filter(({ kind }) => kind === 'attach')).to.have.length(2);
    old.order({ kind: 'keys', isFull: true, news: [] });
    world.run(30_000);
    expect(lonely.satellite.quorate).to.equal(true);
  });
});

describe('the server of satellites', () => {
  it('tells a satellite all there is, then what changes, and again all after another parent', () => {
    const world = new World();
    const parent = world.parent(1);
    parent.order({ kind: 'keys', isFull: true, news: [key('totem.a', '1'), key('totem.b', '2')] });
    const { keys, quorate } = world.satellite(1001, [1, 2]);
    world.run(500);
    expect([...keys.keys()].filter((name) => name.startsWith('totem.'))).to.deep.equal(['totem.a', 'totem.b']);
    expect(quorate.map((one) => one.quorate)).to.deep.equal([false, true]);
    parent.order({ kind: 'keys', isFull: false, news: [key('totem.a'), key('totem.c', '3')] });
    world.run(50);
    expect([...keys.keys()].filter((name) => name.startsWith('totem.'))).to.deep.equal(['totem.b', 'totem.c']);
    const other = world.parent(2);
    other.order({ kind: 'keys', isFull: true, news: [key('totem.d', '4')] });
    world.streams.crash(hostOf(1));
    parent.server.close();
    world.run(1000);
    expect([...keys.keys()].filter((name) => name.startsWith('totem.'))).to.deep.equal(['totem.d']);
  });

  it('changes the key of its feed for a new link, so that a restored snapshot does not go on with used nonces', () => {
    const world = new World();
    const parent = world.parent(1);
    const feedKey = (): Uint8Array => parent.server['feed']['encryptor'].key;
    const first = world.satellite(1001, [1]);
    world.run(1500);
    const before = feedKey();
    const second = world.satellite(1002, [1]);
    world.run(500);
    expect(feedKey()).to.not.deep.equal(before);
    parent.order({ kind: 'keys', isFull: false, news: [key('totem.a', '1')] });
    world.run(50);
    expect([first, second].map(({ keys }) => keys.has('totem.a'))).to.deep.equal([true, true]);
  });

  it('carries values of any size and thousands of keys in frames of a bounded size', () => {
    const world = new World();
    const parent = world.parent(1);
    const news = Array.from({ length: 5000 }, (_, i) => key(`nodelist.${i}`, 'x'.repeat(i % 500)));
    parent.order({ kind: 'keys', isFull: true, news: [...news, key('totem.long', 'y'.repeat(500_000))] });
    const { keys } = world.satellite(1001, [1]);
    world.run(500);
    expect(keys.size).to.equal(5001 + 4);
    expect(keys.get('totem.long')).to.have.length(500_000);
  });

  it('sends who has no key away without an answer, whatever he writes', () => {
    const world = new World();
    const parent = world.parent(1);
    const own = sodiumCipher.keyPair();
    const hello = { run: 1, link: 1, wish: Wish.ANY, name: 'x', place: NOWHERE, resumes: false };
    const wrongKey = encryptHello(sodiumCipher, sodiumCipher.random(32), own, 1001, hello);
    const noSatellite = encryptHello(sodiumCipher, satelliteKey(sodiumCipher, MASTER, 5), own, 5, hello);
    const greetings = [bytes('GET / HTTP/1.1\r\n\r\n'), wrongKey, noSatellite, new Uint8Array(100_000)];
    const seen = greetings.map((greeting, i) => foreign(world, 1, greeting, `10.9.9.${i}`));
    const silent = foreign(world, 1, new Uint8Array(0));
    world.run(1000);
    for (const one of seen) expect(one).to.include({ got: 0, ended: 'the other side closed the connection' });
    expect(silent.ended).to.equal('');
    world.run(1100);
    expect(silent.ended).to.contain('closed');
    expect(logOf(parent)).to.contain('is not a satellite of this cluster: it uses another protocol');
    expect(parent.server.links.size).to.equal(0);
  });

  it('changes nothing for a greeting that somebody repeats: he cannot read the answer', () => {
    const world = new World();
    const parent = world.parent(1);
    const hello = { run: 9, link: 9, wish: Wish.ANY, name: 'x', place: NOWHERE, resumes: false };
    const greeting = encryptHello(
      sodiumCipher,
      satelliteKey(sodiumCipher, MASTER, 1001),
      sodiumCipher.keyPair(),
      1001,
      hello,
    );
    const { satellite } = world.satellite(1001, [1]);
    world.run(500);
    const seen = foreign(world, 1, greeting);
    world.run(2500);
    expect(seen.got).to.be.above(0);
    expect(parent.reports.filter(({ kind }) => kind === 'attach' || kind === 'detach')).to.have.length(1);
    expect(satellite.linkStatus.state).to.equal('live');
  });

  it('lets ten a second greet from one address, 64 at a time, and satellites come all the same', () => {
    const world = new World();
    const parent = world.parent(1);
    const from = Array.from({ length: 1000 }, (_, i) => foreign(world, 1, new Uint8Array(0), `10.8.0.${i % 20}`));
    world.run(100);
    expect(from.filter(({ ended }) => ended === '')).to.have.length(64);
    const { satellite } = world.satellite(1001, [1]);
    world.run(5000);
    expect(satellite.linkStatus.state).to.equal('live');
    expect(logOf(parent).split('\n').length).to.be.below(20);
  });

  it('refuses whom the rules refuse, also those who are there, and has a limit', () => {
    const world = new World();
    const rules = { master: MASTER, nodeIds: [[1000, 1999]] as const, refused: [], limit: 2 };
    const parent = world.parent(1, rules);
    const satellites = [1001, 1002].map((nodeId) => world.satellite(nodeId, [1]));
    world.run(100);
    const third = world.satellite(1003, [1]);
    world.run(1000);
    expect(third.log.join()).to.contain('it is at its satellite limit');
    parent.server.setRules({ ...rules, refused: [[1001, 1001]] });
    world.run(7000);
    expect(satellites.map(({ satellite }) => satellite.linkStatus.state)).to.deep.equal(['seeking', 'live']);
    expect(satellites[0]!.log.join()).to.contain("this nodeid is in the parent's satellites.refuse");
    expect(third.satellite.linkStatus.state).to.equal('live');
  });

  it('accepts a satellite while idle connections fill the table of handshakes', () => {
    const world = new World();
    const { server } = world.parent(1);
    const idle = Array.from({ length: 64 }, (_, i) => foreign(world, 1, new Uint8Array(0), `10.8.0.${i}`));
    world.run(100);
    world.satellite(1001, [1]);
    world.run(50);
    expect(server.links.size).to.equal(1);
    expect(idle.filter(({ ended }) => ended !== '')).to.have.length(1);
  });

  it('accepts both master keys during a rotation, and closes the links of a key that is removed', () => {
    const world = new World();
    const parent = world.parent(1);
    const old = world.satellite(1001, [1]);
    world.run(100);
    parent.server.setRules({ ...RULES, master: NEXT_MASTER, secondMaster: MASTER });
    const renewed = world.satellite(1002, [1], { key: satelliteKey(sodiumCipher, NEXT_MASTER, 1002) });
    const all = [old, renewed, world.satellite(1003, [1])];
    const states = (): string[] => all.map(({ satellite }) => satellite.linkStatus.state);
    world.run(100);
    expect(states()).to.deep.equal(['live', 'live', 'live']);
    expect(logOf(parent)).to.equal('');
    parent.server.setRules({ ...RULES, master: NEXT_MASTER.slice() });
    world.run(3000);
    expect(states()).to.deep.equal(['seeking', 'live', 'seeking']);
    expect(renewed.log).to.have.length(1);
    expect(logOf(parent)).to.contain('its master key is no longer configured');
  });

  for (const [what, change] of Object.entries({
    id: { refused: [[1001, 1001]] as const },
    key: { master: NEXT_MASTER },
  })) {
    it(`sends nothing to a satellite whose ${what} is revoked during its handshake`, () => {
      const world = new World();
      const { server, reports } = world.parent(1);
      const { keys, satellite } = world.satellite(1001, [1]);
      for (let step = 0; step < 10_000 && satellite.linkStatus.state !== 'live'; step++) world.run(0.01);
      expect([satellite.linkStatus.state, server.links.size]).to.deep.equal(['live', 0]);
      server.setRules({ ...RULES, ...change });
      world.run(1000);
      expect(reports.map(({ kind }) => kind)).to.not.include('attach');
      expect(keys.size).to.equal(0);
    });
  }

  it("has the others give up the feed's key at once when one is refused, also without news", () => {
    const world = new World();
    const { server } = world.parent(1);
    world.satellite(1001, [1]);
    const other = world.satellite(1002, [1]);
    world.run(100);
    const trusted = (): Uint8Array => other.satellite['link']!['reader']!['feed']!.key;
    const known = trusted();
    server.setRules({ master: MASTER, nodeIds: [[1000, 1999]], refused: [[1001, 1001]], limit: 1000 });
    world.run(100);
    expect(trusted()).to.not.deep.equal(known);
  });

  it('queues nothing for a satellite that does not read, and gives it the present state when it does', () => {
    const world = new World();
    const parent = world.parent(1);
    const { keys, satellite } = world.satellite(1001, [1]);
    world.run(100);
    world.streams.cut(hostOf(1), hostOf(1001));
    for (let i = 0; i < 40; i++) {
      parent.order({ kind: 'keys', isFull: false, news: [key('totem.much', `${i}`.repeat(50_000))] });
      world.run(20);
    }
    world.streams.mend(hostOf(1), hostOf(1001));
    world.run(1500);
    expect(world.streams.mostUnsent).to.be.below(500_000);
    expect(satellite.linkStatus.state).to.equal('live');
    expect(keys.get('totem.much')).to.deep.equal(bytes('39'.repeat(50_000)));
  });

  it('answers questions by number, four at a time', () => {
    const world = new World();
    const parent = world.parent(1);
    const { satellite } = world.satellite(1001, [1]);
    world.run(100);
    const errors: number[] = [];
    for (let i = 0; i < 6; i++) satellite.ask(7, new Uint8Array(4), (error) => errors.push(error));
    world.run(10);
    expect(errors).to.deep.equal([CsErrorCode.ERR_TRY_AGAIN, CsErrorCode.ERR_TRY_AGAIN]);
    for (const report of parent.reports) {
      if (report.kind === 'ask') parent.order({ ...report, kind: 'answer', error: CsErrorCode.OK, data: bytes('x') });
    }
    world.run(10);
    expect(errors.slice(2)).to.deep.equal([1, 1, 1, 1]);
  });

  it('ends a link on which something came that makes no sense, and no other', () => {
    const world = new World();
    const parent = world.parent(1);
    const [good, bad] = [1001, 1002].map((nodeId) => world.satellite(nodeId, [1]));
    world.run(100);
    const odd = new EntryWriter().add(33, (body) => body.u8(1));
    (bad!.satellite as unknown as { link: { send(entries: EntryWriter): void } }).link.send(odd);
    world.run(10);
    expect(logOf(parent)).to.contain('it sent a malformed message');
    expect(good!.log).to.have.length(1);
  });
});

describe('a satellite', () => {
  const quorateOf = ({ quorate }: { quorate: readonly { quorate: boolean }[] }): boolean[] =>
    quorate.map((one) => one.quorate);

  it('goes to the next parent in a moment when its own dies, and after three beats when it is silent', () => {
    for (const [silently, most] of [
      [false, 50],
      [true, 4500],
    ] as const) {
      const world = new World();
      for (const nodeId of [1, 2]) world.parent(nodeId);
      const it = world.satellite(1001, [1, 2]);
      world.run(500);
      const { parent } = it.satellite.linkStatus;
      world.streams.crash(hostOf(parent), silently);
      world.run(most);
      expect(it.satellite.linkStatus).to.include({ state: 'live', parent: 3 - parent });
    }
  });

  it('counts on quorum as long as its lease, which begins with the last beat that was answered', () => {
    const world = new World();
    const parent = world.parent(1);
    const it = world.satellite(1001, [1]);
    world.run(10_000);
    expect(quorateOf(it)).to.deep.equal([false, true]);
    parent.serves = false;
    const lostAt = world.scheduler.now;
    world.run(10_000);
    expect(quorateOf(it)).to.deep.equal([false, true, false]);
    expect(it.quorate.at(-1)!.at - lostAt).to.be.within(1900, 3500);
  });

  it('looks for a quorate parent as soon as its own is none, and its programs notice nothing', () => {
    const world = new World();
    const parents = [1, 2].map((nodeId) => world.parent(nodeId));
    const it = world.satellite(1001, [1, 2]);
    world.run(2000);
    const { parent } = it.satellite.linkStatus;
    const left = parents[parent - 1]!;
    left.serves = false;
    const status = { ringId: { representative: parent, seq: 8 }, members: [parent], quorum: word(false, [parent]) };
    left.order({ kind: 'status', status });
    world.run(6000);
    expect(it.satellite.linkStatus.parent).to.equal(3 - parent);
    expect(quorateOf(it)).to.deep.equal([false, true]);
  });

  it('stays at a parent without quorum if there is no other, and tells its programs after 3 s', () => {
    const world = new World();
    const parent = world.parent(1);
    const it = world.satellite(1001, [1]);
    world.run(2000);
    parent.serves = false;
    const status = { ringId: { representative: 1, seq: 8 }, members: [1], quorum: word(false, [1]) };
    parent.order({ kind: 'status', status });
    world.run(3100);
    expect(quorateOf(it)).to.deep.equal([false, true, false]);
    expect(it.satellite.linkStatus.state).to.equal('live');
  });

  it('knows all parents from one that answers', () => {
    const world = new World();
    const [first] = [1, 2, 3].map((nodeId) => world.parent(nodeId));
    const address = (nodeId: number) => ({ nodeId, satellites: nodeId, address: `${hostOf(nodeId)}:${PORT}` });
    first!.order({ kind: 'parents', parents: [1, 2, 3].map(address) });
    const it = world.satellite(1001, [1]);
    world.run(500);
    world.streams.crash(hostOf(1));
    first!.server.close();
    world.run(100);
    expect(it.satellite.linkStatus.parent).to.equal(2);
  });

  it('begins again in a new run when the cluster had given it up, also if it was about to go to another parent', () => {
    const world = new World();
    const [first, second] = [world.parent(1), world.parent(2)];
    let run = 0;
    let lost = 0;
    const tunnel = { isUsed: false, came: () => undefined, parentLost: () => lost++ };
    world.satellite(1001, [1], { run: () => ++run, tunnel });
    world.run(500);
    const address = `${hostOf(2)}:${PORT}`;
    first.order({ kind: 'parents', parents: [{ nodeId: 2, satellites: 0, address }] });
    first.order({ kind: 'move', moves: [{ satellite: 1001, to: 2 }] });
    first.order({ kind: 'givenUp', link: { nodeId: 1001, run: 1, link: 1 } });
    world.run(500);
    const runs = [first, second].flatMap(({ reports }) =>
      reports.flatMap((report) => (report.kind === 'attach' ? [report.link.run] : [])),
    );
    expect(runs).to.deep.equal([1, 2]);
    expect(lost).to.equal(1);
  });

  it('says goodbye, and is not waited for', () => {
    const world = new World();
    const { reports } = world.parent(1);
    const it = world.satellite(1001, [1]);
    world.run(500);
    it.satellite.leave();
    world.run(600);
    expect(it.satellite['link']).to.equal(undefined);
    expect(reports.filter(({ kind }) => kind === 'detach')).to.have.length(1);
    expect(reports.find(({ kind }) => kind === 'detach')).to.include({ graceful: true });
  });
});
