import { expect } from 'chai';
import type { SessionClient } from '../../../../../../core/client/session/session-client.js';
import type { DefinedEngine } from '../../../../../../core/features/coordination/defined/engine.js';
import { execute } from '../../../../../../core/features/coordination/daemon/http/thread/execute.js';
import { parseRequest } from '../../../../../../core/features/coordination/daemon/http/thread/parse.js';
import { KeyedMapPart } from '../../../../../../core/features/coordination/idempotency/map-part.js';
import { once } from '../../../../../../core/features/coordination/idempotency/results.js';
import type { Keyed } from '../../../../../../core/features/coordination/protocol/idempotency.js';
import { FIXED_LIMITS } from '../../../../../../core/migrations/log-rules/fixed-limits.js';
import { KEPT_WITHOUT_QUOTES } from '../../../../../../core/migrations/log-rules/quoted-keys.js';
import { BaseLayer } from '../../../../../../core/features/coordination/store/layer.js';
import type { SessionEngine } from '../../../../../../core/replication/sessions/session-engine.js';
import { SimulatedCluster } from '../../../../../../core/sdk/testing/cluster.js';
import { runIdempotency } from './idempotency-run.js';
import { seeds } from '../../../../../support/effort.js';
import { TALLY, clientOf, count, idempotencyOf, setKey } from './keyed-calls.js';

const budget = { setting: '', bytes: 0, heapBytes: 0, isFixed: true };

describe('changes with an idempotency key', () => {
  for (const seed of seeds(32)) {
    it(`take effect once under faults, seed ${seed}`, async () => {
      expect((await runIdempotency(seed)).violations).to.deep.equal([]);
    });
  }

  describe('on three nodes', () => {
    let cluster: SimulatedCluster;
    let map: SessionClient;
    let tally: SessionClient;
    const engine = (name: string) => cluster.node(3).host.service(name)!.engine as SessionEngine;

    beforeEach(async () => {
      cluster = new SimulatedCluster({ nodes: [1, 2, 3], plugins: () => [TALLY] });
      cluster.start();
      await cluster.formed(1, 2, 3);
      map = await cluster.settled(clientOf(cluster, 1, 'coordination'));
      tally = await cluster.settled(clientOf(cluster, 1, 'tally'));
    });
    afterEach(() => cluster.close());

    it('keep their results for the retention time, where no handler or status counts them', async () => {
      const idempotency = { ...idempotencyOf({ key: 'a' }), retentionMs: 5000 };
      const both = () => cluster.settled(Promise.all([setKey(map, idempotency), count(tally, idempotency)]));
      const first = await both();
      await cluster.run(4500);
      expect(await both()).to.deep.equal(first);
      const { keys, timers } = (engine('tally') as DefinedEngine).current;
      expect([keys.size, keys.results, timers.size]).to.deep.equal([1, 1, 0]);
      await cluster.run(1500);
      expect([keys.results, keys.resultBytes, timers.failedCount]).to.deep.equal([0, 0, 0]);
      expect(engine('coordination').dump!()).to.deep.include({ idempotency: { results: 0 } });
      const later = await both();
      expect(later[0]).not.to.equal(first[0]);
      expect(later[1]).to.equal('count 2');
    });

    for (const [method, url] of [
      ['PUT', '/v1/map/a'],
      ['POST', '/v1/services/tally/add'],
    ] as const) {
      it(`find the result that 0.5.0 or 0.6.0 has kept for a key in quotes: ${method}`, async () => {
        const command = parseRequest({ method, url, contentType: 'application/json', body: Buffer.from('[]') });
        const send = (written: { key: string; quoted?: string }, failure?: string): Promise<object> =>
          cluster.settled(
            execute(command, {
              key: { ...written, file: '/etc/shop', token: 'shop', retentionMs: 60_000 },
              call: (service, operation, request) => {
                if (failure !== undefined)
                  Object.assign((request as Partial<Keyed<object>>).idempotency ?? {}, { failure });
                return (service === 'tally' ? tally : map).call(operation, request);
              },
            }),
          );
        const first = [await send({ key: '"a"' }), await send({ key: 'b' }), await send({ key: 'c', quoted: '"c"' })];
        expect(new Set(first.map((result) => JSON.stringify(result))).size).to.equal(3);
        const again = [{ key: 'a', quoted: '"a"' }, { key: 'b', quoted: '"b"' }, { key: 'c' }];
        for (const [at, written] of again.entries()) expect(await send(written)).to.deep.equal(first[at]);

        // As a satellite has kept them whose parent ran 0.5.0.
        expect(await send({ key: '"d"' }, KEPT_WITHOUT_QUOTES).catch(String)).to.include('without the quotes');
        const bySatellite = await send({ key: 'd' });
        expect(await send({ key: 'd', quoted: '"d"' })).to.deep.equal(bySatellite);
      });
    }

    it("keep the map's results in a snapshot, and the text of an error out of its digest", async () => {
      const idempotency = idempotencyOf({ key: 'a' });
      expect(await cluster.settled(setKey(map, idempotency, 99))).to.match(/^CONFLICT/);
      await cluster.run(100);
      const part = engine('coordination').part(KeyedMapPart);
      const state = part['host'].state;
      const copy = part.stage();
      for (const record of part.snapshot(state)) part.load(copy, record);
      const again = () => expect.fail('it has run again');
      const kept = once({ keys: copy, used: copy, budget, keep: again }, idempotency, again);
      expect(Buffer.from(kept.body).toString()).to.contain('revision 99 was expected');
      const digested = Buffer.concat([...part.snapshot(state, 0, true)]).toString();
      expect(digested).to.contain('CONFLICT').and.not.contain('expected');
    });

    it('keep the failure of a handler that has cost a thread, unless the key has a result', async () => {
      const [a, b] = [idempotencyOf({ key: 'a' }), idempotencyOf({ key: 'b' })];
      const calls = [a, { ...a, failure: 'late' }, { ...b, failure: 'late' }, b].map((one) => count(tally, one));
      const failed = 'HANDLER_FAILED: late';
      expect(await cluster.settled(Promise.all(calls))).to.deep.equal(['count 1', 'count 1', failed, failed]);
    });

    it('are refused if their hashes are malformed', async () => {
      const idempotency = { ...idempotencyOf({ key: 'a' }), token: '' };
      const answers = await cluster.settled(Promise.all([setKey(map, idempotency), count(tally, idempotency)]));
      for (const answer of answers) expect(answer).to.match(/^INVALID_ARGUMENT: .* malformed token/);
    });
  });

  it('refuse new keys at either fixed limit, and forget no old one', () => {
    for (const [bytes, room] of [
      [0, FIXED_LIMITS.results],
      [1024 * 1024, 64],
    ] as const) {
      const keys = new BaseLayer();
      const base = idempotencyOf({ key: 'a' });
      const send = (at: number, body = new Uint8Array(bytes)) =>
        once(
          { keys, used: keys, budget, keep: (entry) => keys.put(entry) },
          { ...base, key: `${at}`.padStart(22, '0') },
          () => ({
            after: keys,
            bodyBytes: body.length,
            apply: () => ({ error: '', body }),
          }),
        );
      for (let at = 0; at < room; at++) send(at);
      expect(() => send(room)).to.throw('takes no further key');
      expect(send(0, Uint8Array.of(1)).body).to.have.length(bytes);
    }
  });
});
