import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { defineService } from 'chorale/sdk';
import type { ServiceContext, ServiceLog, ServiceStore } from 'chorale/sdk';
import { runWithFaults } from 'chorale/testing';

// Helper functions use the members that the fakes of the previous release lack.
function hold({ state, timers, log, settings }: ServiceContext): string[] {
  const id = randomUUID();
  state.set(id, state.count());
  timers.start(id, Number(settings['lease'] ?? 1e9), 'release', id);
  log.info('holds', id);
  return timers.list().map(({ key }) => key);
}
const lengths = (state: Pick<ServiceStore, 'keys'>): number[] => state.keys().map((key) => key.length);

const leases = defineService({
  name: 'leases',
  changes: { hold, note: ({ log }: { log: ServiceLog }, text: string) => log.warn(text) },
  timers: { release: ({ state }, id: string) => state.delete(id) },
  reads: { lengths: ({ state }) => lengths(state) },
});

const ids: string[] = [];
await runWithFaults({
  services: [leases],
  nodes: [1],
  seeds: [1, 1],
  workload: async (cluster) => ids.push(...(await cluster.service(leases).hold())),
  check: async (cluster) => assert.deepEqual(await cluster.service(leases).lengths(), [36]),
});
assert.deepEqual(ids, [ids[0], ids[0]]);
