import { expect } from 'chai';
import { FrameType } from '../../../../core/totem/wire/header.js';
import { RUN_SEED, times } from '../../../support/effort.js';
import { Random } from './random.js';
import { losing, losingMessages, Rings } from './rings.js';

const seed = RUN_SEED;

/** Short timeouts, so that a run shows many changes. */
const QUICK = { tokenMs: 300, tokenRetransmitMs: 70, holdMs: 40, consensusMs: 360, mergeMs: 50 };

function messagesOf(rings: Rings, id: number): string[] {
  return rings.events.get(id)!.flatMap((event) => (event.startsWith('deliver') ? [event.split(' ')[2]!] : []));
}

/** Three nodes on one ring, synchronized. */
function three(): Rings {
  const rings = new Rings([1, 2, 3]);
  rings.until([1, 2, 3], 1000);
  rings.run(50);
  return rings;
}

/**
 * Half a minute in which everybody speaks. Nodes that hear each other keep their ring, but for tries to let the third one in: each
 * takes less than a second, and comes later than the one before.
 */
function expectRareTries(rings: Rings, members: readonly number[]): void {
  const formedAt: number[] = [];
  let ring = 0;
  let withoutMs = 0;
  for (let ms = 0; ms < 30_000; ms += 10) {
    if (ms % 50 === 0) for (const id of [1, 2, 3]) rings.send(id);
    rings.run(10);
    const { seq } = rings.nodes.get(members[0]!)!.ring.ringId;
    if (!rings.formed(members)) withoutMs += 10;
    else if (seq !== ring) {
      formedAt.push(ms);
      ring = seq;
    }
  }
  const pauses = formedAt.slice(1).map((ms, i) => ms - formedAt[i]!);
  expect(pauses).to.have.length.within(1, 4);
  for (const [i, pause] of pauses.slice(1).entries()) expect(pause).to.be.above(1.5 * pauses[i]!);
  expect(withoutMs).to.be.below(3000);
}

describe('totem srp: several nodes', () => {
  it('three nodes that start together form one ring and deliver everything in one order', () => {
    const rings = three();
    for (let i = 0; i < 300; i++) rings.send(1 + (i % 3), i % 7 === 0 ? 1 : 0);
    rings.run(2000);
    expect(messagesOf(rings, 1)).to.have.length(300);
    expect(messagesOf(rings, 2)).to.deep.equal(messagesOf(rings, 1));
    expect(messagesOf(rings, 3)).to.deep.equal(messagesOf(rings, 1));
    expect(rings.violations()).to.deep.equal([]);
  });

  it('one is killed: the others form a ring after the token and the consensus timeout', () => {
    const rings = three();
    rings.kill(3);
    expect(rings.until([1, 2], 20_000)).to.be.within(3650 - 700 + 4380, 3650 + 4380 + 200);
    expect(rings.violations()).to.deep.equal([]);
  });

  it('one leaves: the others form a ring at once', () => {
    const rings = three();
    rings.leave(3);
    expect(rings.until([1, 2], 20_000)).to.be.below(20);
    const log = rings.nodes.get(1)!.log.join('\n');
    expect(log).to.match(/left: 3/);
    expect(log).not.to.match(/Failed to receive the leave message/);
  });

  it('a killed one comes back: it is merged within the time of a JOIN', () => {
    const rings = three();
    rings.kill(2);
    rings.until([1, 3], 20_000);
    rings.start(2);
    expect(rings.until([1, 2, 3], 20_000)).to.be.below(100);
    expect(rings.violations()).to.deep.equal([]);
  });

  it('a network that splits makes two rings; healed, an idle pair finds itself by MERGE', () => {
    const rings = three();
    rings.split([1], [2, 3]);
    rings.run(10_000);
    expect([rings.formed([1]), rings.formed([2, 3])]).to.deep.equal([true, true]);
    for (const id of [1, 2, 3]) rings.send(id);
    rings.run(1000);
    rings.split([1, 2, 3]);
    // MERGEs come every 700 to 900 ms (6.7).
    expect(rings.until([1, 2, 3], 20_000)).to.be.below(1000);
    rings.run(100);
    expect(rings.violations()).to.deep.equal([]);
    expect(messagesOf(rings, 2)).to.deep.equal(messagesOf(rings, 3));
    expect(messagesOf(rings, 1)).to.have.length(1);
  });

  it('one direction is broken: what its receiver lacks comes from the third node, and nobody waits', () => {
    const rings = three();
    const configurations = rings.events.get(1)!.filter((event) => event.startsWith('regular')).length;
    rings.lost = (from, to) => from === 3 && to === 2;
    for (let i = 0; i < 30; i++) {
      for (const id of [1, 2, 3]) rings.send(id, 1);
      rings.run(20);
    }
    rings.run(100);
    for (const id of [1, 2, 3]) expect(messagesOf(rings, id), `at node ${id}`).to.have.length(90);
    expect(rings.events.get(1)!.filter((event) => event.startsWith('regular'))).to.have.length(configurations);
    expect(rings.violations()).to.deep.equal([]);
  });

  for (const [from, to, alone] of [
    [1, 2, 1],
    [2, 3, 2],
    [3, 1, 3],
  ] as const) {
    it(`the token cannot go from ${from} to ${to}: node ${alone} stays outside until it can, and the others stay together`, () => {
      const rings = new Rings([1, 2, 3], { parameters: QUICK });
      rings.until([1, 2, 3], 1000);
      rings.lost = (sender, receiver) => sender === from && receiver === to;
      const others = [1, 2, 3].filter((id) => id !== alone);
      expectRareTries(rings, others);
      expect(rings.formed([alone])).to.equal(true);
      rings.lost = () => false;
      expect(rings.until([1, 2, 3], 5000)).to.be.below(1500);
      rings.run(100);
      expect(rings.violations()).to.deep.equal([]);
    });
  }

  it('one that had been given up comes back, but a member does not hear it: the others stay together until it does', () => {
    const rings = new Rings([1, 2, 3], { parameters: QUICK });
    rings.until([1, 2, 3], 1000);
    rings.kill(3);
    rings.until([1, 2], 2000);
    rings.lost = (from, to) => from === 3 && to === 1;
    rings.start(3);
    expectRareTries(rings, [1, 2]);
    rings.lost = () => false;
    expect(rings.until([1, 2, 3], 5000)).to.be.below(1500);
    rings.run(100);
    expect(rings.violations()).to.deep.equal([]);
  });

  it('a node receives nothing but can send: the others stay together, and it is back as soon as it receives', () => {
    const rings = new Rings([1, 2, 3], { parameters: QUICK });
    rings.until([1, 2, 3], 1000);
    rings.lost = (from, to) => to === 1 && from !== 1;
    rings.run(1500);
    expectRareTries(rings, [2, 3]);
    rings.lost = () => false;
    rings.until([1, 2, 3], 1200);
    expect(rings.violations()).to.deep.equal([]);
  });

  it('half of the tokens are lost in one direction: after the first nobody waits for the next', () => {
    const rings = three();
    // Always the same ones: by chance the first could be lost again each time that it is sent.
    const random = new Random(1);
    rings.lost = (from, to, type) => from === 1 && to === 2 && type === FrameType.ORF_TOKEN && random.chance(0.5);
    for (let i = 0; i < 100; i++) {
      rings.send(3);
      rings.run(50);
    }
    // The first is missed after its retransmit timeout, 869 ms.
    rings.run(1000);
    expect(messagesOf(rings, 2)).to.have.length(100);
    expect(rings.nodes.get(3)!.ring.statistics.tokensReceived).to.be.above(100);
  });

  it('long frames do not reach a node: it says so, leaves the others in peace, and is back when they do', () => {
    const rings = new Rings([1, 2, 3], { parameters: QUICK });
    rings.until([1, 2, 3], 1000);
    const node = rings.nodes.get(2)!;
    const receive = node.receive.bind(node);
    node.receive = (...frames) => receive(...frames.filter((frame) => frame.length <= 800));
    rings.nodes.get(1)!.sendBytes(new Uint8Array(1300).fill(65));
    for (let i = 0; i < 100; i++) {
      rings.send(1);
      rings.run(50);
    }
    expect(rings.formed([1, 3])).to.equal(true);
    expect(node.ring.trouble).to.match(/frames of up to \d+ bytes arrive, longer ones \(up to 1455 bytes\) do not/);
    expect(node.log.filter((line) => line.includes('FAILED TO RECEIVE'))).to.have.length(1);
    node.receive = receive;
    expect(rings.until([1, 2, 3], 5000)).to.be.below(3000);
    expect(node.ring.trouble).to.equal(undefined);
  });

  it('a node that failed to receive returns as quickly if the others have changed their ring meanwhile', () => {
    const rings = new Rings([1, 2, 3, 4], { parameters: { ...QUICK, tokenMs: 1000, consensusMs: 1200 } });
    rings.until([1, 2, 3, 4], 3000);
    const node = rings.nodes.get(2)!;
    const receive = node.receive.bind(node);
    node.receive = (...frames) => receive(...frames.filter((frame) => frame.length <= 800));
    rings.nodes.get(1)!.sendBytes(new Uint8Array(1300).fill(65));
    for (let i = 0; i < 100; i++) {
      rings.send(1);
      rings.run(50);
    }
    expect(rings.formed([1, 3, 4])).to.equal(true);
    rings.kill(4);
    rings.until([1, 3], 5000);
    node.receive = receive;
    expect(rings.until([1, 2, 3], 60_000)).to.be.below(3000);
  });

  it('at 20 % loss of messages everything is delivered everywhere, without a change of membership', () => {
    const rings = three();
    const configurations = rings.events.get(1)!.filter((event) => event.startsWith('regular')).length;
    rings.lost = losingMessages(new Random(seed), 0.2);
    for (let i = 0; i < 300; i++) {
      rings.send(1 + (i % 3), i % 5 === 0 ? 1 : 0);
      rings.run(2);
    }
    rings.run(5000);
    for (const id of [1, 2, 3]) expect(messagesOf(rings, id)).to.have.length(300);
    expect(rings.events.get(1)!.filter((event) => event.startsWith('regular'))).to.have.length(configurations);
    expect(rings.violations()).to.deep.equal([]);
  });

  it('a member killed in the middle of traffic, with losses while the others recover: they deliver the same', () => {
    for (let run = 0; run < times(30); run++) {
      const random = new Random(seed + run);
      const ids = [1, 2, 3, 4];
      const rings = new Rings(ids, { parameters: QUICK });
      rings.until(ids, 3000);
      rings.run(30);
      rings.lost = losingMessages(random, 0.4);
      for (let i = 0; i < 40; i++) {
        rings.send(random.pick(ids), random.chance(0.3) ? 1 : 0);
        rings.run(0.3);
      }
      rings.kill(random.pick(ids));
      // Enough for attempts to fail in every phase.
      rings.lost = losing(random, 0.3 + random.below(40) / 100);
      rings.run(500 + random.below(4000));
      rings.split(ids);
      rings.until([...rings.nodes.keys()].sort(), 30_000);
      rings.run(1000);
      expect(rings.violations(), `seed ${seed}, run ${run}`).to.deep.equal([]);
    }
  });

  it('random loss, splits, kills, restarts and leaves: extended virtual synchrony holds, and a healed network heals', () => {
    for (let run = 0; run < times(25); run++) {
      const random = new Random(seed + 1000 + run);
      const ids = [1, 2, 3, 4];
      const near = random.chance(0.3);
      const rings = new Rings(ids, {
        parameters: QUICK,
        littleEndian: random.chance(0.5),
        ...(near ? { firstSeq: 0xffffff00, firstTokenSeq: 0xfffffff0 } : {}),
      });
      for (let step = 0; step < 30; step++) {
        rings.run(random.below(300));
        const roll = random.below(10);
        if (roll === 0) rings.lost = losing(random, random.below(30) / 100);
        else if (roll === 1) rings.lost = losingMessages(random, random.below(40) / 100);
        else if (roll === 2) rings.split(...halves(ids, random));
        else if (roll === 3) rings.split(ids);
        const id = random.pick(ids);
        if (roll === 4) restartOrStop(rings, id, random);
        for (let count = random.below(30); count > 0; count--) {
          const sender = random.pick(ids);
          if (rings.nodes.has(sender)) rings.send(sender, random.chance(0.3) ? 1 : 0);
        }
      }
      for (const id of ids) if (!rings.nodes.has(id)) rings.start(id);
      rings.split(ids);
      rings.until(ids, 30_000);
      rings.run(3000);
      expect(rings.violations(), `seed ${seed}, run ${run}`).to.deep.equal([]);
      for (const [id, bench] of rings.nodes) {
        expect(bench.memory.freeFrames, `seed ${seed}, run ${run}, node ${id}`).to.equal(4096 + 16 - 1);
      }
    }
  });
});

function halves(ids: readonly number[], random: Random): number[][] {
  const groups: number[][] = [[], []];
  for (const id of ids) groups[random.below(2)]!.push(id);
  return groups;
}

function restartOrStop(rings: Rings, id: number, random: Random): void {
  if (!rings.nodes.has(id)) rings.start(id);
  else if (random.chance(0.5)) rings.kill(id);
  else rings.leave(id);
}
