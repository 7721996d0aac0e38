import { appendFileSync } from 'node:fs';
import { TestCluster } from '../../core/cli/processes.js';
import { ApiCluster } from '../../core/features/coordination/daemon/http/api-cluster.js';

/** The delay of a timer and a TTL. The release is killed shortly before its end. */
export const DEADLINE_MS = 120_000;

/** A lone node whose files name neither a defined service nor an application, so both can only come from its state. */
export async function deploymentNode(): Promise<ApiCluster> {
  const services = ['chorale/amf', 'chorale/fence'];
  const api = new ApiCluster(await TestCluster.make({ quorum: ['provider: corosync_votequorum'], services }));
  const file = api.cluster.configFile(1);
  appendFileSync(file, 'system {\nmanage_config: yes\n}\n');
  await api.addSections(1, file, 'deployed');
  return api;
}

/** Sends changes with idempotency keys, and returns the answers. Each would have another answer if it took effect again. */
export async function sendKeyedChanges(api: ApiCluster): Promise<{ status: number; body: unknown }[]> {
  const answers = [
    await api.persist('PUT /v1/map/shop/order', 'grün', { key: 'set' }, [1]),
    await api.persist('POST /v1/services/deployed/fail', [], { key: 'fail' }, [1]),
    await api.persist('POST /v1/services/deployed/count', [], { key: 'count' }, [1]),
  ];
  return answers.map(({ status, body }) => ({ status, body }));
}

/** The ids in the output of `chorale service timers --json`. */
export function effectIdsIn(output: string): string[] {
  return output.match(/(?<="effectId": ?")[^"]+/g) ?? [];
}
