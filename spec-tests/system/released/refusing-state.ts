import { TestCluster } from '../../core/cli/processes.js';
import { ApiCluster } from '../../core/features/coordination/daemon/http/api-cluster.js';
import { RELEASES } from './releases.js';

/** The last release with fixed limits, and the only one that has hashed an idempotency key with its quotes. */
export const { commit: COMMIT } = RELEASES.find(({ hasKeptResults }) => hasKeptResults)!;
export const ARCHIVE = `${import.meta.dirname}/${COMMIT}/refused.tar.gz`;

/** Its map takes this many keys. */
export const MAX_KEYS = 100_000;
export const REFUSED_KEY = 'one too many';

export async function refusingNode(): Promise<ApiCluster> {
  const api = new ApiCluster(await TestCluster.make({ quorum: ['provider: corosync_votequorum'] }));
  await api.addSections(1, api.cluster.configFile(1), 'deployed');
  return api;
}

/** The answer has a revision, so it would differ if the change took effect again. */
export async function sendQuotedKey(api: ApiCluster): Promise<unknown> {
  return (await api.persist('PUT /v1/map/shop/order', 1, { key: '"quoted"' }, [1])).body;
}
