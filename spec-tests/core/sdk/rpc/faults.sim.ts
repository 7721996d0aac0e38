import { expect } from 'chai';
import { runWithFaults } from 'chorale/testing';
import { TallyClient } from './tally.proto.js';
import { tally } from './tally.js';

describe('a generated client under faults', () => {
  it('loses no acknowledged call, and applies none twice', async () => {
    await runWithFaults({
      services: [tally(true)],
      seeds: 1,
      async workload(_, { program, sleep }) {
        const client = await TallyClient.connect({ ...program, timeoutMs: Infinity });
        const allowed: [key: string, counts: number[]][] = [];
        for (let at = 0; at < 25; at++, await sleep(1000)) {
          const keyName = `${program.pid}/${at}`;
          const counts = await client.add({ keyName }, { timeoutMs: 3000 }).then(
            () => [1],
            (error: { code: string }) => (error.code === 'OUTCOME_UNKNOWN' ? [0, 1] : [0]),
          );
          allowed.push([keyName, counts]);
        }
        client.close();
        return allowed;
      },
      async check(_, results, { program }) {
        const client = await TallyClient.connect({ ...program, timeoutMs: Infinity });
        await client.add({ keyName: 'last' });
        for (const [keyName, counts] of results.flat())
          expect((await client.get({ keyName })).count, keyName).to.be.oneOf(counts);
        client.close();
      },
    });
  });
});
