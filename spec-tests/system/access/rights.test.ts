import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import { NO_USER, type AccessRule } from '../../../core/base/grant.js';
import { definitionOf } from '../../../core/host/contract/engine-module.js';
import type { Administered } from '../../../core/host/contract/roles.js';
import { capabilityNameOf } from '../../../core/host/contract/tokens.js';
import { openCmap } from '../../../core/services/cmap/client/index.js';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { SessionClient } from '../../../core/client/session/session-client.js';
import { connect } from '../../../core/features/coordination/client/index.js';
import { DefinedOperations } from '../../../core/features/coordination/protocol/defined.js';
import { CHOOSE_SPELLING, KeyedOperations } from '../../../core/features/coordination/protocol/idempotency.js';
import { LockOperations } from '../../../core/features/coordination/protocol/locks.js';
import { MapOperations } from '../../../core/features/coordination/protocol/map.js';
import { NEXT_MEMBERS } from '../../../core/features/coordination/protocol/members.js';
import { QueueOperations } from '../../../core/features/coordination/protocol/queues.js';
import { Topics } from '../../../core/features/coordination/protocol/topics.js';
import { encodeValue } from '../../../core/features/coordination/protocol/values.js';
import type { Plugin } from '../../../core/host/contract/plugin.js';
import { grantedRequestsOf } from '../../../core/host/clients/request-rights.js';
import type { ServiceEngine } from '../../../core/host/contract/service-engine.js';
import { RequestId as Cmap } from '../../../core/services/cmap/protocol.js';
import { ControlRequest } from '../../../core/client/protocol/control.js';
import { RequestId as Cpg } from '../../../core/services/cpg/protocol.js';
import type { SessionOperation } from '../../../core/client/protocol/sessions.js';
import { SESSIONS, type SessionEngine } from '../../../core/replication/sessions/session-engine.js';
import { RingsRequest } from '../../../core/features/rings/protocol/rings.js';
import { GRANTED_REQUESTS } from '../../../core/features/satellites/engine/requests.js';
import { SatelliteRequest } from '../../../core/features/satellites/protocol/satellites.js';
import { cfgPlugin } from '../../../core/services/cfg/index.js';
import { HandleRequest, PathRequest } from '../../../core/services/confdb/protocol.js';
import { confdbPlugin } from '../../../core/services/confdb/index.js';
import { evsPlugin } from '../../../core/services/evs/index.js';
import { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { counter } from '../../core/features/coordination/defined/counter.js';
import { outcome, programOf, rule } from './granted.js';
import { CALL_RIGHTS, REQUEST_RIGHTS, rowsOf, type Right } from './rights.js';

type Operations = Readonly<Record<string, SessionOperation<unknown, unknown>>>;

const CALLS = {
  map: MapOperations,
  keyed: { transact: KeyedOperations.transact, spelling: CHOOSE_SPELLING },
  locks: LockOperations,
  queues: QueueOperations,
  topics: Topics,
  members: { next: NEXT_MEMBERS },
  defined: { ...DefinedOperations, keyed: KeyedOperations.change, spelling: CHOOSE_SPELLING },
} as unknown as Record<string, Operations>;
const BUNDLED = readdirSync(new URL('../../../plugins/', import.meta.url));
const NAME = 'app/name';
/** The weakest first. */
const GRANTS: readonly (readonly [Right, Partial<AccessRule>])[] = [
  ['service', { write: ['other/'] }],
  ['read', { read: ['app/'] }],
  ['write', { write: ['app/'] }],
];

describe('the right that each operation needs', () => {
  let cluster: SimulatedCluster;

  before(async () => {
    const plugins = () => [
      counter(1),
      cfgPlugin({} as never, {} as never),
      evsPlugin(),
      confdbPlugin(() => ({ keys: {} })),
    ];
    cluster = new SimulatedCluster({ nodes: [1], plugins });
    cluster.start();
    await cluster.formed(1);
  });
  after(() => cluster.close());

  /** Tries the call with one grant after another. */
  async function weakestRight(service: string, call: (program: ReturnType<typeof programOf>) => Promise<unknown>) {
    for (const [right, rights] of [...GRANTS, ['token', { write: ['*', 'app/'] }] as const]) {
      const program = programOf(cluster, 1, { uid: right === 'token' ? NO_USER : 7, grant: [rule(service, rights)] });
      const result = await cluster.settled(Promise.resolve(outcome(call(program))));
      program.kill();
      if (!['ACCESS_DENIED', 'CS_ERR_ACCESS'].includes(result)) return right;
    }
    return 'operator';
  }

  for (const [part, operations] of Object.entries(CALLS)) {
    it(`is the listed one for the calls of ${part}`, async () => {
      const service = part === 'defined' ? 'counter' : 'coordination';
      const operator = await cluster.settled(connect(cluster.program(1)));
      const found: Record<string, Right> = {};
      for (const [name, operation] of Object.entries(operations)) {
        const { id } = await cluster.settled(operator.queue(NAME).add(1, { delayMs: 3_600_000 }));
        const blank = operation.request.decode(new Uint8Array(0)) as object;
        const steps = [{ action: 0, key: NAME, value: encodeValue(1), ttlMs: 0, session: false }];
        const request = { ...blank, id, steps, key: NAME, name: NAME, queue: NAME, topic: NAME, prefix: NAME };
        const call = async (program: ReturnType<typeof programOf>): Promise<unknown> => {
          const client = new SessionClient(service, program, { timeoutMs: 500 });
          await client.open();
          return client.call(operation, { ...request, prefix: part === 'map' || NAME });
        };
        found[name] = await weakestRight(service, call);
        if (found[name] !== 'operator') continue;
        const log = cluster['lines'];
        log.length = 0;
        await cluster.settled(Promise.resolve(outcome(call(cluster.program(1)))));
        if (log.some((line) => line.includes('Administrative call'))) found[name] = 'admin';
      }
      expect(found).to.deep.equal(rowsOf(CALL_RIGHTS[part]!));
    });
  }

  it('is listed for every call that those services serve', () => {
    const served = (service: string): number[] => {
      const { parts } = (cluster.node(1).host.service(service)!.engine as SessionEngine)[SESSIONS];
      return [...parts['served'].keys()];
    };
    const idsOf = (...tables: Operations[]) => tables.flatMap((table) => Object.values(table).map(({ id }) => id));
    const { defined, ...others } = CALLS;
    expect(served('coordination')).to.have.members(idsOf(...Object.values(others)));
    expect(idsOf(defined!)).to.include.members(served('counter'));
  });

  it('is the listed one for the requests of cpg and cmap that have a name', async () => {
    type Program = ReturnType<typeof programOf>;
    const calls: Record<string, Record<string, (program: Program) => Promise<unknown>>> = {
      cpg: {
        JOIN: async (program) => (await openCpg(program)).join(NAME),
        MEMBERSHIP: async (program) => (await openCpg(program)).members(NAME),
      },
      cmap: {
        SET: async (program) => (await openCmap(program)).set(NAME, 'u8', 1),
        ADJUST: async (program) => (await openCmap(program)).inc(NAME),
        DELETE: async (program) => (await openCmap(program)).delete(NAME),
        GET: async (program) => (await openCmap(program)).get(NAME),
        ITERATOR_INIT: async (program) => (await openCmap(program)).keys('app/').next(),
        TRACK_ADD: async (program) => (await openCmap(program)).track(NAME),
      },
    };
    for (const [service, byName] of Object.entries(calls)) {
      for (const [name, call] of Object.entries(byName))
        expect(await weakestRight(service, call), name).to.equal(rowsOf(REQUEST_RIGHTS[service]!)[name]);
    }
    expect(await weakestRight('cpg', async (program) => (await openCpg(program)).groups())).to.equal('operator');
  });

  it('is listed for every request of every other service, and the host enforces it', async () => {
    const engines = new Map<string, Partial<ServiceEngine>>();
    const names: Record<string, Readonly<Record<string, number | { id: number }>>> = {
      cpg: Cpg,
      cmap: Cmap,
      satellites: SatelliteRequest,
      rings: RingsRequest,
      control: ControlRequest,
      confdb: { ...HandleRequest, ...PathRequest },
    };
    for (const { name, engine } of cluster.node(1).host.services)
      if (engine.requests !== undefined && !(SESSIONS in engine)) engines.set(name, engine);
    for (const name of BUNDLED) {
      const [engine, operations] = await bundled(name);
      engines.set(name, engine);
      names[name] = operations;
    }
    // These need a daemon.
    engines.set('satellites', { grantedRequests: GRANTED_REQUESTS }).set('rings', { grantedRequests: 'all' });
    engines.set('control', { grantedRequests: [] });
    expect([...engines.keys()]).to.have.members(Object.keys(REQUEST_RIGHTS));

    for (const [service, engine] of engines) {
      const rows = rowsOf(REQUEST_RIGHTS[service]!);
      const served = (engine.requests ?? []).flatMap((handler, id) => (handler ? [id] : []));
      const ids = Object.entries(names[service] ?? Object.fromEntries(served.map((id) => [id, id])));
      const idOf = (one: number | { id: number }): number => (typeof one === 'number' ? one : one.id);
      expect(Object.keys(rows), service).to.have.members(ids.map(([name]) => name));
      expect(ids.map(([, one]) => idOf(one))).to.include.members(served);
      const granted = grantedRequestsOf(engine as ServiceEngine);
      for (const [name, one] of ids) {
        const isGranted = granted === 'all' || granted.includes(idOf(one));
        expect(isGranted, `${service} ${name}`).to.equal(!['operator', 'admin'].includes(rows[name]!));
        if (engine.requests !== undefined && !isGranted)
          expect(
            idOf(one) in ((engine as Partial<Administered>).administrativeRequests ?? {}),
            `${service} ${name}`,
          ).to.equal(rows[name] === 'admin');
      }
    }
  });

  /** The engine of a bundled plugin, which is never started, and its operations by name. */
  async function bundled(name: string): Promise<[Partial<ServiceEngine>, Record<string, { id: number }>]> {
    const { default: plugin } = (await import(`../../../plugins/${name}/index.js`)) as { default: Plugin };
    // cman has one request, which carries libcman's commands.
    if (name === 'cman') return [plugin.service, { 0: { id: 0 } }];
    let engine!: ServiceEngine;
    const idle: unknown = new Proxy(
      {},
      { get: (_none, key) => (key === 'configuration' ? '/etc/corosync.conf' : () => undefined) },
    );
    const configuration = { get: () => undefined, keys: () => [], follow: () => undefined };
    const create: Plugin['create'] = (context) => {
      const capability = (wanted: string) => (wanted === 'configuration' ? configuration : idle);
      const { uses = {}, create } = definitionOf(plugin.module) ?? { create: plugin.create! };
      const injected = Object.entries(uses).map(([key, wanted]) => [
        key,
        typeof wanted === 'object' ? () => wanted.select(() => []) : capability(capabilityNameOf(wanted)!),
      ]);
      engine = create({ ...context, capability } as typeof context, Object.fromEntries(injected));
      return { ...plugin.service, priority: 10, version: 0, messages: [] };
    };
    const one = new SimulatedCluster({
      nodes: [1],
      plugins: () => [{ name, version: '1', sdk: 1, service: plugin.service, create }],
    });
    one.start();
    one.close();
    const { Operations, NodeOperations } = await import(`../../../plugins/${name}/protocol.js`);
    // The resource manager has a `request` in both tables.
    return [
      engine,
      { ...NodeOperations, ...Operations, ...(NodeOperations?.request && { ordered: NodeOperations.request }) },
    ];
  }
});
