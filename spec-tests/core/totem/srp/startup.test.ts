import { expect } from 'chai';
import type { Kept } from '../../../../core/base/store.js';
import { RingBench } from '../../../support/ring-bench.js';

const KEY = 'ringid_2';

function stored(seq: bigint, extra = 0): Map<string, Uint8Array> {
  const bytes = new Uint8Array(8 + extra).fill(0xee);
  new DataView(bytes.buffer).setBigUint64(0, seq, true);
  return new Map([[KEY, bytes]]);
}

function storedSeq(bench: RingBench): bigint {
  const bytes = bench.stored.get(KEY)!;
  expect(bytes.length).to.equal(8);
  return new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0, true);
}

describe('totem srp: ring id file', () => {
  it('without a file the first ring id has sequence 1, and the file is created with 0', () => {
    const bench = new RingBench().start();
    expect(bench.lastJoin.ringSeq).to.equal(1);
    expect(storedSeq(bench)).to.equal(0n);
  });

  it('the stored sequence is 8 bytes in host order; this process starts one above it', () => {
    for (const seq of [0n, 1n, 41n, 0x1_0000_0005n]) {
      const bench = new RingBench({ stored: stored(seq) }).start();
      expect(bench.lastJoin.ringSeq).to.equal(Number(seq) + 1);
      expect(bench.ringId).to.deep.equal({ representative: 2, seq: Number(seq) + 1 });
    }
  });

  it('bytes after the eighth are ignored', () => {
    expect(new RingBench({ stored: stored(41n, 5) }).start().lastJoin.ringSeq).to.equal(42);
  });

  it('the new ring sequence is stored on entering COMMIT, before the commit token is sent', () => {
    const bench: RingBench = new RingBench({
      save: (key, bytes) => {
        expect(bench.takeOf('commit')).to.deep.equal([]);
        bench.stored.set(key, bytes.slice());
      },
    });
    bench.start();
    bench.loop();
    expect(bench.ring.phase).to.equal('commit');
    expect(bench.takeOf('commit')).to.have.length(1);
    expect(storedSeq(bench)).to.equal(5n);
  });

  it('a member stores the sequence of a ring that another creates too', () => {
    const bench = new RingBench().start();
    bench.gather([1, 2, 3]);
    bench.commit({}, 0x1_0000_0009);
    expect(storedSeq(bench)).to.equal(0x1_0000_0009n);
  });

  it('after a restart the first ring is above every ring of the process before', () => {
    const first = new RingBench({ stored: stored(0n) });
    first.operational();
    const before = first.ringId.seq;
    const second = new RingBench({ stored: first.stored }).start();
    expect(second.lastJoin.ringSeq).to.equal(before + 1);
    while (second.loop() > 0 && second.ring.phase !== 'operational');
    expect(second.ringId).to.deep.equal({ representative: 2, seq: before + 1 + 4 });
  });
});

describe('totem srp: ring ids that cannot be stored', () => {
  const far = (bench: RingBench): void => {
    while (bench.loop() > 0 && bench.ring.phase !== 'operational');
    expect(bench.ring.phase).to.equal('operational');
    expect(bench.ringId).to.deep.equal({ representative: 2, seq: bench.options.below!(2 ** 28 - 1) * 4 + 1 + 4 + 4 });
  };
  const below = (limit: number): number => Math.floor(limit / 2);

  it('the node goes on, with a sequence that no later life comes upon by counting', () => {
    for (const from of [0, 1]) {
      let saves = 0;
      const bench = new RingBench({
        below,
        save: () => {
          if (saves++ >= from) throw new Error('disk full');
        },
      }).start();
      far(bench);
      expect(bench.log.join('\n')).to.match(
        /error The ring id of node 2 cannot be stored: disk full. The node goes on/,
      );
    }
  });

  it('a store that says that it is not through yet is asked again, and the ring formed then', () => {
    let kept: Kept = 'not yet';
    const bench = new RingBench({ below, kept: () => kept }).start();
    bench.loop();
    expect(bench.ring.phase).to.equal('gather');
    bench.clock.advance(1);
    expect(bench.ring.phase).to.equal('gather');
    kept = 'yes';
    bench.clock.advance(1);
    expect(bench.ring.phase).to.equal('commit');
    expect(bench.ringId.seq).to.equal(5);
  });

  it('one that gives up does not hold the ring up either', () => {
    let kept: Kept = 'not yet';
    const bench = new RingBench({ below, kept: () => kept }).start();
    bench.loop();
    kept = 'no';
    bench.clock.advance(1);
    expect(bench.ring.phase).to.equal('commit');
    far(bench);
    expect(bench.log.join('\n')).to.match(/notice Using the random ring sequence \d+, .*the disk is slow or failing/);
  });

  it('a damaged file, or one that cannot be read, needs no hand: it is told of, and a good one is written', () => {
    const damaged: [Uint8Array, RegExp][] = [
      [new Uint8Array(0), /it has 0 bytes, not 8/],
      [new Uint8Array(7).fill(9), /it has 7 bytes/],
      [Buffer.from('garbage\n'), /exceeds 2\^53/],
      [new Uint8Array(8).fill(0xff), /exceeds 2\^53/],
    ];
    for (const [bytes, why] of damaged) {
      const bench = new RingBench({ below, stored: new Map([[KEY, bytes]]) }).start();
      far(bench);
      expect(bench.log.filter((line) => why.test(line))).to.have.length(1);
      expect(storedSeq(bench)).to.equal(BigInt(bench.ringId.seq));
    }
  });
});

describe('totem srp: start-up', () => {
  it('nothing is sent before the interface is up', () => {
    const bench = new RingBench().start(false);
    bench.clock.advance(10_000);
    bench.ring.interfaceChanged(false);
    expect(bench.ring.interfaceUp).to.equal(false);
    bench.clock.advance(10_000);
    expect(bench.take()).to.deep.equal([]);
    bench.ring.interfaceChanged(true);
    expect(bench.ring.interfaceUp).to.equal(true);
    expect(bench.takeOf('join')).to.have.length(1);
  });

  it('the first JOIN names this node alone', () => {
    const bench = new RingBench().start();
    const frames = bench.take();
    expect(frames).to.have.length(1);
    expect(frames[0]).to.deep.include({
      type: 'join',
      to: 'all',
      join: { sender: 2, target: 0, from: 2, ringSeq: 1, procList: [2], failedList: [] },
    });
  });

  it('hearing its own JOIN, it forms a ring alone: COMMIT twice around, then ORF tokens, OPERATIONAL on the fourth', () => {
    const bench = new RingBench().start();
    // What is sent before the first ring waits in the second queue, as during synchronization (5.1).
    expect(bench.takeEvents()).to.deep.equal(['queue transitional']);
    bench.take();
    bench.loop();
    expect(bench.ring.phase).to.equal('commit');
    bench.loop();
    expect(bench.ring.phase).to.equal('recovery');
    const commits = bench.takeOf('commit');
    expect(commits.map(({ to }) => to)).to.deep.equal([2, 2]);
    expect(commits.map(({ commit }) => commit.tokenSeq)).to.deep.equal([1, 2]);
    expect(commits[1]!.commit).to.deep.include({
      ringId: { representative: 2, seq: 5 },
      members: [2],
      filled: 1,
      entries: [{ ringId: { representative: 2, seq: 1 }, aru: 0, highDelivered: 0, receivedFlag: 1 }],
    });
    bench.loop();
    let visits = 0;
    while (bench.ring.phase === 'recovery' && visits < 10) {
      expect(bench.takeEvents()).to.deep.equal([]);
      visits++;
      bench.loop();
    }
    expect(visits).to.equal(4);
    expect(bench.takeEvents()).to.deep.equal(['transitional 2.5 [] left []', 'assembly', 'regular 2.5 [2] joined [2]']);
  });

  it('its messages come back to it, in order', () => {
    const bench = new RingBench().start();
    while (bench.loop() > 0 && bench.ring.phase !== 'operational');
    bench.ring.synchronized();
    bench.takeEvents();
    for (let i = 0; i < 40; i++) bench.send(`message ${i}`);
    for (let i = 0; i < 10; i++) bench.loop();
    expect(bench.takeEvents()).to.deep.equal(Array.from({ length: 40 }, (_, i) => `deliver 2 message ${i}`));
  });
});
