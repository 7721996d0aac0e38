import { existsSync, readdirSync } from 'node:fs';
import { expect } from 'chai';
import { selectRows } from '../../../bench/turns/row.js';
import { SCENARIOS } from '../../../bench/turns/scenarios.js';
import { DefinedOperations } from '../../../core/features/coordination/protocol/defined.js';
import { KeyedOperations } from '../../../core/features/coordination/protocol/idempotency.js';
import { LockOperations } from '../../../core/features/coordination/protocol/locks.js';
import { MapOperations } from '../../../core/features/coordination/protocol/map.js';
import { QueueOperations } from '../../../core/features/coordination/protocol/queues.js';
import { Topics } from '../../../core/features/coordination/protocol/topics.js';
import { RequestId as Cmap } from '../../../core/services/cmap/protocol.js';
import { ControlRequest } from '../../../core/client/protocol/control.js';
import { RequestId as Cpg } from '../../../core/services/cpg/protocol.js';
import { RequestId as Evs } from '../../../core/services/evs/protocol.js';
import { Requests } from '../../../core/client/protocol/sessions.js';
import { RingsRequest } from '../../../core/features/rings/protocol/rings.js';
import { SatelliteRequest } from '../../../core/features/satellites/protocol/satellites.js';
import { cfgPlugin, type CfgActions, type CfgNetwork } from '../../../core/services/cfg/index.js';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';

const PLUGINS = new URL('../../../plugins/', import.meta.url);

/** By service: a table whose keys are its operations. */
async function tables(): Promise<Record<string, object>> {
  const found: Record<string, object> = {
    map: MapOperations,
    locks: LockOperations,
    queues: QueueOperations,
    topics: Topics,
    members: { next: 0 },
    defined: DefinedOperations,
    sessions: Requests,
    cmap: Cmap,
    cpg: Cpg,
    evs: Evs,
    control: ControlRequest,
    satellites: SatelliteRequest,
    rings: RingsRequest,
    keyed: KeyedOperations,
  };
  for (const name of readdirSync(PLUGINS).filter((one) => existsSync(new URL(`${one}/engine.ts`, PLUGINS)))) {
    // cman has one request, which carries libcman's commands.
    const exported = name === 'cman' ? { Operations: [0] } : await import(`../../../plugins/${name}/protocol.js`);
    found[name] = { ...exported.Operations, ...exported.NodeOperations };
  }
  // The other requests have only numbers.
  const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [cfgPlugin({} as CfgActions, {} as CfgNetwork)] });
  cluster.start();
  for (const { name, engine } of cluster.node(1).host.services)
    if (name !== 'coordination') found[name] ??= engine.requests ?? [];
  cluster.close();
  return found;
}

describe('the benchmark of turns', () => {
  it('has a row for every operation of every service', async () => {
    const all = Object.entries(await tables()).flatMap(([service, table]) =>
      Object.keys(table).map((name) => `${service}.${name}`),
    );
    const covered = SCENARIOS.flatMap(({ service, rows }) =>
      rows().flatMap(({ covers }) => covers.map((name) => (name.includes('.') ? name : `${service}.${name}`))),
    );
    expect([...new Set(covered)].sort()).to.deep.equal(all.sort());
  });

  it('runs a selected row after those that prepare it, and no other', () => {
    const titles = SCENARIOS.flatMap((scenario) => selectRows(scenario, ['^lck: 300 clients'])).map(
      ({ title }) => title,
    );
    expect(titles).to.deep.equal(['open, lock; 100,000 locks of one client', '300 clients exit']);
  });
});
