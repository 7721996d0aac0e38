import { expect } from 'chai';
import type { Answers } from '../../core/base/answers.js';
import { RingBench, type BenchOptions } from '../support/ring-bench.js';
import { frameOf } from '../support/totem-frames.js';

/** Time for which the token is away between two visits, and that a program takes for an answer. */
const AWAY_MS = 0.5;
const THINKING_MS = 0.1;

/** A program of node 2 that answers to each of its messages with the next line, as long as it has one. */
class Program implements Answers {
  readonly bench: RingBench;
  lines: string[] = [];
  waits: number[] = [];
  calls: string[] = [];
  /** Done in place of an answer. */
  instead: (() => void) | undefined;

  constructor(options: BenchOptions = {}) {
    this.bench = new RingBench({ ...options, answers: this });
    this.bench.operational([1, 2, 3]);
  }

  expected(): boolean {
    this.calls.push('expected');
    return true;
  }

  wake(): void {
    this.calls.push('wake');
  }

  within(ms: number): boolean {
    this.waits.push(Number(ms.toFixed(3)));
    this.instead?.();
    const line = this.lines.shift();
    this.bench.clock.advance(THINKING_MS);
    if (line === undefined) return false;
    this.bench.send(line);
    return true;
  }

  /** The token comes back after `awayMs`; what leaves then, in order: messages by number, and the token with its own. */
  visit(changes: Parameters<RingBench['visit']>[0] = {}, awayMs = AWAY_MS): (number | string)[] {
    this.bench.clock.advance(awayMs);
    this.waits = [];
    this.calls = [];
    this.bench.visit(changes);
    return this.bench
      .take()
      .map((frame) =>
        'mcast' in frame ? frame.mcast.seq : 'token' in frame ? `token ${frame.token.seq}` : frame.type,
      );
  }
}

describe('totem srp: the token stays where a program answers at once', () => {
  it('answers leave at the same visit, and the token counts them', () => {
    const program = new Program();
    program.bench.send('a');
    program.lines = ['b', 'c'];
    expect(program.visit()).to.deep.equal([1, 2, 3, 'token 3']);
    expect(program.bench.lastToken).to.include({ fcc: 3, aru: 3, aruAddr: 0 });
    expect(program.bench.takeEvents()).to.deep.equal(['deliver 2 a', 'deliver 2 b', 'deliver 2 c']);
    // The next visit's arithmetic takes back all three.
    expect(program.visit()).to.deep.equal(['token 3']);
    expect(program.bench.lastToken).to.include({ fcc: 0 });
  });

  it('a message does not wait: it is on its way while an answer to it is waited for', () => {
    const program = new Program();
    program.bench.send('a');
    let sent = -1;
    program.instead = () => (sent = program.bench.transport.sent.length);
    program.visit();
    expect(sent).to.equal(1);
  });

  it('no longer than eight times what the token was away, nor than a millisecond', () => {
    for (const [awayMs, waits] of [
      [0.5 / 8, [0.5, 0.4, 0.3, 0.2, 0.1]],
      [50, [1, 0.9, 0.8, 0.7, 0.6, 0.5, 0.4, 0.3, 0.2, 0.1]],
    ] as const) {
      const program = new Program();
      program.visit();
      program.bench.send('first');
      program.lines = Array.from({ length: 20 }, (_, i) => `${i}`);
      expect(program.visit({}, awayMs)).to.have.length(waits.length + 2);
      expect(program.waits).to.deep.equal(waits);
    }
  });

  it('not where others send, and for some visits after', () => {
    const program = new Program();
    program.bench.send('a');
    program.lines = ['b'];
    expect(program.visit({ fcc: 1 })).to.deep.equal([1, 'token 1']);
    const stayed = Array.from({ length: 8 }, () => {
      program.bench.send('x');
      // The one that this node sent at its last visit.
      program.visit({ fcc: 1 });
      return program.waits.length > 0;
    });
    expect(stayed).to.deep.equal([false, false, false, false, false, false, false, true]);
  });

  it('not without messages, not while more wait than a visit takes, and not for what is delivered later', () => {
    const idle = new Program();
    expect(idle.visit()).to.deep.equal(['token 0']);
    expect(idle.calls).to.deep.equal([]);

    const busy = new Program({ parameters: { maxMessages: 3 } });
    for (let i = 0; i < 4; i++) busy.bench.send(`${i}`);
    expect(busy.visit()).to.deep.equal([1, 2, 3, 'token 3']);
    expect(busy.calls).to.deep.equal([]);

    const safe = new Program();
    safe.bench.send('everybody has it', 1);
    expect(safe.visit()).to.deep.equal([1, 'token 1']);
    expect(safe.waits).to.deep.equal([]);

    const missing = new Program();
    missing.bench.receive(frameOf.mcast(3, missing.bench.ringId, 2, 'b'));
    missing.bench.send('c');
    expect(missing.visit({ seq: 2, aru: 0, aruAddr: 1 })).to.include(3);
    expect(missing.waits).to.deep.equal([]);
  });

  it('all of a visit is within max_messages, answers too', () => {
    const program = new Program({ parameters: { maxMessages: 3 } });
    program.bench.send('a');
    program.lines = ['b', 'c', 'd', 'e'];
    expect(program.visit()).to.deep.equal([1, 2, 3, 'token 3']);
    expect(program.visit()).to.include(4);
  });

  it('a node that leaves meanwhile has sent what it delivered, and passes no token on', () => {
    for (const moment of ['deliver', 'wait'] as const) {
      const program = new Program();
      const { bench } = program;
      const leave = (): void => bench.ring.leave();
      if (moment === 'deliver') bench.onEvent = leave;
      else program.instead = leave;
      bench.send('a');
      const sent = program.visit();
      expect(sent[0], moment).to.equal(1);
      expect(sent.join(), moment).not.to.include('token');
    }
  });

  it('a ring that is to be formed anew meanwhile gets no token of the old one', () => {
    const program = new Program();
    program.bench.send('a');
    program.lines = ['b'];
    program.instead = () => program.bench.ring.reform();
    expect(program.visit()).to.deep.equal([1, 'join']);
    expect(program.bench.ring.phase).to.equal('gather');
  });
});
