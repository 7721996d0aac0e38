import { getHeapStatistics } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { connect, type ClusterError } from 'chorale';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { decodeValue, encodeValue } from '../../../../core/features/coordination/protocol/values.js';

const again = (value: unknown): unknown => decodeValue(encodeValue(value));

describe('values', () => {
  it('come back as they were', async () => {
    const values = ['', '\ufeffa', 'a\0\ud800', '"1"', 1, null, false, [], { a: [{ b: 'ü' }] }, new Uint8Array(0)];
    for (const value of values) expect(again(value)).to.deep.equal(value);
    await fc.assert(
      fc.property(fc.json(), (text) => JSON.stringify(again(JSON.parse(text))) === JSON.stringify(JSON.parse(text))),
    );
    expect(again({ a: undefined, b: runInNewContext('({ c: [1] })') as unknown })).to.deep.equal({ b: { c: [1] } });
  });

  it('of a million bytes keep every character, and stay in the heap', () => {
    for (const before of [999_996, 999_997, 999_998, 999_999, 1_000_000])
      for (const tail of ['😀é', '\ufeff世']) {
        const text = 'x'.repeat(before) + tail;
        expect(again(text) === text, `${before}`).to.equal(true);
      }
    const encoded = encodeValue('x'.repeat(1024 * 1024));
    const external = getHeapStatistics().external_memory;
    const text = decodeValue(encoded) as string;
    expect(getHeapStatistics().external_memory - external).to.be.below(text.length / 2);
  });

  it('of any binary type come back as a Uint8Array', () => {
    const { buffer } = Uint8Array.of(1, 2, 3);
    for (const value of [Buffer.from([2, 3]), buffer.slice(1), new DataView(buffer, 1)]) {
      expect(again(value)).to.deep.equal(Uint8Array.of(2, 3));
    }
  });

  it('that JSON would change are rejected, with the place', () => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    const bad = [
      undefined,
      NaN,
      Infinity,
      1n,
      Symbol(),
      () => 1,
      new Date(),
      new Map(),
      new Error(),
      cycle,
      [undefined],
    ];
    for (const value of [
      ...bad,
      { bytes: Buffer.of(1) },
      { toJSON: () => 1 },
      new (class Job {
        id = 1;
      })(),
    ]) {
      expect(() => encodeValue(value))
        .to.throw()
        .with.property('code', 'INVALID_ARGUMENT');
    }
    expect(() => encodeValue({ jobs: [{ at: new Date() }] })).to.throw('class Date at ["jobs"][0]["at"]');
  });

  it('may have 1 MiB', () => {
    expect(again(new Uint8Array(1 << 20))).to.have.length(1 << 20);
    let shared: unknown = 1;
    for (let i = 0; i < 60; i++) shared = [shared, shared];
    for (const value of [new Uint8Array((1 << 20) + 1), 'é'.repeat((1 << 19) + 1), shared]) {
      expect(() => encodeValue(value))
        .to.throw('1 MiB')
        .with.property('code', 'LIMIT_EXCEEDED');
    }
  });
});

describe('connect', () => {
  const failure = (options: unknown): Promise<ClusterError> =>
    connect(options as never).then(
      () => expect.fail('it connected'),
      (error: ClusterError) => error,
    );

  it('rejects options that it does not know, or of the wrong type', async () => {
    for (const options of ['n1', null, { host: 'a' }, { timeoutMs: '5' }, { signal: {} }, { sessionTimeoutMs: 1e9 }]) {
      expect(await failure(options)).to.have.property('code', 'INVALID_ARGUMENT');
    }
  });

  it('rejects at once if no daemon listens', async () => {
    const { code, message } = await failure({ path: '/nonexistent/choraled.sock' });
    expect([code, message]).to.deep.equal([
      'UNAVAILABLE',
      'no daemon listens at /nonexistent/choraled.coordination: start choraled, or "chorale dev" for development',
    ]);
  });
});
