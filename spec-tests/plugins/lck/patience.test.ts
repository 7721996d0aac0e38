import { expect } from 'chai';
import { finishSteps } from '../../../core/base/turns.js';
import { LockSpace } from '../../../plugins/lck/lock-space.js';
import { LockMode, LockStatus } from '../../../plugins/lck/protocol.js';

const { EX, PR } = LockMode;

/** Processes of their own, each with resources A and B open, and what they hear. */
class Processes {
  readonly heard: string[] = [];
  readonly space = new LockSpace({
    decided: ({ owner, call }, status) => this.heard.push(`${owner}/${call} ${status}`),
    cancelled: () => undefined,
    waiting: (held, requests) => {
      for (const request of requests) {
        for (const { owner, lock } of held) this.heard.push(`${owner}#${lock} in the way of ${request.owner}`);
      }
    },
  });

  constructor(...names: readonly string[]) {
    for (const name of names) {
      for (const [resource, letter] of [...'AB'].entries()) {
        const bytes = new TextEncoder().encode(letter);
        this.space.open(name, { resource, name: bytes, create: true, process: name });
      }
    }
  }

  /** Undefined: it waits. */
  lock(owner: string, resource: 'A' | 'B', lock: number, mode: LockMode, patient = true): LockStatus | undefined {
    const request = { resource: 'AB'.indexOf(resource), lock, mode, flags: 0, signal: 0n, patient };
    return this.space.lock({ owner, call: lock }, request);
  }
}

describe('patient requests for locks, as openais’s programs make them', () => {
  it('wait for a lock of their own process, and are granted when it is given up', () => {
    const all = new Processes('p');
    expect(all.lock('p', 'A', 1, PR)).to.equal(LockStatus.GRANTED);
    expect(all.lock('p', 'A', 2, EX)).to.equal(undefined);
    expect(all.heard).to.deep.equal(['p#1 in the way of p']);
    all.space.unlock('p', 1);
    expect(all.heard.at(-1)).to.equal(`p/2 ${LockStatus.GRANTED}`);
    expect(all.lock('p', 'A', 3, EX), 'twice through one handle').to.equal(undefined);
  });

  it('wait in a circle, until one of them gives way', () => {
    const all = new Processes('p', 'q');
    all.lock('p', 'A', 1, EX);
    all.lock('q', 'B', 1, EX);
    expect(all.lock('p', 'B', 2, EX)).to.equal(undefined);
    expect(all.lock('q', 'A', 2, EX)).to.equal(undefined);
    // As after a merge: others would end with DEADLOCK.
    finishSteps(all.space.settleAll());
    expect(all.heard.filter((line) => line.includes('/'))).to.deep.equal([]);
    all.space.unlock('q', 1);
    expect(all.heard.at(-1)).to.equal(`p/2 ${LockStatus.GRANTED}`);
  });

  it('are no reason for others to wait in a circle', () => {
    const all = new Processes('p', 'q');
    all.lock('p', 'A', 1, EX);
    all.lock('q', 'B', 1, EX);
    expect(all.lock('p', 'B', 2, EX)).to.equal(undefined);
    expect(all.lock('q', 'A', 2, EX, false)).to.equal(LockStatus.DEADLOCK);
  });
});
