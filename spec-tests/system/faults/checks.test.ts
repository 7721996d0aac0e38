import { expect } from 'chai';
import { activeAgain, twoCopies } from './amf-checks.js';
import { oneOrder } from './cpg-checks.js';
import { answers, queues, registers, servedMeanwhile } from './data-checks.js';
import { everyMessage } from './delivery-checks.js';
import type { Bounds, Calm, Copy, Entry, History, MapChange } from './history.js';
import { clusterMap } from './map-checks.js';
import { rotationsEnd, undisturbed } from './network-checks.js';
import { twoHolders, twoSides } from './quorum-checks.js';

const BOUNDS: Bounds = { detectionMs: 400, overlapMs: 100, wakingMs: 50, answerMs: 500 };

/** A history in which node 1, 2, 3 ... has one program each. */
function history(programs: readonly (readonly Entry[])[], more: Partial<History> = {}): History {
  const logs = programs.map((entries, i) => ({ node: i + 1, program: `p${i + 1}`, entries }));
  const faults = { calms: [], trials: [], harmless: [], pauses: [], waits: [], exits: [], crashes: [] };
  return { programs: logs, ...faults, copies: [], maps: [], ...more };
}

const calm = (from: number, to: number): Calm => ({ from, to, hasRecovered: true, fileKey: 'new', keys: [] });

/** What one program saw in the group: "a1" is message 1 of a, "-b" and "+b" its survivor who leaves and joins. */
function saw(stay: string, text: string): Entry[] {
  return text.split(' ').map((word) => {
    const who = word.slice(1);
    if (word.startsWith('-')) return { is: 'changed', at: 0, stay, members: [], joined: [], left: [who] };
    if (word.startsWith('+')) return { is: 'changed', at: 0, stay, members: [], joined: [who], left: [] };
    return { is: 'seen', at: 0, stay, from: word[0]!, number: Number(who) };
  });
}

const quorum = (at: number, members: readonly number[], quorate = true): Entry => ({
  is: 'quorum',
  at,
  quorate,
  ring: members.join(''),
  seq: at,
  members,
});
const lock = (is: 'held' | 'free', at: number): Entry => ({ is, at, lock: 'L' });
const register = (is: 'write' | 'read', value: string, from: number, to?: number): Entry => ({
  is,
  register: 'r',
  value,
  from,
  ...(to === undefined ? {} : { to }),
});

describe('the checks of the fault runs', () => {
  describe('messages of a group', () => {
    it('take one order that everybody shares, also if somebody was away', () => {
      const good = history([saw('a', 'a1 b1 a2 -b a3 a4 +b a5 b4'), saw('b', 'a1 b1 a2 -a b2 b3 +a a5 b4')]);
      expect(oneOrder(good)).to.deep.equal([]);
    });

    it('are not repeated', () => {
      expect(oneOrder(history([saw('a', 'b1 b2 b2')]))).to.deep.equal(['client a saw message 2 of b twice']);
    });

    it('are not reordered', () => {
      expect(oneOrder(history([saw('a', 'b1 b3 b2')]))).to.include('client a saw message 2 of b after 3');
      expect(oneOrder(history([saw('a', 'c1 d1'), saw('b', 'd1 c1')]))).to.include(
        'client a saw message 1 of c before 1 of d, client b the other way round',
      );
    });

    it('are not lost between members that stay', () => {
      expect(oneOrder(history([saw('a', 'b1 b3')]))).to.deep.equal([
        'client a saw message 3 of b after 1, and none between, though b stayed',
      ]);
      expect(oneOrder(history([saw('a', 'c1 d1 c2'), saw('b', 'c1 c2')]))).to.deep.equal([
        'client a saw message 1 of d between 1 of c and 2 of c, client b did not, though they were together all the while',
      ]);
    });

    it('may end differently for members that part', () => {
      expect(oneOrder(history([saw('a', 'a1 b1 a2 -b a3'), saw('b', 'a1 b1 b2 a2 -a b3')]))).to.deep.equal([]);
      expect(oneOrder(history([saw('a', 'a1 b1 a2 b3 -b a3'), saw('b', 'a1 b1 b2 a2 b3 -a')]))).to.have.length(2);
    });

    it('may end differently for a ring node and a satellite, if the satellite sees that node leave', () => {
      const check = (leaver: string): string[] =>
        oneOrder(history([saw('a', 'a1 a2 a3 -b'), saw('1004/1', `a1 b1 a2 a3 -${leaver}`)]));
      expect(check('a')).to.deep.equal([]);
      expect(check('c')).to.have.length(1);
      expect(check('b')).to.have.length(1);
    });

    it("may have a place on each side of a partition, if they are a satellite's", () => {
      const program = (stay: string, members: string[], ...senders: string[]): Entry[] => [
        { is: 'changed', at: 0, stay, members, joined: [], left: [] },
        ...senders.map((from): Entry => ({ is: 'seen', at: 0, stay, from, number: 1 })),
      ];
      const check = (one: string[], other: string[]): string[] =>
        oneOrder(history([program('a', one, '1004/1', '1005/1'), program('b', other, '1005/1', '1004/1')]));
      expect(check(['a'], ['b'])).to.deep.equal([]);
      expect(check(['a', 'b'], ['a', 'b'])).to.have.length(2);
    });

    it('come to their sender', () => {
      const sent: Entry = { is: 'sent', at: 0, stay: 'a', number: 2 };
      expect(oneOrder(history([[...saw('a', 'a1 a2'), sent]]))).to.deep.equal([]);
      expect(oneOrder(history([[...saw('a', 'a1'), sent]]))).to.deep.equal([
        'message 2 of a was taken by the service and never came, not even to its sender',
      ]);
      expect(oneOrder(history([[...saw('a', 'a1'), sent, { is: 'ended', at: 1, stay: 'a' }]]))).to.deep.equal([]);
    });

    it('have no order in which one comes before itself', () => {
      const odd = history([saw('p', 'x1 y1'), saw('q', 'y1 z1'), saw('r', 'z1 x1')]);
      expect(oneOrder(odd)).to.deep.equal(['there is no one order of the messages 1 of y, 1 of z, 1 of x']);
    });
  });

  describe("messages of a group's member", () => {
    const members = (at: number, names: string, left = ''): Entry => {
      return { is: 'changed', at, stay: 'a', members: [...names], joined: [], left: [...left] };
    };
    /** Sends message 1 at time 10, 2 at 20, and so on. */
    const sender: Entry[] = [
      { is: 'joined', at: 0, stay: 'b' },
      ...[1, 2, 3, 4].map((number): Entry => ({ is: 'sent', at: 10 * number, stay: 'b', number })),
    ];
    const check = (...entries: Entry[]): string[] =>
      everyMessage(history([[{ is: 'joined', at: 0, stay: 'a' }, ...entries], sender]));

    it('all arrive after its join', () => {
      expect(check(members(15, 'ab'), ...saw('a', 'b3 b4'))).to.deep.equal([]);
      expect(check(members(15, 'ab'), ...saw('a', 'b4'))).to.deep.equal([
        'client a never got message 3 of b, and did not see it leave',
      ]);
    });

    it('do not stop unless it leaves', () => {
      const begin = [members(0, 'ab'), ...saw('a', 'b1')];
      const missing = ['client a never got message 4 of b, and did not see it leave'];
      expect(check(...begin)).to.deep.equal(missing);
      expect(check(members(0, 'ab'))).to.deep.equal(missing);
      expect(check(...begin, members(50, 'a', 'b'), members(50, 'ab'))).to.deep.equal([]);
      expect(check(...begin, { is: 'ended', at: 50, stay: 'a' })).to.deep.equal([]);
    });

    it('do not follow its leave, and it is a member again in the end', () => {
      expect(check(members(0, 'ab'), members(5, 'a', 'b'), ...saw('a', 'b1'))).to.deep.equal([
        'client a got message 1 of b, which was not a member',
        'client a ends with the members a, but the group has a b',
      ]);
    });
  });

  describe('the cluster map', () => {
    const set = (change: string, result: MapChange['result'], addsKey = true): Entry => {
      return { is: 'set', change, addsKey, result, from: 1000, to: 1010 };
    };
    const check = (entries: Entry[], maps: string[], more: Partial<History> = {}): string[] =>
      clusterMap(history([entries], { maps: maps.map((map, i) => ({ node: i + 1, changes: [...map] })), ...more }));

    it('is the same on all nodes', () => {
      const changes = [set('x', 'acknowledged'), set('y', 'unknown'), set('z', 'refused')];
      expect(check(changes, ['xy', 'xy'])).to.deep.equal([]);
      expect(check(changes, ['x', 'x'])).to.deep.equal([]);
      expect(check(changes, ['xy', 'x'])).to.deep.equal(['the maps of nodes 1 and 2 differ in y']);
    });

    it('loses no acknowledged change, not even with a node that is killed at once', () => {
      const changes = [set('x', 'unknown'), set('x', 'acknowledged')];
      for (const exits of [[], [{ node: 2, at: 1500, isKill: true }]]) {
        expect(check(changes, [''], { exits })).to.deep.equal(['change x was acknowledged at 1.010 s and is lost']);
      }
    });

    it('has no change that was refused, or that nobody requested', () => {
      expect(check([set('x', 'refused')], ['xy'])).to.deep.equal([
        'change x was refused, and made all the same',
        'change y was made, but nobody requested it',
      ]);
    });

    it('shows its followers one order', () => {
      const changes = [...'xyz'].map((change) => set(change, 'acknowledged', false));
      const follower = (text: string): Entry[] => [...text].map((change) => ({ is: 'notified', at: 0, change }));
      expect(clusterMap(history([changes, follower('xyz'), follower('xz')]))).to.deep.equal([]);
      expect(clusterMap(history([changes, follower('xyz'), follower('zy')]))).to.deep.equal([
        'p2 saw change y before z, p3 the other way round',
      ]);
    });
  });

  describe('an application', () => {
    const copy = (node: number, from: number, to: number): Copy => ({ node, pid: from, from, to });

    it('has one copy, but for the promised time', () => {
      const check = (next: Copy): string[] => twoCopies(history([], { copies: [copy(1, 7, 1000), next] }), BOUNDS);
      expect(check(copy(2, 950, 2000))).to.deep.equal([]);
      expect(check(copy(1, 950, 2000))).to.have.length(1);
      expect(check(copy(2, 800, 2000))).to.deep.equal([
        'process 7 on node 1 and process 800 on node 2 were both active for 200 ms from 0.800 s on; at most 100 ms are promised',
      ]);
    });

    it('outlives a frozen host, but not its stopped daemon', () => {
      const check = (isFreeze: boolean): string[] => {
        const pauses = [{ node: 1, from: 100, to: 5000, isFreeze }];
        const copies = [copy(1, 0, 5020), copy(2, 1000, 9000)];
        return twoCopies(history([], { copies, pauses }), BOUNDS);
      };
      expect(check(true)).to.deep.equal([]);
      expect(check(false)).to.have.length(1);
    });

    it('is active after the faults, and while one lasts', () => {
      const periods = { calms: [calm(5000, 6000)], trials: [{ from: 1000, to: 3000, fault: 'pause 1' }] };
      const check = (to: number): string[] =>
        activeAgain(history([], { copies: [copy(1, 0, to)], ...periods }), BOUNDS);
      expect(check(5500)).to.deep.equal([]);
      expect(check(1200)).to.deep.equal([
        'no copy was active after the faults, from 5.000 s to 6.000 s',
        'no copy was active during "pause 1", from 1.500 s to 3.000 s',
      ]);
    });
  });

  it('want every key rotation to end with the key of the file alone', () => {
    const check = (sending: string, ...accepted: string[]): string[] =>
      rotationsEnd(history([], { calms: [{ ...calm(0, 1000), keys: [{ node: 2, sending, accepted }] }] }));
    expect(check('new', 'new')).to.deep.equal([]);
    expect(check('old', 'old')).to.have.length(1);
    expect(check('new', 'old', 'new')).to.deep.equal([
      'at 1.000 s node 2 sends with key new and accepts old, new; the file has new',
    ]);
  });

  it('want no new ring from a harmless fault, unless a node had no CPU', () => {
    const harmless = [{ from: 1000, to: 3000, fault: 'link 0 of 1 is down' }];
    const check = (at: number, waits: History['waits'] = []): string[] =>
      undisturbed(history([[quorum(at, [1, 2])]], { harmless, waits }), BOUNDS);
    expect(check(500)).to.deep.equal([]);
    expect(check(2000, [{ node: 1, from: 1700, to: 1900 }])).to.deep.equal([]);
    expect(check(2000, [{ node: 1, from: 1700, to: 1720 }])).to.deep.equal([
      'node 1 got ring 12 of 1 2 at 2.000 s, during "link 0 of 1 is down"',
    ]);
  });

  describe('quorum', () => {
    const cut = (toldAt: number): Entry[][] => [
      [quorum(0, [1, 2, 3]), quorum(1000, [1, 2])],
      [quorum(0, [1, 2, 3]), quorum(1000, [1, 2])],
      [quorum(0, [1, 2, 3]), quorum(toldAt, [3], false)],
    ];

    it('is on one side, but for the promised time', () => {
      expect(twoSides(history(cut(1090)), BOUNDS)).to.deep.equal([]);
      expect(twoSides(history(cut(1200)), BOUNDS)[0]).to.equal(
        'nodes 3 (ring 123 of 1 2 3) and 1 (ring 12 of 1 2) were both quorate for 200 ms from 1.000 s on; at most 100 ms are promised',
      );
    });

    it('is not counted while a node does not run', () => {
      const pauses = [{ node: 3, from: 500, to: 5000, isFreeze: false }];
      expect(twoSides(history(cut(5030), { pauses }), BOUNDS)).to.deep.equal([]);
      expect(twoSides(history(cut(5200), { pauses }), BOUNDS)).to.have.length(2);
    });

    it('is not counted while a node waits for a CPU, and each wait counts once', () => {
      const waits = [1000, 1050].map((from) => ({ node: 3, from, to: from + 100 }));
      expect(twoSides(history(cut(1240), { waits }), BOUNDS)).to.deep.equal([]);
      expect(twoSides(history(cut(1260), { waits }), BOUNDS)).to.have.length(2);
    });

    it('may reach the members of a new ring at different times', () => {
      const joined = history([[quorum(0, [1, 2]), quorum(2000, [1, 2, 3])], [], [quorum(1000, [1, 2, 3])]]);
      expect(twoSides(joined, BOUNDS)).to.deep.equal([]);
    });
  });

  describe('an exclusive lock', () => {
    it('has one holder on a ring, at any time', () => {
      const both = quorum(0, [1, 2]);
      const one = [both, lock('held', 1010), lock('free', 1020)];
      expect(twoHolders(history([one, [both, lock('held', 1021), lock('free', 1030)]]), BOUNDS)).to.deep.equal([]);
      expect(twoHolders(history([one, [both, lock('held', 1019), lock('free', 1030)]]), BOUNDS)).to.deep.equal([
        'p1 (node 1, ring 12) and p2 (node 2, ring 12) both had the lock L and were quorate for 1.0 ms from 1.019 s on; ' +
          'at most 0 ms are promised',
      ]);
    });

    it('may have one on each side of a partition, but only one who is quorate', () => {
      const cutOff = (toldAt: number): Entry[] => [quorum(0, [1, 2, 3]), lock('held', 10), quorum(toldAt, [1], false)];
      const next = [quorum(0, [1, 2, 3]), quorum(1000, [2, 3]), lock('held', 1010)];
      expect(twoHolders(history([cutOff(1100), next]), BOUNDS)).to.deep.equal([]);
      expect(twoHolders(history([cutOff(1200), next]), BOUNDS)).to.have.length(1);
    });
  });

  describe('registers', () => {
    const check = (...entries: Entry[]): string[] => registers(history([entries]));

    it('have what was written last', () => {
      const good = [register('read', '', 0, 1), register('write', 'x', 2, 4), register('read', 'x', 5, 6)];
      expect(
        check(...good, register('write', 'y', 7), register('read', 'x', 8, 9), register('read', 'y', 10, 11)),
      ).to.deep.equal([]);
      // While a write is under way either value is right.
      expect(
        check(register('write', 'x', 0, 9), register('read', '', 1, 2), register('read', 'x', 3, 4)),
      ).to.deep.equal([]);
    });

    it('do not lose an answered write', () => {
      expect(check(register('write', 'x', 1000, 2000), register('read', '', 3000, 4000))).to.deep.equal([
        'register r: the first value was there at -Infinity s and still at 3.000 s, but "x" between (1.000 s): ' +
          'an answered write was lost, or an old value was read',
      ]);
    });

    it('may lose one only if a quorum shares nothing but restarted nodes with the one before', () => {
      const programs = [
        [quorum(3000, [1, 3]), register('read', '', 3000, 4000)],
        [quorum(500, [2, 3]), register('write', 'x', 1000, 2000)],
      ];
      const calms = [calm(0, 100), calm(5000, 6000)];
      const restarted = (node: number): History =>
        history(programs, { calms, exits: [{ node, at: 2500, isKill: true }] });
      expect(registers(restarted(3))).to.deep.equal([]);
      expect(registers(restarted(2))).to.have.length(1);
    });

    it('do not go back', () => {
      const written = [register('write', 'x', 1, 2), register('write', 'y', 3)];
      expect(check(...written, register('read', 'y', 4, 5), register('read', 'x', 6, 7))).to.have.length(1);
    });

    it('have no value from nowhere', () => {
      expect(check(register('read', 'z', 1, 2))).to.deep.equal([
        'register r: "z" was read at 0.002 s, and nobody wrote it',
      ]);
      expect(check(register('read', 'z', 1, 2), register('write', 'z', 3, 4))[0]).to.match(/before it was written/);
    });
  });

  describe('queues', () => {
    const put = (message: string, acknowledged = true): Entry => ({ is: 'put', at: 0, message, acknowledged });
    const got = (message: string, more: { quorate?: boolean; again?: boolean } = {}): Entry => {
      return { is: 'got', at: 1, message, quorate: true, again: false, ...more };
    };

    it('give each answered message to one reader', () => {
      const sent = [put('m1'), put('m2', false), put('m3')];
      expect(queues(history([sent, [got('m1'), got('m3')]]))).to.deep.equal([]);
      expect(queues(history([[put('m1')], [got('m1')], [got('m1')]]))).to.deep.equal([
        'message m1 was read 2 times as if for the first: by p2 at 0.001 s and p3 at 0.001 s',
      ]);
      expect(queues(history([[put('m1')], [got('m1')], [got('m1', { quorate: false })]]))).to.deep.equal([]);
      expect(queues(history([[put('m1')], [got('m1')], [got('m1', { again: true })]]))).to.deep.equal([]);
    });

    it('lose none', () => {
      const lossy = history([[put('m1'), put('m2')], [got('m1')]]);
      expect(queues(lossy)).to.deep.equal([
        '1 answered messages were never read, and only 0 readers or their daemons were killed: m2 (sent at 0.000 s)',
      ]);
      const [sender, reader] = lossy.programs;
      expect(queues({ ...lossy, programs: [sender!, { ...reader!, killed: 5 }] })).to.deep.equal([]);
      expect(queues(history([[put('m1')], [{ is: 'left', at: 5 }]]))).to.deep.equal([]);
    });

    it('make none up', () => {
      expect(queues(history([[got('m1')]]))).to.deep.equal(['message m1 was read, but nobody sent it']);
    });
  });

  it('want every service to answer soon after the faults', () => {
    const served = (from: number, at: number): Entry => ({ is: 'served', service: 'cpg', from, at });
    const calms = [calm(1000, 9000)];
    const check = (...entries: Entry[]): string[] => answers(history([entries], { calms }), () => ['cpg'], 500);
    expect(check(served(0, 1), served(1100, 1200))).to.deep.equal([]);
    expect(check(served(0, 1), served(1100, 1700))[0]).to.match(
      /cpg did answer only 700 ms after the faults had ended/,
    );
    expect(check(served(0, 1))[0]).to.match(/cpg did not answer any more/);
    const stuck = history([], { calms: [{ ...calm(1000, 9000), hasRecovered: false }] });
    expect(answers(stuck, () => [], 500)[0]).to.match(/had not recovered/);
  });

  it('want most nodes to be served while a fault lasts', () => {
    const served = (service: string, from: number): Entry => ({ is: 'served', service, from, at: from + 10 });
    const trials = [{ from: 1000, to: 9000, fault: 'cut between 1 and 3' }];
    const [all, one] = [[served('cpg', 2000), served('lck', 2000)], [served('cpg', 2000)]];
    const check = (...programs: Entry[][]): string[] =>
      servedMeanwhile(history(programs, { trials }), () => ['cpg', 'lck'], 500);
    expect(check(all, all, one)).to.deep.equal([]);
    expect(check(all, one, [served('cpg', 1100), served('lck', 8995)])[0]).to.match(
      /cut between 1 and 3 .* not served were node 2 by lck; node 3 by cpg, lck/,
    );
  });
});
