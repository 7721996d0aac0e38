import { expect } from 'chai';
import { digestInSteps, type Digested } from '../../../core/replication/comparison/digest-steps.js';
import { hashOf } from '../../../core/replication/digest.js';

const BYTES = 8 * 1024 * 1024;

function digestOf(records: Uint8Array[]): Digested & { steps: number } {
  const digesting = digestInSteps(records, []);
  for (let steps = 1; ; steps++) {
    const step = digesting.next();
    if (step.done === true) return { ...step.value, steps };
  }
}

describe('the digest of a snapshot with one long record', () => {
  const record = new Uint8Array(BYTES + 1).map((_, at) => at % 251);
  const parts = Array.from({ length: 128 }, (_, at) => record.subarray((at * BYTES) / 128, ((at + 1) * BYTES) / 128));

  it('takes short steps, and has the value that release 0.7.0 stores', () => {
    const { steps, digest } = digestOf([record]);
    expect(steps).to.be.at.least(digestOf(parts).steps);
    expect(digest.sum).to.equal(hashOf(record));
  });

  it('takes short steps for the longest value of the map too', () => {
    const value = record.subarray(0, BYTES / 8);
    const { steps, digest } = digestOf([value]);
    expect(steps).to.be.at.least(digestOf(parts.slice(0, parts.length / 8)).steps);
    expect(digest.sum).to.equal(hashOf(value));
  });

  it('is repeated less often than one of short records', () => {
    expect(digestOf([record]).intervalMs).to.be.above(5 * digestOf(parts).intervalMs);
  });
});
