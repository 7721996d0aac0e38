import { defineService } from 'chorale/sdk';
import { SessionClient } from '../../../../../../core/client/session/session-client.js';
import { idempotencyOf as hashed } from '../../../../../../core/features/coordination/daemon/http/thread/idempotency.js';
import {
  DefinedOperations,
  decodeOptional,
  invocationOf,
} from '../../../../../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../../../../../core/features/coordination/protocol/idempotency.js';
import type { Idempotency } from '../../../../../../core/features/coordination/protocol/idempotency.proto.js';
import { Action } from '../../../../../../core/features/coordination/protocol/map.proto.js';
import { encodeValue } from '../../../../../../core/features/coordination/protocol/values.js';
import type { ClusterError } from '../../../../../../core/client/protocol/cluster-error.js';
import type { SimulatedCluster } from '../../../../../../core/sdk/testing/cluster.js';

export type Caller = 'shop' | 'billing' | 'sales';

export const RETENTION_MS = 3_600_000;

/** Each run of its handler has another result or error. */
export const TALLY = defineService({
  name: 'tally',
  id: 55,
  changes: {
    add({ state, random }, fails: boolean) {
      if (fails) throw new RangeError(`as asked: ${random()}`);
      state.set('count', (state.get('count') ?? 0) + 1);
      return state.get('count');
    },
  },
  reads: { count: ({ state }): number => state.get('count') ?? 0 },
});

export async function clientOf(cluster: SimulatedCluster, node: number, service: string): Promise<SessionClient> {
  const client = new SessionClient(service, cluster.program(node), { timeoutMs: Infinity, sessionTimeoutMs: 500 });
  await client.open();
  return client;
}

export function idempotencyOf(call: {
  key: string;
  caller?: Caller;
  request?: string;
  file?: string;
  token?: string;
}): Idempotency {
  const { key, caller = 'shop', request = '', file = `/etc/${caller}`, token = caller } = call;
  return hashed({ key, file, token, retentionMs: RETENTION_MS }, Buffer.from(request));
}

const textOf = ({ code, message }: ClusterError): string => `${code}: ${message}`;

export function count(client: SessionClient, idempotency: Idempotency, fails = false, timeoutMs = Infinity) {
  return client
    .call(KeyedOperations.change, { ...invocationOf('add', [fails]), idempotency }, { timeoutMs })
    .then((result) => `count ${decodeOptional(result) as number}`, textOf);
}

export function setKey(client: SessionClient, idempotency: Idempotency, ifRevision?: number, timeoutMs = Infinity) {
  const step = { action: Action.SET, key: 'key', value: encodeValue(1), ttlMs: 0, session: false };
  const steps = [{ ...step, ...(ifRevision !== undefined && { ifRevision }) }];
  return client
    .call(KeyedOperations.transact, { steps, idempotency }, { timeoutMs })
    .then(({ revision }) => `revision ${revision}`, textOf);
}

export async function total(client: SessionClient): Promise<number> {
  return decodeOptional(await client.call(DefinedOperations.read, invocationOf('count', []))) as number;
}
