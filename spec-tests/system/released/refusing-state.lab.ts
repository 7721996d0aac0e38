import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from 'chorale';
import type { ApiCluster } from '../../core/features/coordination/daemon/http/api-cluster.js';
import { execFileSync } from '../../support/commands.js';
import { ARCHIVE, COMMIT, MAX_KEYS, REFUSED_KEY, refusingNode, sendQuotedKey } from './refusing-state.js';

describe(`the log of a full map that release ${COMMIT} stored`, () => {
  let api: ApiCluster;
  beforeEach(async () => {
    api = await refusingNode();
    execFileSync('tar', ['-xzf', ARCHIVE, '--no-same-owner', '-C', api.cluster.directory]);
    await api.cluster.start(1).synchronized();
  });
  afterEach(() => api.cluster.close());

  it('refuses the write that was refused, and then takes it under the budget', async () => {
    const path = join(api.cluster.runDirectory, 'choraled-n1.sock');
    await using client = await connect({ path, timeoutMs: 120_000 });
    const valueOf = async (key: string): Promise<unknown> => (await client.map.get(key)).value;
    const keys = [`k${MAX_KEYS - 1}`, REFUSED_KEY, 'k1'];
    expect(await Promise.all(keys.map(valueOf))).to.deep.equal([1, undefined, 2]);
    await client.map.set(REFUSED_KEY, 3);
    expect(await valueOf(REFUSED_KEY)).to.equal(3);
  });

  it('has the result of an idempotency key in quotes', async () => {
    const answer: unknown = JSON.parse(readFileSync(join(api.cluster.directory, 'answer.json'), 'utf8'));
    expect(await sendQuotedKey(api)).to.deep.equal(answer);
  });
});
